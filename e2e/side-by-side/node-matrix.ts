import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { containerdClusterMissing } from '../conformance/containerd-cluster.ts';
import { ownNamespaces } from '../../node/kubelet/testing/own-network.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';
import { makers, type Maker } from '../testing/maker.ts';
import { nameOf, printRow } from './print-row.ts';

const program = fileURLToPath(new URL('node-session.ts', import.meta.url));
// mount a tmpfs over /var/lib and /var/log, because the real kubelet writes to fixed paths there
const script = 'ip link set lo up && mount -t tmpfs tmpfs /var/lib && mount -t tmpfs tmpfs /var/log && exec "$0" "$@"';

/** Runs node-session.ts in new Linux namespaces. Returns its error output if it fails, and '' if it succeeds. */
async function tryParts(kubelet: Maker, proxy: Maker): Promise<string> {
  const args = [process.execPath, ...process.execArgv, program, kubelet, proxy];
  const child = spawn('unshare', [...ownNamespaces, 'sh', '-c', script, ...args], {
    stdio: ['ignore', 'inherit', 'pipe'],
  });
  let errors = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => (errors = (errors + text).slice(-4_000)));
  const [code] = (await once(child, 'close')) as [number | null];
  return code === 0 ? '' : errors || `exit code ${code}`;
}

/**
 * Runs node-session.ts on containerd for all four combinations of kubelet and Service proxy, each either ours or
 * upstream's. Prints a line for each combination, and returns how many failed.
 */
export async function printNodeMatrix(): Promise<number> {
  const missing = containerdClusterMissing() ?? skipUnlessInstalled('kubelet');
  if (missing) throw new Error(`cannot run nodes on containerd here: ${missing}`);
  printRow('kubelet', 'proxy, nameserver', 'result');
  let failed = 0;
  for (const kubelet of makers) {
    for (const proxy of makers) {
      const error = await tryParts(kubelet, proxy);
      const names = [nameOf(kubelet, 'kubelet'), nameOf(proxy, 'kube-proxy, CoreDNS')];
      printRow(...names, error === '' ? 'ok' : `failed\n${error}`);
      if (error !== '') failed++;
    }
  }
  return failed;
}
