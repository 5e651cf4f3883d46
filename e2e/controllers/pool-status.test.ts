/** Tests the ResourcePoolStatusRequest controller with the RBAC permissions that it has in a real cluster. */
import t from 'tap';
import type { ResourcePoolStatusRequestStatus } from '../../api/types/resource-v1alpha3.ts';
import { startTestServer } from '../../testing/api-server.ts';
import { silentLog } from '../../base/log.ts';
import { resourcePoolStatusRequests, resourceSlices } from '../../client/resources.ts';
import { eventually } from '../../testing/eventually.ts';
import { startControllerManager } from '../../controllers/manager/controller-manager.ts';

t.setTimeout(300_000); // only catches a hang; busy machines are slow

void t.test('a pool status request waits for all ResourceSlices, and fails for a pool with generation 0', async (t) => {
  const api = await startTestServer({
    featureGates: new Map([['DRAResourcePoolStatus', true]]),
    runtimeConfig: new Map([['resource.k8s.io/v1alpha3', true]]),
  });
  const admin = await api.kubeClient();
  const manager = startControllerManager({
    client: await api.kubeClient('CN=system:kube-controller-manager'),
    identity: 'm',
    log: silentLog,
    leaderElect: false,
    controllers: ['resourcepoolstatusrequest-controller'],
  });
  t.teardown(async () => {
    await manager.stop();
    await api.stop();
  });
  const publish = (name: string, driver: string, generation: number) =>
    admin.resource(resourceSlices).create({
      metadata: { name },
      spec: { driver, nodeName: 'n', pool: { name: 'p', generation, resourceSliceCount: 2 }, devices: [{ name }] },
    });
  const requests = admin.resource(resourcePoolStatusRequests);
  const answer = async (driver: string): Promise<ResourcePoolStatusRequestStatus | undefined> => {
    let status: ResourcePoolStatusRequestStatus | undefined;
    await eventually(`${driver} has an answer`, async () => {
      ({ status } = await requests.get(driver));
      return status !== undefined;
    });
    return status;
  };

  await publish('a', 'd.io', 1);
  for (const driver of ['other.io', 'd.io']) await requests.create({ metadata: { name: driver }, spec: { driver } });
  t.match(await answer('other.io'), { poolCount: 0 });
  t.equal((await requests.get('d.io')).status, undefined, 'no status while a slice is missing');
  await publish('b', 'd.io', 1);
  t.hasStrict(await answer('d.io'), { pools: [{ totalDevices: 2 }], conditions: [{ type: 'Complete' }] });

  for (const name of ['c', 'd']) await publish(name, 'zero.io', 0);
  await requests.create({ metadata: { name: 'zero.io' }, spec: { driver: 'zero.io' } });
  t.match(await answer('zero.io'), { conditions: [{ type: /^Failed$/, message: /generation: Required value/ }] });
});
