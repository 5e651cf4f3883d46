/** An object that a restore brings back keeps its UID, so no component may remember that UID as gone. */
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import t from 'tap';
import type { Pod } from '../../api/types/core-v1.ts';
import type { ResourceClaim } from '../../api/types/resource-v1.ts';
import { sleep } from '../../base/clock.ts';
import type * as library from '../../library/types.ts';
import { eventually } from '../../testing/eventually.ts';
import { kuorum } from '../../testing/local-cluster.ts';

await kuorum(['--version']); // the first command builds dist/
const path = fileURLToPath(new URL('../../dist/library.cjs', import.meta.url));
const { startCluster } = createRequire(import.meta.url)(path) as typeof library;

const cluster = await startCluster({ nodes: 1 });
t.teardown(() => cluster.stop());
const phaseOf = async (name: string) => (await cluster.get<Pod>(`pod/${name}`)).status?.phase;

void t.test('a restored pod keeps its device', async (t) => {
  const apiVersion = 'resource.k8s.io/v1';
  const metadata = { name: 'gpu' };
  const pool = { name: 'p', generation: 1, resourceSliceCount: 1 };
  const requests = [{ name: 'r', exactly: { deviceClassName: 'gpu' } }];
  const resourceClaims = [{ name: 'gpu', resourceClaimName: 'gpu' }];
  const slice = { driver: 'gpu.example.com', nodeName: 'node-1', pool, devices: [{ name: 'gpu-0' }] };
  await cluster.apply(
    { apiVersion, kind: 'DeviceClass', metadata, spec: {} },
    { apiVersion, kind: 'ResourceSlice', metadata, spec: slice },
    { apiVersion, kind: 'ResourceClaim', metadata, spec: { devices: { requests } } },
    { apiVersion: 'v1', kind: 'Pod', metadata, spec: { resourceClaims, containers: [{ name: 'c', image: 'app' }] } },
  );
  const allocation = async () => (await cluster.get<ResourceClaim>('resourceclaim/gpu')).status?.allocation;
  await eventually('the pod runs', async () => (await phaseOf('gpu')) === 'Running');
  const snapshot = await cluster.snapshot();
  await cluster.delete('pod/gpu');
  await eventually('the device is free', async () => (await allocation()) === undefined);
  await cluster.restore(snapshot);
  await sleep(1000);
  t.match(await allocation(), { devices: { results: [{ device: 'gpu-0' }] } });
});
