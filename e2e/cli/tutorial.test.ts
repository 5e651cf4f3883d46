/** Runs the commands of the tutorial, and compares their output with the output that the tutorial shows. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import { hasOwnNetwork, inOwnNetwork } from '../../node/kubelet/testing/own-network.ts';
import { ociMissing } from '../../node/runtime/testing/busybox.ts';
import { playSession, sessionOf, tutorial } from '../testing/documented-session.ts';
import { execute, freePortBlock, kubectlBinaries } from '../../testing/local-cluster.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

const skip = kubectlBinaries().length > 0 ? (ociMissing() ?? false) : 'needs kubectl';

// a separate network namespace ensures that no registry is contacted
if (!hasOwnNetwork) void t.test('the tutorial without a network', { skip, timeout: 600_000 }, inOwnNetwork);
else void t.test('the tutorial matches the real output', { skip, timeout: 600_000 }, playTutorial);

async function playTutorial(t: Test): Promise<void> {
  // accept any reason for the last leader change, because a busy machine may cause an extra election
  const page = readFileSync(tutorial, 'utf8').replace(/(leads term \.\.\.: )peer connection closed/, '$1...');
  const steps = sessionOf(page);
  t.ok(steps.length > 20, 'the tutorial shows commands');
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-tutorial-'));
  const port = await freePortBlock(3);
  const program = join(process.cwd(), 'bin', 'kuorum.cjs');
  const env = {
    KUBECONFIG: join(folder, '.kuorum', 'kubeconfig'),
    HOME: folder,
    XDG_STATE_HOME: join(folder, 'state'),
    KUORUM_IMAGES: join(folder, 'images'),
    NO_COLOR: '1',
  };
  const run = (command: string) => {
    // the tutorial uses the default port 6443, which may be taken, so pass a free port
    const own = command
      .replace('kuorum up', `$& --port ${port}`)
      .replaceAll('npx kuorum', `${process.execPath} ${program}`);
    return execute('sh', ['-c', own], { env, cwd: folder, timeoutMs: 180_000 });
  };
  t.teardown(async () => {
    await run('npx kuorum reset');
    rmSync(folder, { recursive: true, force: true });
  });
  await playSession(t, steps, run);
}
