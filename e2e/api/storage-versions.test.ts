/** With the feature StorageVersionAPI, each API server reports its storage versions, until it stops. */
import t, { type Test } from 'tap';
import type { Feature } from '../../api/schema/features.ts';
import type { StorageVersion } from '../../api/types/apiserverinternal-v1alpha1.ts';
import { systemClock } from '../../base/clock.ts';
import { silentLog } from '../../base/log.ts';
import { MemoryEtcd } from '../../apiserver/testing/memory-etcd.ts';
import { TestCa } from '../../testing/certificates.ts';
import { startTestServer } from '../../testing/api-server.ts';
import { serviceAccounts, storageVersions } from '../../client/resources.ts';
import { eventually } from '../../testing/eventually.ts';
import { startControllerManager } from '../../controllers/manager/controller-manager.ts';

t.setTimeout(300_000); // only catches a hang; busy machines are slow

/** Starts two API servers on one store, and controllers that authenticate as system:kube-controller-manager. */
async function startAll(t: Test, features: readonly Feature[], ...others: string[]) {
  const etcd = new MemoryEtcd();
  const ca = await TestCa.make();
  const start = () =>
    startTestServer({
      ca,
      etcdClient: etcd.client(),
      runtimeConfig: new Map([['api/all', true]]),
      featureGates: new Map(features.map((feature) => [feature, true])),
    });
  const first = await start();
  const second = await start();
  const client = await first.kubeClient('CN=system:kube-controller-manager');
  let runSoon = (): void => {};
  const onAdvance = (listener: (byMs: number) => void): (() => void) => {
    runSoon = () => listener(0);
    return () => {};
  };
  const manager = startControllerManager({
    clock: { ...systemClock, onAdvance },
    client,
    identity: 'm',
    log: silentLog,
    leaderElect: false,
    controllers: ['storageversion-garbage-collector-controller', ...others],
  });
  t.teardown(async () => {
    await manager.stop();
    await Promise.all([first.stop(), second.stop()]);
  });
  return { client, second, runSoon: () => runSoon() };
}

void t.test(
  'two servers report their storage versions, and a server’s reports are removed when it stops',
  async (t) => {
    const { client, second, runSoon } = await startAll(t, ['StorageVersionAPI']);
    const reportsOf = async (name: string): Promise<string[]> => {
      const { status }: StorageVersion = await client.resource(storageVersions).get(name);
      return (status?.storageVersions ?? []).map(({ apiServerID = '' }) => apiServerID);
    };
    const name = 'autoscaling.horizontalpodautoscalers';
    await eventually('both have reported', async () => (await reportsOf(name)).length === 2);
    const both = await reportsOf(name);
    await second.stop();
    await eventually('one report is left', async () => {
      runSoon();
      return (await reportsOf(name)).length === 1;
    });
    t.ok(both.includes((await reportsOf(name))[0] ?? ''));
  },
);

void t.test('without the feature, the storage version controller does not block the other controllers', async (t) => {
  const { client } = await startAll(t, [], 'serviceaccount-controller');
  await eventually('another controller works', async () => {
    const { items } = await client.resource(serviceAccounts).list({ namespace: 'default' });
    return items.length > 0;
  });
});
