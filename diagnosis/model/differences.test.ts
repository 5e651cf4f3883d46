import t from 'tap';
import { seededRandom } from '../../base/random.ts';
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

void t.test('differencesOf finds every change of a list, including its order', async (t) => {
  const random = seededRandom(1);
  const item = () => ({ name: `${random.below(2)}`, port: random.below(2) });
  const object = () => ({ spec: { items: Array.from({ length: random.below(3) }, item) } });
  const wrong = Array.from({ length: 2000 }, () => [object(), object()] as const).filter(
    ([a, b]) => (differencesOf(a, b).length === 0) !== (JSON.stringify(a) === JSON.stringify(b)),
  );
  t.strictSame(wrong, []);
});

void t.test('differencesOf shows the changed part of a long text', async (t) => {
  for (const filler of ['a: 1\n', '"a":1,']) {
    const file = (port: number) => ({ spec: { file: `${filler.repeat(500)}port: ${port}${filler.repeat(500)}` } });
    t.match(differencesOf(file(80), file(90)), [{ before: /^….*port: 80/s, after: /^….*port: 90/s }]);
  }
});
