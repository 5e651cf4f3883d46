import { spawnSync } from 'node:child_process';
import { mkdtemp, open, rm, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import { hostPathOf } from './host-path.ts';

const skip = process.platform !== 'linux' && 'needs Linux';

void t.test('a hostPath in a deleted folder that the node still holds asks for a restart', { skip }, async (t) => {
  const top = await mkdtemp('/tmp/kuorum-host-path-');
  t.teardown(() => rm(top, { recursive: true }));
  const folder = await mkdtemp(join(top, 'data-'));
  // like a mount, a descriptor keeps a deleted folder reachable
  const held = await open(folder);
  t.teardown(() => held.close());
  const path = join(top, 'mounted');
  await symlink(`/proc/self/fd/${held.fd}`, path);
  const place = { standIns: top, isReadOnly: false, note: (text: string) => t.fail(text) };
  t.equal(await hostPathOf({ path }, place), path);
  await rm(folder, { recursive: true });
  for (const each of [path, join(path, 'a/b')]) {
    await t.rejects(hostPathOf({ path: each }, place), { message: /mounted was deleted .* `kuorum down`/ });
  }
});

void t.test('the advice for a link to a read-only folder names that folder', { skip }, async (t) => {
  const top = await mkdtemp('/tmp/kuorum-host-path-');
  t.teardown(() => rm(top, { recursive: true }));
  const target = await mkdtemp(join(top, 'target-'));
  if (spawnSync('mount', ['-t', 'tmpfs', '-o', 'ro', 'tmpfs', target]).status !== 0) {
    t.pass('link', { skip: 'needs to mount' });
    return;
  }
  const path = join(top, 'link');
  const notes: string[] = [];
  try {
    await symlink(target, path);
    await hostPathOf({ path }, { standIns: top, isReadOnly: false, note: (text) => notes.push(text) });
  } finally {
    spawnSync('umount', [target]);
  }
  t.match(notes, [`${target}, the target of ${path}, is read-only`]);
});
