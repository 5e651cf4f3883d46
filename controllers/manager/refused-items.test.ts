/** If the API server keeps refusing the writes for some items, a controller still does its work for all others. */
import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { shuffled } from '../../base/testing/shuffled.ts';
import * as refs from '../../client/resources.ts';
import { FakeStatus } from '../../client/testing/fake-store.ts';
import { controllerOf, type KubeObject, type ResourceRef } from '../../client/types.ts';
import { eventually } from '../../testing/eventually.ts';
import { nodeOf } from './daemonset/daemon-pod.ts';
import { startCluster, template, web } from './testing/cluster.ts';

type Cluster = Awaited<ReturnType<typeof startCluster>>;

interface Case {
  readonly controller: string;
  /** creates the objects of one item */
  add(cluster: Cluster, name: string): unknown;
  /** gives the controller work for all items at once */
  start?(cluster: Cluster, names: string[]): unknown;
  isDone(cluster: Cluster, name: string): unknown;
}

const { pods, nodes, secrets, persistentVolumeClaims: claims } = refs;
const labels = { app: 'web' };
const longAgo = '2020-01-01T00:00:00Z';
const scaledToZero = {
  'deployment.kubernetes.io/desired-replicas': '0',
  'deployment.kubernetes.io/max-replicas': '0',
};
const owner = { name: 'web', uid: 'web' };
const ownedBy = (kind: string, apiVersion = 'apps/v1') => [{ apiVersion, kind, ...owner, controller: true }];
const workload = (more: object) => ({
  metadata: owner,
  spec: { selector: { matchLabels: labels }, template: template('web'), ...more },
});
const find = ({ store }: Cluster, ref: ResourceRef, name: string): KubeObject | undefined =>
  store.find(ref, ref.namespaced ? 'default' : '', name);
const isGone = (ref: ResourceRef) => (cluster: Cluster, name: string) => {
  const object = find(cluster, ref, name);
  return !object || object.metadata?.deletionTimestamp;
};
const hasNoOwner = (ref: ResourceRef) => (cluster: Cluster, name: string) =>
  !find(cluster, ref, name)?.metadata?.ownerReferences?.length;
const addPod =
  (metadata: object, spec: object = {}) =>
  ({ create }: Cluster, name: string) =>
    create(pods, { metadata: { name, labels, ...metadata }, spec });
const addNode = ({ create }: Cluster, name: string) =>
  create(nodes, { metadata: { name }, status: { conditions: [{ type: 'Ready', status: 'True' }] } });
const addDependent = (cluster: Cluster, name: string) => {
  if (!find(cluster, secrets, 'web')) cluster.create(secrets, { metadata: owner });
  cluster.create(secrets, { metadata: { name, ownerReferences: ownedBy('Secret', 'v1') } });
};
const deleteOwner =
  (propagationPolicy: string) =>
  ({ store }: Cluster) =>
    store.delete(secrets, 'default', 'web', { propagationPolicy });

