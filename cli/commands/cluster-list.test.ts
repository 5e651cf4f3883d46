import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { noteOrigin } from '../../cluster/files.ts';
import { parseClusterConfig } from '../../cluster/state/config/cluster-config.ts';
import { saveState } from '../../cluster/state/layout/state.ts';
import { execute, kuorumProgram } from '../../testing/local-cluster.ts';

void t.test(
  'prune keeps the cluster of a project that was on another file system, and says how to delete it',
  async (t) => {
    const home = t.testdir();
    const kuorum = (...words: string[]) => {
      const { command, args, env } = kuorumProgram(words);
      return execute(command, args, { cwd: home, env: { ...env, HOME: home, XDG_STATE_HOME: home, KUBECONFIG: '' } });
    };
    const dataDir = join(home, 'kuorum', 'clusters', 'shop');
    mkdirSync(dataDir, { recursive: true });
    saveState({ ...parseClusterConfig('replicas: 1', 'cluster.yaml'), dataDir });
    noteOrigin(dataDir, { links: join(home, 'disk', 'shop', '.kuorum'), linksId: { device: '-1', inode: '5' } });
    t.match(await kuorum('prune', '--yes'), { code: 0, stdout: /unmounted disk.*`kuorum reset --data-dir .*shop'?`/ });
    t.ok(existsSync(dataDir));
    await kuorum('reset', '--data-dir', dataDir);
    t.notOk(existsSync(dataDir));
  },
);
