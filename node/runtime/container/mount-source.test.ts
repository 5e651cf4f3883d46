import { existsSync, readdirSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { withSource } from './mount-source.ts';

const unwritable = '/proc/kuorum/modules';

void t.test('withSource creates a missing folder, and resolves the symlinks in its path', async (t) => {
  const folder = realpathSync(t.testdir({ real: {}, link: t.fixture('symlink', 'real') }));
  const mount = { hostPath: join(folder, 'link', 'a', 'b'), containerPath: '/x' };
  const hostPath = join(folder, 'real', 'a', 'b');
  t.equal((await withSource(mount, 0, folder)).hostPath, hostPath);
  t.ok(existsSync(hostPath));
});

void t.test('withSource gives a read-only mount an empty folder if it cannot create the source', async (t) => {
  const folder = t.testdir();
  const { hostPath } = await withSource({ hostPath: unwritable, containerPath: '/x', readonly: true }, 3, folder);
  t.equal(hostPath, join(folder, 'missing', '3'));
  t.strictSame(readdirSync(hostPath), []);
});

void t.test('withSource refuses a writable mount whose folder it cannot create', async (t) => {
  const mount = { hostPath: unwritable, containerPath: '/x' };
  await t.rejects(
    withSource(mount, 0, t.testdir()),
    /\/proc\/kuorum\/modules does not exist, and this node cannot make/,
  );
});
