import t from 'tap';
import type { Pod } from '../../api/types/core-v1.ts';
import { WorkloadLoads } from './workload-loads.ts';

void t.test('a share stays finite if the last ready pod is deleted during the request', async (t) => {
  const owner = { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'web', uid: '1', controller: true };
  const pod: Pod = {
    metadata: { ownerReferences: [owner] },
    status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] },
  };
  const store = {
    get: async () => ({ metadata: { uid: owner.uid, annotations: { 'kuorum.dev/load': 'cpu=2 memory=1k' } } }),
    list: async () => [],
    infoOfKind: () => ({ resource: 'statefulsets', namespaced: true }),
  } as unknown as ConstructorParameters<typeof WorkloadLoads>[0];
  t.strictSame(await new WorkloadLoads(store, 0).shareOf(pod), { nanoCores: 2e9, bytes: 1000 });
});
