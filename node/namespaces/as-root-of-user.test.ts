import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { idsAsRoot, asRootMethods } from './as-root-of-user.ts';
import { ownIds } from './subordinate-ids.ts';

const { uid, uids } = ownIds();
const skip =
  process.platform !== 'linux' || uid === 0 || uids === undefined
    ? 'needs an ordinary user with subordinate ids'
    : false;

void t.test(
  'each method of becoming root keeps the standard streams and the exit code, and can chown files',
  { skip },
  async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'kuorum-ways-'));
    t.teardown(() => rmSync(folder, { recursive: true, force: true }));
    let working = 0;
    for (const [name, asRoot] of Object.entries(asRootMethods())) {
      if ((await idsAsRoot(asRoot)) === '') continue; // crun does not work on some machines
      working++;
      const file = join(folder, String(working));
      const [program = '', ...args] = asRoot(['sh', '-c', 'cat >"$0" && chown 33 "$0" && echo done; exit 7', file]);
      const { status, stdout } = spawnSync(program, args, { input: 'hello', encoding: 'utf8' });
      t.strictSame([status, stdout], [7, 'done\n'], name);
      t.match(statSync(file), { size: 5, uid: (uids?.[0]?.first ?? 0) + 32 }, name);
    }
    t.ok(working > 0);
  },
);
