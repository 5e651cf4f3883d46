import { existsSync } from 'node:fs';
import t from 'tap';
import { provisionedBy } from '../../../api/volumes/binding.ts';
import { localProvisioner } from '../../../api/volumes/local-volumes.ts';
import { ApiError, type KubeClient } from '../../../client/types.ts';
import { layoutOn } from '../../members/testing/fake-machines.ts';
import { copyRestoredVolumes } from './restored-volumes.ts';

void t.test('a restored cluster does not copy the volumes of machines that have joined it', async (t) => {
  const root = t.testdir({ a: {}, b: { 'node-volumes': { 'pvc-1': {} } } });
  const volume = {
    metadata: { name: 'pvc-1', annotations: { [provisionedBy]: localProvisioner } },
    spec: { hostPath: { path: `${root}/b/node-volumes/pvc-1` } },
  };
  const client = { resource: () => ({ list: async () => ({ items: [volume] }) }) } as unknown as KubeClient;
  const layout = layoutOn('a', 'A -b', `${root}/a`);
  await copyRestoredVolumes(client, layout, () => {});
  t.notOk(existsSync(layout.volumesDir));
});

void t.test('copyRestoredVolumes lists the volumes again if the API server is unavailable', async (t) => {
  let lists = 0;
  const list = async () => {
    if (++lists === 1) throw new ApiError(503, 'ServiceUnavailable', 'not ready');
    return { items: [] };
  };
  const client = { resource: () => ({ list }) } as unknown as KubeClient;
  const layout = layoutOn('a', 'A', t.testdir());
  await copyRestoredVolumes(client, { ...layout, config: { ...layout.config, machines: undefined } }, () => {});
  t.equal(lists, 2);
});
