import t from 'tap';
import type { PersistentVolumeClaim, Pod } from '../../../api/types/core-v1.ts';
import { expandLocalVolumes, type ExpansionOptions } from './expansion.ts';

const pod: Pod = {
  metadata: { name: 'p', namespace: 'ns' },
  spec: { containers: [], volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'c' } }] },
  status: { phase: 'Running' },
};
const claim: PersistentVolumeClaim = {
  metadata: { name: 'c', namespace: 'ns' },
  spec: { volumeName: 'pv', resources: { requests: { storage: '2Gi' } } },
  status: { capacity: { storage: '1Gi' }, conditions: [{ type: 'FileSystemResizePending', status: 'True' }] },
};

void t.test('the claim of a local volume gets its new size once the volume has grown', async (t) => {
  const statuses: unknown[] = [];
  const reasons: string[] = [];
  const withVolumeOf = (storage: string): ExpansionOptions =>
    ({
      nodeName: 'n',
      client: {
        resource: () => ({
          patch: (_: string, __: string, { status }: PersistentVolumeClaim) => statuses.push(status),
        }),
      },
      sources: { claim: () => claim, volume: () => ({ spec: { capacity: { storage }, local: { path: '/data' } } }) },
      recorder: { event: (...args: string[]) => reasons.push(args[3] ?? '') },
    }) as never;
  await expandLocalVolumes(withVolumeOf('1Gi'), pod, '/nowhere');
  t.strictSame(statuses, []);
  await expandLocalVolumes(withVolumeOf('2Gi'), pod, '/nowhere');
  t.strictSame(statuses, [{ capacity: { storage: '2Gi' }, conditions: [] }]);
  t.strictSame(reasons, ['FileSystemResizeSuccessful']);
});

void t.test('a claim that cannot be read does not block the expansion of the pod’s other claims', async (t) => {
  const patched: string[] = [];
  const volumes = ['lost', 'c'].map((name) => ({ name, persistentVolumeClaim: { claimName: name } }));
  const options = {
    client: { resource: () => ({ patch: (name: string) => patched.push(name) }) },
    sources: {
      claim: (_: string, name: string) => (name === 'c' ? claim : Promise.reject(new Error('forbidden'))),
      volume: () => ({ spec: { capacity: { storage: '2Gi' }, local: { path: '/data' } } }),
    },
    recorder: { event() {} },
  };
  const expanded = expandLocalVolumes(options as never, { ...pod, spec: { containers: [], volumes } }, '/nowhere');
  await t.rejects(expanded, /forbidden/);
  t.strictSame(patched, ['c']);
});
