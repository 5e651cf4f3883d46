import { existsSync, mkdirSync, rmSync, symlinkSync } from 'node:fs';
import t from 'tap';
import { silentLog } from '../../base/log.ts';
import { socketIn } from '../../base/net/unix-socket.ts';
import type { Link } from '../link/link.ts';
import { parseClusterConfig } from '../state/config/cluster-config.ts';
import { layoutOf } from '../state/layout/layout.ts';
import { Mirror } from './mirror.ts';

const skip = process.platform !== 'linux' && 'needs Linux';

void t.test('the mirror follows the table again after a failure', { skip }, async (t) => {
  const layout = layoutOf({ ...parseClusterConfig('', 'c'), dataDir: t.testdir() });
  const table = { own: 'a', machines: [] as object[] };
  const mirror = new Mirror({ table } as unknown as Link, silentLog);
  const follow = (...nodes: number[]): Promise<void> => {
    table.machines = [
      { key: 'a', replicas: [], nodes: [] },
      { key: 'b', replicas: [], nodes },
    ];
    return mirror.follow(layout);
  };
  mkdirSync(layout.runDir);
  await follow(2);
  rmSync(layout.runDir, { recursive: true });
  symlinkSync(layout.runDir, layout.runDir);
  await t.rejects(follow(), { code: 'ELOOP' });
  rmSync(layout.runDir);
  mkdirSync(layout.runDir);
  await t.resolves(follow(3));
  t.ok(existsSync(socketIn(layout.runDir, 'node-3')));
  mirror.stop();
});
