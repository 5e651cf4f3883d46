import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import type { Test } from 'tap';

const marker = 'KUORUM_TEST_NETWORK';

/** True if this process is the one that `inOwnNetwork` started in a new network namespace. */
export const hasOwnNetwork = process.env[marker] === 'own';

/** `unshare` flags for new namespaces, so that no process or mount outlives the test. */
export const ownNamespaces = ['--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc'];

/**
 * Reruns this test file in new Linux namespaces, where the kubelet shares a network with its pods and can probe them.
 */
export async function inOwnNetwork(t: Test, timeoutMs = 300_000): Promise<void> {
  const shell = ['sh', '-c', 'ip link set lo up && exec "$@"', 'sh'];
  const args = [...ownNamespaces, ...shell, process.execPath, ...process.execArgv, process.argv[1] ?? ''];
  const options = { env: { ...process.env, [marker]: 'own' }, timeout: timeoutMs, maxBuffer: 64 * 1024 * 1024 };
  const { code = 0, stdout } = (await promisify(execFile)('unshare', args, options).catch(
    (error: { code?: number; stdout: string }) => error,
  )) as { code?: number; stdout: string };
  for (const [, measured] of stdout.matchAll(/^ *# (measured: .*)$/gm)) if (measured) t.comment(measured);
  t.equal(code, 0, code === 0 ? 'the test file passes in its own namespaces' : stdout);
}
