/** Runs the session that README.md shows, and compares what is printed with what README says. `...` stands for anything. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import { hasOwnNetwork, inOwnNetwork } from '../../node/kubelet/testing/own-network.ts';
import { ociMissing } from '../../node/runtime/testing/busybox.ts';
import { playSession, sessionOf } from '../testing/documented-session.ts';
import { execute, freePortBlock, kubectlBinaries } from '../testing/local-cluster.ts';

const skip = kubectlBinaries().length > 0 ? (ociMissing() ?? false) : 'needs kubectl';

// no registry is asked for images in a network of its own
if (!hasOwnNetwork) void t.test('README.md without a network', { skip, timeout: 300_000 }, inOwnNetwork);
else void t.test('the session of README.md', { skip, timeout: 300_000 }, playReadme);

async function playReadme(t: Test): Promise<void> {
  // on a busy machine there may be an election more, for another reason
  const page = readFileSync('README.md', 'utf8').replace(/(leads term \.\.\.: )peer connection closed/, '$1...');
  const steps = sessionOf(page);
  t.ok(steps.length > 5, 'README shows a session');
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-readme-'));
  const port = await freePortBlock(3);
  const program = join(process.cwd(), 'bin', 'kuorum.mjs');
  const dataDir = join(folder, 'data');
  const run = (command: string) => {
    // the reader's cluster is in ./.kuorum on port 6443; the test's has a folder and ports of its own
    const own = command
      .replaceAll(/npx kuorum ([a-z]+)/g, `${process.execPath} ${program} $1 --data-dir ${dataDir}`)
      .replace(/(kuorum\.mjs up )/, `$1--port ${port} `);
    const env = {
      KUBECONFIG: join(dataDir, 'kubeconfig'),
      HOME: folder,
      KUORUM_IMAGES: join(folder, 'images'),
      NO_COLOR: '1',
    };
    return execute('sh', ['-c', own], { env });
  };
  t.teardown(async () => {
    await run('npx kuorum reset');
    rmSync(folder, { recursive: true, force: true });
  });
  await playSession(t, steps, run);
}
