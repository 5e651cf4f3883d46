import t from 'tap';
import type { Test } from 'tap';
import { silentLog } from '../../base/log.ts';
import { chooseBackend } from './choose-backend.ts';

/** Syncs twice, and returns the warnings. Without IP families, the backend changes nothing on this machine. */
async function warningsOf(t: Test, options: object, services: object[] = []): Promise<string[]> {
  const warnings: string[] = [];
  const log = { ...silentLog, warn: (_: object, text: string) => warnings.push(text) };
  const backend = chooseBackend({ families: [], podCidrs: [], log, ...options });
  t.teardown(() => backend.stop());
  for (let i = 0; i < 2; i++) await backend.write([], { services } as never);
  return warnings;
}

void t.test('the userspace proxy warns once about each restriction that it ignores', async (t) => {
  const mode = 'userspace';
  const spec = { clusterIP: '10.96.0.9', loadBalancerSourceRanges: ['192.0.2.0/24'] };
  t.strictSame(await warningsOf(t, { mode }, [{ spec: { clusterIP: '10.96.0.9' } }]), []);
  t.strictSame(await warningsOf(t, { mode, nodePortAddresses: ['192.0.2.0/24'] }, [{ spec }]), [
    'nodePortAddresses needs nftables or iptables; NodePorts open on all addresses',
    'loadBalancerSourceRanges needs nftables or iptables; all clients can connect',
  ]);
});