const cases: Record<string, Case> = {
  'adopting pods': {
    controller: 'replicaset-controller',
    add: addPod({}),
    start: ({ create }, names) => create(refs.replicaSets, workload({ replicas: names.length })),
    isDone: (cluster, name) => controllerOf(find(cluster, pods, name)!),
  },
  'releasing pods': {
    controller: 'replicaset-controller',
    add: addPod({ labels: {}, ownerReferences: ownedBy('ReplicaSet') }),
    start: ({ create }) => create(refs.replicaSets, workload({ replicas: 0 })),
    isDone: hasNoOwner(pods),
  },
  'scaling down': {
    controller: 'replicaset-controller',
    add: addPod({ ownerReferences: ownedBy('ReplicaSet') }),
    start: ({ create }) => create(refs.replicaSets, workload({ replicas: 0 })),
    isDone: isGone(pods),
  },
  'a pod for each node': {
    controller: 'daemonset-controller',
    add: addNode,
    start: ({ create }) => create(refs.daemonSets, workload({})),
    isDone: ({ list }, name) => list(pods).some((pod) => nodeOf(pod) === name),
  },
  'old revisions': {
    controller: 'daemonset-controller',
    add: ({ create }, name) =>
      create(refs.controllerRevisions, {
        metadata: {
          name,
          labels: { ...labels, 'controller-revision-hash': name },
          ownerReferences: ownedBy('DaemonSet'),
        },
        revision: 1,
        data: {},
      }),
    start: ({ create }) => create(refs.daemonSets, workload({ revisionHistoryLimit: 0 })),
    isDone: isGone(refs.controllerRevisions),
  },
  'old ReplicaSets': {
    controller: 'deployment-controller',
    add: ({ create }, name) =>
      create(refs.replicaSets, {
        metadata: { name, labels, annotations: scaledToZero, ownerReferences: ownedBy('Deployment') },
        spec: { replicas: 0, template: template(name) },
        status: { replicas: 0, observedGeneration: 1 },
      }),
    start: ({ create }) =>
      create(refs.deployments, { metadata: owner, spec: { ...web(0).spec, revisionHistoryLimit: 0, paused: true } }),
    isDone: isGone(refs.replicaSets),
  },
  'retaining claims': {
    controller: 'statefulset-controller',
    add(cluster, name) {
      addPod({ ownerReferences: ownedBy('StatefulSet') })(cluster, name);
      cluster.create(claims, { metadata: { name: `data-${name}`, ownerReferences: ownedBy('StatefulSet') }, spec: {} });
    },
    start: ({ create }, names) =>
      create(
        refs.statefulSets,
        workload({ replicas: names.length, volumeClaimTemplates: [{ metadata: { name: 'data' } }] }),
      ),
    isDone: (cluster, name) => hasNoOwner(claims)(cluster, `data-${name}`),
  },
  'old Jobs': {
    controller: 'cronjob-controller',
    add: ({ create }, name) =>
      create(refs.jobs, {
        metadata: { name, ownerReferences: ownedBy('CronJob', 'batch/v1') },
        status: { conditions: [{ type: 'Failed', status: 'True' }] },
      }),
    start: ({ create }) =>
      create(refs.cronJobs, {
        metadata: owner,
        spec: { schedule: '@yearly', jobTemplate: {}, failedJobsHistoryLimit: 0, suspend: true },
      }),
    isDone: isGone(refs.jobs),
  },
  'surplus EndpointSlices': {
    controller: 'endpointslice-controller',
    add: ({ create }, name) =>
      create(refs.endpointSlices, {
        metadata: {
          name,
          labels: {
            'kubernetes.io/service-name': 'web',
            'endpointslice.kubernetes.io/managed-by': 'endpointslice-controller.k8s.io',
          },
          ownerReferences: ownedBy('Service', 'v1'),
        },
        addressType: 'IPv6',
      }),
    start: ({ create }) => create(refs.services, { metadata: owner, spec: { selector: labels, ipFamilies: ['IPv4'] } }),
    isDone: isGone(refs.endpointSlices),
  },
  'deleting dependents': {
    controller: 'garbage-collector-controller',
    add: addDependent,
    start: deleteOwner('Foreground'),
    isDone: isGone(secrets),
  },
  'orphaning dependents': {
    controller: 'garbage-collector-controller',
    add: addDependent,
    start: deleteOwner('Orphan'),
    isDone: hasNoOwner(secrets),
  },
  'pods of a missing node': {
    controller: 'pod-garbage-collector-controller',
    add: addPod({}, { nodeName: 'missing' }),
    isDone: isGone(pods),
  },
  'pods of a tainted node': {
    controller: 'taint-eviction-controller',
    add: addPod({}, { nodeName: 'n' }),
    start: ({ create }) =>
      create(nodes, { metadata: { name: 'n' }, spec: { taints: [{ key: 'a', effect: 'NoExecute' }] } }),
    isDone: isGone(pods),
  },
  'silent nodes': {
    controller: 'node-lifecycle-controller',
    add: addNode,
    isDone: (cluster, name) => JSON.stringify(find(cluster, nodes, name)).includes('NodeStatusUnknown'),
  },
  'pods of a silent node': {
    controller: 'node-lifecycle-controller',
    add: ({ create }, name) =>
      create(pods, {
        metadata: { name },
        spec: { nodeName: 'n' },
        status: { conditions: [{ type: 'Ready', status: 'True', lastTransitionTime: longAgo }] },
      }),
    start: (cluster) => addNode(cluster, 'n'),
    isDone: (cluster, name) => JSON.stringify(find(cluster, pods, name)).includes('"False"'),
  },
  'unwanted attachments': {
    controller: 'persistentvolume-attach-detach-controller',
    add: ({ create }, name) =>
      create(refs.volumeAttachments, { metadata: { name: `csi-${name}` }, spec: { nodeName: 'n', source: {} } }),
    isDone: (cluster, name) => isGone(refs.volumeAttachments)(cluster, `csi-${name}`),
  },
};

t.jobs = 4;
for (const [title, each] of Object.entries(cases)) {
  void t.test(title, async (t) => {
    for (let seed = 1; seed <= 3; seed++) {
      const random = seededRandom(seed);
      const names = Array.from({ length: 4 + random.below(4) }, (_, i) => `web-${i}`);
      // the first seed refuses the item that most controllers start with
      const refused = seed === 1 ? ['web-0'] : shuffled(names, seed).slice(0, 1 + random.below(2));
      const options = { controllers: [each.controller], leaderElect: false, nodeMonitorGraceMs: 100 };
      const cluster = await startCluster(t, options);
      cluster.server.intercept = (method, path, body) => {
        const isRefused = refused.some((name) =>
          method === 'POST' ? body.includes(`"${name}"`) : path.includes(name),
        );
        return isRefused && method !== 'GET' ? new FakeStatus(403, 'Forbidden', 'denied') : undefined;
      };
      for (const name of names) each.add(cluster, name);
      each.start?.(cluster, names);
      const undone = () => names.filter((name) => !each.isDone(cluster, name));
      await eventually(`all but ${refused.join()} are done`, () => undone().every((name) => refused.includes(name)));
      t.strictSame(undone(), refused.toSorted(), `seed ${seed}`);
    }
  });
}
