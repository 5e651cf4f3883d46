import { execFile, spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { skipUnlessInstalled } from '../../../testing/peers.ts';

const here = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

const namespaces = ['--net', '--mount', '--pid', '--fork', '--mount-proc', '--kill-child'];
if (process.getuid?.() !== 0) namespaces.push('--user', '--map-root-user');

/** Why tests that need Linux namespaces must be skipped on this machine; false if they can run. */
export const namespacesMissing =
  skipUnlessInstalled('unshare', 'ip', 'nft') ||
  (spawnSync('unshare', [...namespaces, 'true']).status !== 0 && 'this user may not create namespaces here');

/**
 * Runs a program of this folder in the network namespace that `networks.sh` sets up as a Kubernetes node, and returns
 * the JSON that it prints.
 */
export async function play(program: string, ...args: readonly string[]): Promise<unknown> {
  const PLAY = [process.execPath, here(program), ...args].join(' ');
  const { stdout, stderr } = await promisify(execFile)('unshare', [...namespaces, 'sh', here('networks.sh')], {
    env: { ...process.env, PLAY },
  });
  if (stderr !== '') throw new Error(stderr);
  return JSON.parse(stdout);
}
