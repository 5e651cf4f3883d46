import t from 'tap';
import type { StatefulSet, StatefulSetSpec } from '../../../api/types/apps-v1.ts';
import type { PersistentVolumeClaim, Pod } from '../../../api/types/core-v1.ts';
import { claimOwners, memberPod } from './members.ts';
import { planPods, statefulSetStatus, type SetView } from './plan.ts';

const nowMs = Date.parse('2026-01-02T00:00:00Z');

const setOf = (spec: Partial<StatefulSetSpec> = {}): StatefulSet => ({
  metadata: { name: 'web', namespace: 'n', uid: 'set' },
  spec: { replicas: 3, template: {}, serviceName: 'svc', ...spec },
});

/** `text` is an ordinal plus flags: `o` old revision, `x` unready, `d` terminating, `f` failed. For example `1ox`. */
const podOf = (text: string): Pod => ({
  metadata: {
    name: `web-${Number.parseInt(text, 10)}`,
    uid: text,
    labels: { 'controller-revision-hash': text.includes('o') ? 'old' : 'new' },
    deletionTimestamp: text.includes('d') ? '2026-01-01T00:00:00Z' : undefined,
  },
  status: {
    phase: text.includes('f') ? 'Failed' : 'Running',
    conditions: [
      { type: 'Ready', status: /[xf]/.test(text) ? 'False' : 'True', lastTransitionTime: '2026-01-01T23:59:50Z' },
    ],
  },
});

const view = (set: StatefulSet, pods: string): SetView => ({
  set,
  pods: pods.split(' ').filter(Boolean).map(podOf),
  current: 'old',
  update: 'new',
  nowMs,
});

void t.test('planPods changes a StatefulSet’s pods one at a time, or all at once if it is parallel', (test) => {
  const parallel = { podManagementPolicy: 'Parallel' };
  const rolling = (rollingUpdate: object) => ({ updateStrategy: { type: 'RollingUpdate', rollingUpdate } });
  const cases: [string, Partial<StatefulSetSpec>, pods: string, steps: string][] = [
    ['only the first pod is created', {}, '', '+0new'],
    ['the next pod is created once the previous one is ready', {}, '0', '+1new'],
    ['the next pod waits while the previous one is not ready', {}, '0x', ''],
    ['a name that ends in a number above 32 bits has no ordinal', {}, '0 1 2 20260101120000', ''],
    ['the next pod waits for minReadySeconds', { minReadySeconds: 11 }, '0', ''],
    ['parallel: all missing pods are created at once', parallel, '1x', '+0new +2new'],
    ['ordinals.start sets the first ordinal', { ordinals: { start: 5 }, replicas: 1 }, '', '+5new'],
    ['a failed pod is removed first', {}, '0 1f 2', '-1f'],
    ['scale-down deletes the highest ordinal first', { replicas: 1 }, '0 1 2', '-2'],
    ['scale-down waits for a terminating pod', { replicas: 1 }, '0 1 2d', ''],
    ['scale-down does not wait for another excess pod to be ready', { replicas: 1 }, '0 1x 2', '-2'],
    ['parallel: all excess pods at once', { ...parallel, replicas: 1 }, '0 1 2', '-2 -1'],
    ['an update begins at the highest ordinal', {}, '0o 1o 2o', '-2o'],
    ['an update waits until the updated pod is ready', {}, '0o 1o 2x', ''],
    ['OnDelete replaces no pods', { updateStrategy: { type: 'OnDelete' } }, '0o 1o 2o', ''],
    ['pods below the partition are not updated', rolling({ partition: 2 }), '0o 1o 2', ''],
    ['a pod below the partition is recreated at the old revision', rolling({ partition: 2 }), '0o 2', '+1old'],
    ['maxUnavailable 2 updates two pods at once', rolling({ maxUnavailable: 2 }), '0o 1o 2o', '-2o -1o'],
    ['a maxUnavailable percentage is rounded down', rolling({ maxUnavailable: '50%' }), '0o 1o 2o', '-2o'],
    ['maxUnavailable is at least 1', rolling({ maxUnavailable: '10%' }), '0o 1o 2o', '-2o'],
    ['parallel: an unready old pod is deleted at once', parallel, '0ox 1o 2o', '-0ox'],
  ];
  for (const [name, spec, pods, expected] of cases) {
    const steps = planPods(view(setOf(spec), pods)).map((step) =>
      step.action === 'create' ? `+${step.ordinal}${step.revision}` : `-${step.pod.metadata?.uid ?? ''}`,
    );
    test.equal(steps.join(' '), expected, name);
  }
  test.end();
});

