/**
 * Runs the commands that docs/reference/security.md shows, in order, and compares their output with the output on the
 * page.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { playSession, sessionOf } from '../testing/documented-session.ts';
import { execute, freePortBlock } from '../../testing/local-cluster.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';

t.setTimeout(700_000); // only catches hangs; busy machines are slow

/** Replaces the page's fixed ports: 6450 for the API, 2379 and 2380 for the store. */
const withPorts = (text: string, first: number): string =>
  text
    .replaceAll('6450', String(first))
    .replaceAll(':2379', `:${first + 1}`)
    .replaceAll(':2380', `:${first + 2}`);

void t.test(
  'the commands of docs/reference/security.md',
  { skip: skipUnlessInstalled('kubectl', 'etcdctl', 'curl') },
  async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'kuorum-security-'));
    const steps = sessionOf(withPorts(readFileSync('docs/reference/security.md', 'utf8'), await freePortBlock(3)));
    t.ok(steps.length > 15, 'the page shows commands');
    const program = `${process.execPath} ${join(process.cwd(), 'bin', 'kuorum.cjs')}`;
    const run = (command: string) => {
      const own = command.replaceAll(/\bkuorum (?=[a-z])/g, `${program} `).replace(/&$/, '& echo $! >> pids');
      const env = { KUBECONFIG: '/dev/null', HOME: folder, NO_COLOR: '1', ETCDCTL_API: '3' };
      return execute('sh', ['-c', own], { env, cwd: folder, timeoutMs: 180_000 });
    };
    t.teardown(async () => {
      await run('kill -KILL $(cat pids)');
      rmSync(folder, { recursive: true, force: true, maxRetries: 20 }); // the processes may still be exiting
    });
    await playSession(t, steps, run);
  },
);
