import t from 'tap';
import { differencesOf } from './differences.ts';
import type { AnyObject } from './object.ts';

const pod = (image: string, ready: string, more: object = {}): AnyObject =>
  ({
    metadata: {
      name: 'web',
      resourceVersion: image,
      managedFields: [
        {
          manager: 'kubectl-edit',
          time: '2026-01-01T12:00:00Z',
          fieldsV1: { 'f:spec': { 'f:containers': { 'k:{"name":"web"}': { 'f:image': {} } } } },
        },
        { manager: 'kubelet', time: '2026-01-01T11:00:00Z', fieldsV1: { 'f:status': {} } },
      ],
    },
    spec: { containers: [{ name: 'log' }, { name: 'web', image }], ...more },
    status: { conditions: [{ type: 'Ready', status: ready, lastProbeTime: image }] },
  }) as unknown as AnyObject;

void t.test('differencesOf names the changed fields, and the field managers that set them', (t) => {
  t.strictSame(differencesOf(pod('web:1', 'True'), pod('web:2', 'False')), [
    { path: 'spec.containers[web].image', before: 'web:1', after: 'web:2', by: 'kubectl-edit' },
    { path: 'status.conditions[Ready].status', before: 'True', after: 'False', by: 'kubelet' },
  ]);
  const [added] = differencesOf(pod('a', 'True'), pod('a', 'True', { nodeName: 'node-1' }));
  t.strictSame(added, { path: 'spec.nodeName', after: 'node-1', by: undefined });
  const [removed] = differencesOf(pod('a', 'True'), pod('a', 'True', { containers: [{ name: 'web', image: 'a' }] }));
  t.hasStrict(removed, { path: 'spec.containers[log]', before: 'name: log\n', after: undefined });
  t.end();
});
