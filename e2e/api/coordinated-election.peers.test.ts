/** Real schedulers of two versions take part in coordinated leader election on our API server. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import type { Lease } from '../../api/types/coordination-v1.ts';
import type { LeaseCandidate } from '../../api/types/coordination-v1beta1.ts';
import { startTestServer } from '../../testing/api-server.ts';
import { eventually } from '../../testing/eventually.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';
import { startRealComponent, type RealComponent } from '../testing/upstream/real-component.ts';

t.setTimeout(300_000);
const timeoutMs = 120_000;
const group = '/apis/coordination.k8s.io';

void t.test(
  'the scheduler with the oldest emulated version leads',
  { skip: skipUnlessInstalled('kube-scheduler') },
  async (t) => {
    const server = await startTestServer({
      featureGates: new Map([['CoordinatedLeaderElection', true]]),
      runtimeConfig: new Map([['coordination.k8s.io/v1beta1', true]]),
    });
    const folder = mkdtempSync(join(tmpdir(), 'kuorum-election-'));
    const schedulers: RealComponent[] = [];
    t.teardown(async () => {
      await Promise.all(schedulers.map((scheduler) => scheduler.stop()));
      await server.stop();
      rmSync(folder, { recursive: true, force: true });
    });
    const kubeconfig = await server.kubeconfig();
    const start = (...flags: string[]): RealComponent => {
      const common = [
        `--kubeconfig=${kubeconfig}`,
        '--secure-port=0',
        '--feature-gates=CoordinatedLeaderElection=true',
      ];
      const scheduler = startRealComponent('kube-scheduler', [...common, ...flags], folder);
      schedulers.push(scheduler);
      return scheduler;
    };
    const get = async (path: string): Promise<Record<string, unknown>> =>
      (await server.admin.request('GET', `${group}/${path}`)).json;
    /** the emulated version of the scheduler that holds the Lease */
    const leader = async (): Promise<string | undefined> => {
      const { spec } = (await get('v1/namespaces/kube-system/leases/kube-scheduler')) as Lease;
      const { items } = await get('v1beta1/namespaces/kube-system/leasecandidates');
      const candidates = items as readonly LeaseCandidate[];
      return candidates.find(({ metadata }) => metadata?.name === spec?.holderIdentity)?.spec?.emulationVersion;
    };
    const leads = (version: string): Promise<void> =>
      eventually(`a scheduler of ${version} leads`, async () => (await leader()) === version, timeoutMs);

    start();
    await leads('1.37.0');
    const older = start('--emulated-version=1.36');
    await leads('1.36.0');
    await older.stop();
    start();
    await leads('1.37.0');
    t.ok(schedulers[2]?.isAlive(), 'the scheduler that started last is running');
  },
);