void t.test('statefulSetStatus sets currentRevision to updateRevision once all pods are updated', (test) => {
  const during = statefulSetStatus(view(setOf(), '0o 1o 2x'), 0);
  test.hasStrict(during, { currentRevision: 'old', updateRevision: 'new', replicas: 3, readyReplicas: 2 });
  test.match(during, { currentReplicas: 2, updatedReplicas: 1 });
  const onDelete = setOf({ updateStrategy: { type: 'OnDelete' } });
  for (const set of [setOf(), onDelete])
    test.hasStrict(statefulSetStatus(view(set, '0 1 2'), 0), { currentRevision: 'new', currentReplicas: 3 });
  test.hasStrict(statefulSetStatus(view(setOf(), '0 1'), 0), { currentRevision: 'old' }, 'not while a pod is missing');
  test.end();
});

void t.test('memberPod sets the pod’s name, host name and claims', (test) => {
  const set = setOf({ volumeClaimTemplates: [{ metadata: { name: 'data' } }] });
  const volumes = [
    { name: 'data', emptyDir: {} },
    { name: 'tmp', emptyDir: {} },
  ];
  test.hasStrict(memberPod(set, 2, 'new', { spec: { containers: [], volumes } }), {
    metadata: {
      name: 'web-2',
      labels: { 'statefulset.kubernetes.io/pod-name': 'web-2', 'apps.kubernetes.io/pod-index': '2' },
    },
    spec: {
      hostname: 'web-2',
      subdomain: 'svc',
      volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data-web-2' } }, { name: 'tmp' }],
    },
  });
  test.end();
});

void t.test('claimOwners carries out the retention policy', (test) => {
  const owned = (...owners: [kind: string, name: string, uid: string][]): PersistentVolumeClaim => ({
    metadata: {
      ownerReferences: owners.map(([kind, name, uid]) => ({
        apiVersion: 'apps/v1',
        kind,
        name,
        uid,
        controller: true,
      })),
    },
  });
  const bySet = owned(['StatefulSet', 'web', 'set']);
  const cases: [string, object, isScaledAway: boolean, PersistentVolumeClaim, string[] | undefined][] = [
    ['kept', {}, false, owned(), undefined],
    ['deleted with the set', { whenDeleted: 'Delete' }, false, owned(), ['set']],
    ['already owned by the set', { whenDeleted: 'Delete' }, false, bySet, undefined],
    ['the policy changed to Retain', {}, false, bySet, []],
    ['deleted with the pod', { whenDeleted: 'Delete', whenScaled: 'Delete' }, true, bySet, ['0']],
    ['whenScaled has no effect before a scale-down', { whenScaled: 'Delete' }, false, owned(), undefined],
    [
      'owned by an earlier set of the same name',
      { whenDeleted: 'Delete' },
      false,
      owned(['StatefulSet', 'web', 'other']),
      undefined,
    ],
    [
      'owned by the set, but without the controller flag',
      { whenDeleted: 'Delete' },
      false,
      { metadata: { ownerReferences: [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'web', uid: 'set' }] } },
      ['set'],
    ],
    [
      'also owned by a custom resource with the same kind and name as the set',
      { whenDeleted: 'Delete' },
      false,
      { metadata: { ownerReferences: [{ apiVersion: 'example.com/v1', kind: 'StatefulSet', name: 'web', uid: 'x' }] } },
      ['x', 'set'],
    ],
    ['has another controller', { whenDeleted: 'Delete' }, false, owned(['Backup', 'b', 'b']), undefined],
  ];
  for (const [name, persistentVolumeClaimRetentionPolicy, isScaledAway, claim, expected] of cases) {
    const owners = claimOwners(setOf({ persistentVolumeClaimRetentionPolicy }), podOf('0'), isScaledAway, claim);
    test.strictSame(
      owners?.map(({ uid }) => uid),
      expected,
      name,
    );
    const blocksPod = owners?.some(({ kind, blockOwnerDeletion }) => kind === 'Pod' && blockOwnerDeletion);
    test.notOk(blocksPod, 'a pod never waits for its claim, because the claim waits for the pod');
  }
  test.end();
});

void t.test('planPods creates at most 500 pods in one sync, and continues with the next ones', (test) => {
  const set = setOf({ podManagementPolicy: 'Parallel', replicas: 2 ** 31 - 1 });
  const steps = planPods(view(set, '0 1'));
  test.strictSame([steps.length, steps.at(-1)], [500, { action: 'create', ordinal: 501, revision: 'new' }]);
  test.end();
});
