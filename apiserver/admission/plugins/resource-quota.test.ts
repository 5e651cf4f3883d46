import t from 'tap';
import type { ResourceQuota } from '../../../api/types/core-v1.ts';
import { FakeStore } from '../../testing/fake-context.ts';
import { admissionRequest, admit } from '../testing/admission-request.ts';
import { resourceQuota, type ChangeStatus } from './resource-quota.ts';

void t.test('ResourceQuota charges no quota for concurrent writes that another quota refuses', async (t) => {
  const store = new FakeStore();
  const staleCache = new FakeStore();
  for (const [name, pods] of Object.entries({ large: '10', small: '2' })) {
    const hard = { pods };
    const quota = { metadata: { name, namespace: 'default' }, spec: { hard }, status: { hard, used: { pods: '0' } } };
    for (const each of [store, staleCache]) await each.ensure('', 'resourcequotas', quota);
  }
  const changeStatus: ChangeStatus = async (group, resource, namespace, name, change) => {
    await store.update(group, resource, change(store.getCached(group, resource, namespace, name)!));
  };
  const plugin = resourceQuota(staleCache, changeStatus, () => 0);
  const create = (): Promise<void> => admit(plugin, admissionRequest('pods', { spec: { containers: [] } }));
  const outcomes = await Promise.allSettled(Array.from({ length: 10 }, create));
  t.equal(outcomes.filter(({ status }) => status === 'fulfilled').length, 2);
  const quotas: readonly ResourceQuota[] = await store.list('', 'resourcequotas');
  t.strictSame(
    quotas.map(({ status }) => status?.used),
    [{ pods: '2' }, { pods: '2' }],
  );
});
