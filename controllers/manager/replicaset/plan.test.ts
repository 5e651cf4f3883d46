import t from 'tap';
import type { ReplicaSet } from '../../../api/types/apps-v1.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { podFromTemplate } from '../pod-from-template.ts';
import { untilAvailableMs } from '../pod-state.ts';
import { slowStart } from '../slow-start.ts';
import { replicaSets } from '../../../client/resources.ts';
import { planReplicas, replicaSetStatus } from './plan.ts';
import { podsToDelete } from './ranking.ts';

const nowMs = Date.parse('2026-01-02T00:00:00Z');

interface PodFacts {
  node?: string;
  phase?: string;
  readyFor?: number;
  cost?: number;
  restarts?: number;
  age?: number;
}

const ago = (seconds: number): string => new Date(nowMs - seconds * 1000).toISOString();

function pod(
  name: string,
  { node = 'n', phase = 'Running', readyFor = 1000, cost, restarts = 0, age = 2000 }: PodFacts = {},
): Pod {
  const annotations: Record<string, string> =
    cost === undefined ? {} : { 'controller.kubernetes.io/pod-deletion-cost': String(cost) };
  const ready = { type: 'Ready', status: readyFor < 0 ? 'False' : 'True', lastTransitionTime: ago(Math.abs(readyFor)) };
  return {
    metadata: { name, uid: name, annotations, labels: { app: 'a' }, creationTimestamp: ago(age) },
    spec: { nodeName: node, containers: [] },
    status: {
      phase,
      conditions: [ready],
      containerStatuses: [{ name: 'c', image: '', imageID: '', ready: true, restartCount: restarts }],
    },
  };
}

const withSidecar = ({ metadata, spec, status }: Pod, restartCount: number): Pod => ({
  metadata,
  spec: { ...spec, containers: [], initContainers: [{ name: 's', restartPolicy: 'Always' }] },
  status: { ...status, initContainerStatuses: [{ name: 's', image: '', imageID: '', ready: true, restartCount }] },
});

void t.test('podsToDelete picks pods in the same order as Kubernetes', (test) => {
  // each case: the pod to delete, and a pod to keep that differs in one respect
  const cases: [string, Pod, Pod][] = [
    ['unscheduled before scheduled', pod('x', { node: '' }), pod('a')],
    ['pending before running', pod('x', { phase: 'Pending' }), pod('a')],
    ['unknown before running', pod('x', { phase: 'Unknown' }), pod('a')],
    ['pending before unknown', pod('x', { phase: 'Pending' }), pod('a', { phase: 'Unknown' })],
    ['not ready before ready', pod('x', { readyFor: -1 }), pod('a')],
    ['lower deletion cost', pod('x', { cost: -5 }), pod('a', { cost: 0 })],
    ['cost outranks time since ready', pod('x', { cost: 1, readyFor: 9999 }), pod('a', { cost: 2, readyFor: 1 })],
    ['ready for less time', pod('x', { readyFor: 10 }), pod('a', { readyFor: 10_000 })],
    ['more restarts', pod('x', { restarts: 3 }), pod('a', { restarts: 1 })],
    ['more restarts of a sidecar', withSidecar(pod('x'), 3), withSidecar(pod('a'), 1)],
    ['younger', pod('x', { age: 10 }), pod('a', { age: 10_000 })],
    ['the uid decides between pods of similar age', pod('a', { age: 2000 }), pod('x', { age: 1999 })],
  ];
  for (const [name, goes, stays] of cases) {
    test.strictSame(podsToDelete([stays, goes], [], 1, nowMs), [goes], name);
    test.strictSame(podsToDelete([goes, stays], [], 1, nowMs), [goes], `${name}, in the other order`);
  }
  const crowded = pod('x', { node: 'crowded' });
  const related = [crowded, pod('b', { node: 'crowded' }), pod('a')];
  test.strictSame(
    podsToDelete([pod('a'), crowded], related, 1, nowMs),
    [crowded],
    'a pod on the node with more related pods is deleted first',
  );
  test.end();
});

const set = (replicas: number, minReadySeconds = 0): ReplicaSet => ({
  metadata: { name: 's', namespace: 'n', uid: 'u', generation: 4 },
  spec: { replicas, minReadySeconds, template: { metadata: { labels: { app: 'a' } }, spec: { containers: [] } } },
});

void t.test('planReplicas creates or deletes pods to reach the wanted number, at most 500 at once', (test) => {
  const two = [pod('a'), pod('b')];
  test.strictSame(
    planReplicas(set(2), two, () => two, nowMs),
    { action: 'none' },
  );
  test.strictSame(
    planReplicas(set(5), two, () => two, nowMs),
    { action: 'create', count: 3 },
  );
  test.strictSame(
    planReplicas(set(2000), two, () => two, nowMs),
    { action: 'create', count: 500 },
    'at most 500 at once',
  );
  test.match(
    planReplicas(set(1), two, () => two, nowMs),
    { action: 'delete', pods: { length: 1 } },
  );
  test.end();
});

void t.test('replicaSetStatus counts pods, and keeps ReplicaFailure unchanged if a failure repeats', (test) => {
  const pods = [pod('a'), pod('b', { readyFor: 5 }), pod('c', { readyFor: -5 })];
  const status = replicaSetStatus(set(3, 10), pods, undefined, nowMs, 'now');
  test.match(status, {
    replicas: 3,
    fullyLabeledReplicas: 3,
    readyReplicas: 2,
    availableReplicas: 1,
    observedGeneration: 4,
  });
  test.equal(untilAvailableMs(pods, 10, nowMs), 5000);
  test.equal(untilAvailableMs(pods, 0, nowMs), undefined);
  const failure = { reason: 'FailedCreate' as const, message: 'quota' };
  const failed = replicaSetStatus(set(3), pods, failure, nowMs, 'now');
  test.hasStrict(failed.conditions, [
    { type: 'ReplicaFailure', status: 'True', reason: 'FailedCreate', lastTransitionTime: 'now' },
  ]);
  const again = replicaSetStatus({ ...set(3), status: failed }, pods, failure, nowMs, 'later');
  test.strictSame(again.conditions, failed.conditions);
  test.strictSame(replicaSetStatus({ ...set(3), status: failed }, pods, undefined, nowMs, 'later').conditions, []);
  test.end();
});

void t.test('podFromTemplate returns a pod that is owned by the ReplicaSet', (test) => {
  test.hasStrict(podFromTemplate(replicaSets, set(1), set(1).spec?.template), {
    metadata: {
      generateName: 's-',
      namespace: 'n',
      labels: { app: 'a' },
      ownerReferences: [{ kind: 'ReplicaSet', uid: 'u', controller: true }],
    },
  });
  test.end();
});

void t.test('slowStart doubles the batch size and stops after a failure', async (test) => {
  let calls = 0;
  test.strictSame(await slowStart(10, async () => void calls++), { succeeded: 10 });
  test.equal(calls, 10);
  calls = 0;
  const refused = new Error('quota');
  const result = await slowStart(100, async () => {
    if (++calls > 3) throw refused;
  });
  test.strictSame(result, { succeeded: 3, error: refused });
  test.equal(calls, 7, 'batches of 1, 2 and 4');
});
