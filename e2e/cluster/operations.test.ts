/** Runs the commands of the operations guides, in order and on one cluster, and checks for the documented output. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { playSession, sessionOf } from '../testing/documented-session.ts';
import { execute, freePortBlock } from '../../testing/local-cluster.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

const guides = [
  'start-and-stop',
  'monitoring',
  'access',
  'members',
  'recovery',
  'backup',
  'standalone-store',
  'store-maintenance',
];

/** Replaces the guides' default ports (64xx for the cluster, x23xx for the store's members) with free ones. */
const withPorts = (text: string, cluster: number, store: number): string =>
  text
    .replaceAll(/(?<=127\.0\.0\.1:)64(\d\d)\b/g, (_, port) => String(cluster + Number(port) - 43))
    .replaceAll(/:(\d?)23(79|80)\b/g, (_, member, port) => `:${store + 10 * Number(member) + Number(port) - 79}`);

void t.test(
  'the commands of the operations guides print the documented output',
  { skip: skipUnlessInstalled('kubectl', 'etcdctl', 'curl') },
  async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'kuorum-operations-'));
    const port = await freePortBlock(5);
    const pages = guides.map((name) => readFileSync(`docs/guides/${name}.md`, 'utf8')).join('\n');
    const steps = sessionOf(withPorts(pages, port, await freePortBlock(3)));
    t.ok(steps.length > 30, 'the pages show commands');
    const program = `${process.execPath} ${join(process.cwd(), 'bin', 'kuorum.cjs')}`;
    const run = (command: string) => {
      // as in the guides, the cluster is in ./.kuorum, but the test uses a temporary working folder and a free port
      const own = command
        .replaceAll(/\bkuorum (?=[a-z])/g, `${program} `)
        .replace(/ up (?=--replicas)/, ` up --port ${port} --runtime simulated `)
        .replace(/&$/, '& echo $! >> members.pid');
      const env = { KUBECONFIG: join(folder, '.kuorum', 'kubeconfig'), HOME: folder, NO_COLOR: '1', ETCDCTL_API: '3' };
      return execute('sh', ['-c', own], { env, cwd: folder, timeoutMs: 180_000 });
    };
    t.teardown(async () => {
      await run('kuorum reset');
      await run('kill -KILL $(cat members.pid)');
      rmSync(folder, { recursive: true, force: true, maxRetries: 20 }); // processes may still be exiting
    });
    await playSession(t, steps, run);
  },
);
