/** Checks which controllers a change wakes. Nodes and pods change constantly, so needless wake-ups waste much CPU. */
import t from 'tap';
import { systemClock } from '../../base/clock.ts';
import { silentLog } from '../../base/log.ts';
import { systemRandom } from '../../base/random.ts';
import {
  daemonSets,
  deployments,
  jobs,
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  podDisruptionBudgets,
  podGroups,
  pods,
  replicaSets,
  resourceQuotas,
  services,
} from '../../client/resources.ts';
import type { KubeObject, ResourceRef } from '../../client/types.ts';
import { defaultSettings, type ControllerContext } from './controller-context.ts';
import { controllerFactories } from './controller-manager.ts';
import { FakeInformers } from './testing/fake-informers.ts';

const labels = { app: 'web' };
const owned = (ref: ResourceRef, name: string) => ({
  ownerReferences: [{ apiVersion: 'apps/v1', kind: ref.kind, name, uid: name, controller: true }],
});
const object = (name: string, more: object = {}, metadata: object = {}): KubeObject => ({
  metadata: { name, namespace: 'default', uid: name, ...metadata },
  ...more,
});
const ready = (lastHeartbeatTime: string) => ({ conditions: [{ type: 'Ready', status: 'True', lastHeartbeatTime }] });
const node = (heartbeat: string, taints: object[] = []) => ({
  metadata: { name: 'n1', uid: 'n1', annotations: { 'node.alpha.kubernetes.io/ttl': '0' } },
  spec: { podCIDR: '10.0.0.0/24', podCIDRs: ['10.0.0.0/24'], taints },
  status: ready(heartbeat),
});
const pod = (phase: string): KubeObject =>
  object('p1', { spec: { nodeName: 'n1' }, status: { phase } }, { labels, ...owned(replicaSets, 'rs') });

const selecting = { selector: { matchLabels: labels } };
const cluster: readonly [ResourceRef, KubeObject][] = [
  [nodes, node('08:00')],
  [deployments, object('web', { spec: selecting })],
  [replicaSets, object('rs', { spec: selecting }, owned(deployments, 'web'))],
  [daemonSets, object('ds', { spec: { selector: { matchLabels: { app: 'ds' } } } })],
  [jobs, object('job', { spec: { selector: { matchLabels: { app: 'job' } } } })],
  [services, object('svc', { spec: { selector: labels } })],
  [podDisruptionBudgets, object('pdb', { spec: selecting })],
  [resourceQuotas, object('quota', { status: { hard: { pods: '9' } } })],
  [pods, pod('Pending')],
];

/** Fills the informers with `objects`, makes a change, and returns the work queue of each key that is enqueued. */
async function enqueued(objects: typeof cluster, change: (informers: FakeInformers) => void): Promise<string[]> {
  const informers = new FakeInformers();
  for (const [kind, existing] of objects) informers.set(kind, existing);
  const queues: string[] = [];
  const context = {
    informers,
    client: { resource: () => ({}) },
    settings: defaultSettings,
    clock: systemClock,
    random: systemRandom,
    log: silentLog,
    queueMetrics: { added: (queue: string) => queues.push(queue) },
    recorder: () => ({ event: () => {}, stop: async () => {} }),
  } as unknown as ControllerContext;
  const controllers = Object.values(controllerFactories).map((factory) => factory(context));
  change(informers);
  await Promise.all(controllers.map((controller) => controller.stop()));
  return queues;
}

/** Returns the work queues that get a key when one object of `cluster` is updated to `changed`. */
const wokenBy = async (ref: ResourceRef, changed: KubeObject): Promise<string[]> =>
  [...new Set(await enqueued(cluster, (informers) => informers.set(ref, changed)))].sort();

void t.test('only the controllers that need an event are woken', async (t) => {
  t.strictSame(await wokenBy(nodes, node('08:05')), ['node-lifecycle'], 'a heartbeat');
  t.strictSame(await wokenBy(nodes, node('08:05', [{ key: 'a' }])), ['daemonset', 'node-lifecycle'], 'a taint');
  const running = ['disruption', 'endpoints', 'endpointslice', 'replicaset'];
  t.strictSame(await wokenBy(pods, pod('Running')), running, 'a pod runs');
  t.strictSame(await wokenBy(pods, pod('Succeeded')), [...running, 'resourcequota', 'selinux_warning'], 'a pod ends');
  t.strictSame(
    await wokenBy(resourceQuotas, object('quota', { status: { hard: { pods: '9' }, used: {} } })),
    [],
    'a quota status update',
  );
});

void t.test('a claim that gets a volume wakes the SELinux warning controller only for its own pods', async (t) => {
  const users = ['a', 'b', 'c'].map((claimName): (typeof cluster)[number] => [
    pods,
    object(claimName, { spec: { volumes: [{ name: 'v', persistentVolumeClaim: { claimName } }] } }),
  ]);
  const wakes = async (ref: ResourceRef, spec: object): Promise<number> => {
    const queues = await enqueued(users, (informers) => informers.set(ref, object('b', { spec })));
    return queues.filter((queue) => queue === 'selinux_warning').length;
  };
  t.equal(await wakes(persistentVolumeClaims, { volumeName: 'disk' }), 1);
  t.equal(await wakes(persistentVolumeClaims, {}), 0);
  t.equal(await wakes(persistentVolumes, { claimRef: { namespace: 'default', name: 'b' } }), 1);
});

void t.test('a deleted pod wakes only its own terminating claim and group', async (t) => {
  const finalizers = ['kubernetes.io/pvc-protection', 'scheduling.k8s.io/podgroup-protection'];
  const terminating = ['a', 'b', 'c'].flatMap((name): typeof cluster => [
    [persistentVolumeClaims, object(name, {}, { finalizers, deletionTimestamp: 'now' })],
    [podGroups, object(name, {}, { finalizers, deletionTimestamp: 'now' })],
  ]);
  const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'b' } }];
  const user = object('p', { spec: { nodeName: 'n1', volumes, schedulingGroup: { podGroupName: 'b' } } });
  const queues = await enqueued([...terminating, [pods, user]], (informers) =>
    informers.delete<KubeObject>(pods, user),
  );
  t.strictSame(queues.filter((queue) => queue.endsWith('protection')).sort(), ['podgroupprotection', 'pvcprotection']);
});
