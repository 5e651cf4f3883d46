import t from 'tap';
import type { AnyObject } from './object.ts';
import { rolloutOf, type ObjectHistory, type Version } from './rollout.ts';

const beganMs = Date.parse('2026-01-02T03:00:00Z');
const life = (kind: string, name: string, ...versions: [number, AnyObject | undefined][]): ObjectHistory => ({
  link: { kind, namespace: 'shop', name, uid: name },
  versions: versions.map(([afterMs, object]): Version => ({ atMs: beganMs + afterMs, object })),
});
const web = (image: string): AnyObject => ({
  kind: 'Deployment',
  spec: { replicas: 1, template: { spec: { containers: [{ name: 'web', image }] } } },
});
const set = (replicas: number): AnyObject => ({ apiVersion: 'apps/v1', kind: 'ReplicaSet', spec: { replicas } });
const pod = (owner: string, phase: string): AnyObject => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: {
    ownerReferences: [{ apiVersion: 'apps/v1', kind: 'ReplicaSet', name: owner, uid: owner, controller: true }],
  },
  status: { phase },
});

void t.test('a rollout begins with the last change of the spec, and shows each pod in its ReplicaSet', (t) => {
  const workload = life('deployments.apps', 'web', [-5000, web('web:1')], [0, web('web:2')]);
  const sets = [
    life('replicasets.apps', 'web-1', [-5000, set(1)], [300, set(0)]),
    life('replicasets.apps', 'web-2', [100, set(1)]),
  ];
  const pods = [
    life('pods', 'web-1-a', [-4000, pod('web-1', 'Running')], [400, undefined]),
    life(
      'pods',
      'web-2-a',
      [150, pod('web-2', 'Pending')],
      [200, pod('web-2', 'Running')],
      [250, pod('web-2', 'Running')],
    ),
  ];
  const { since, frames } = rolloutOf(workload, sets, pods, beganMs);
  t.equal(since, '2026-01-02T03:00:00.000Z');
  t.strictSame(
    frames.map(({ afterMs, event, groups }) => [
      afterMs,
      event,
      groups.map(({ name, wanted, pods }) => `${name} ${pods.length}/${wanted}`).join(', '),
    ]),
    [
      [0, 'containers[web].image: web:1 → web:2', 'web-1 1/1'],
      [100, 'web-2 wants 1 pod', 'web-1 1/1, web-2 0/1'],
      [150, 'web-2-a is new', 'web-1 1/1, web-2 1/1'],
      [200, 'web-2-a: Running', 'web-1 1/1, web-2 1/1'],
      [300, 'web-1 wants 0 pods', 'web-1 1/0, web-2 1/1'],
      [400, 'web-1-a is gone', 'web-2 1/1'],
    ],
  );
  t.strictSame(rolloutOf(life('deployments.apps', 'web', [-5000, web('web:1')]), sets, pods, beganMs), {
    since: '',
    frames: [],
  });
  t.end();
});

void t.test('a large rollout computes only the frames that it returns', (t) => {
  const pods = Array.from({ length: 500 }, (_, i) => life('pods', `web-${i}`, [i, pod('web', 'Pending')]));
  const late = Object.defineProperty(pod('web', 'Pending'), 'status', { get: () => t.fail('read an unshown pod') });
  const workload = life('deployments.apps', 'web', [0, web('web:1')]);
  t.equal(rolloutOf(workload, [], [...pods, life('pods', 'late', [500, late])], beganMs).frames.length, 400);
  t.end();
});
