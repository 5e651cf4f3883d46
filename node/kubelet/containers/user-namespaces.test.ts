import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { UserNamespaces } from './user-namespaces.ts';

void t.test('each pod has its own range of user ids, and keeps it across a restart of the kubelet', async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'kuorum-userns-'));
  t.teardown(() => rmSync(dir, { recursive: true, force: true }));
  const all = [{ first: 0, count: 2 ** 32 - 1 }];
  const hostIdOf = async (uid: string): Promise<number | undefined> => {
    const namespaces = new UserNamespaces(dir, 2, true, async () => ({ uids: all, gids: all }));
    return (await namespaces.of(uid)).uids?.[0]?.hostId;
  };
  t.equal(await hostIdOf('a'), 65_536, "the ids of the host's own users are skipped");
  t.equal(await hostIdOf('b'), 2 * 65_536);
  t.equal(await hostIdOf('a'), 65_536, 'a pod keeps its range');
  await t.rejects(hostIdOf('c'), { message: /could not find an empty slot/ });
  rmSync(join(dir, 'a'), { recursive: true });
  t.equal(await hostIdOf('c'), 65_536, 'removing the pod’s folder frees its range');
  writeFileSync(join(dir, 'b', 'userns'), '{');
  await t.rejects(hostIdOf('d'), { message: /\/b\/userns is damaged/ }, 'its range may be in use');
});
