import t from 'tap';
import type { Pod } from '../../../api/types/core-v1.ts';
import { seededRandom } from '../../../base/random.ts';
import { ago, eventOf, objectOf, ownedBy, problemsIn } from '../../testing/problems-in.ts';
import { briefOf } from '../brief.ts';
import { fieldInTemplate } from '../evidence.ts';
import type { AnyObject } from '../object.ts';
import { selectionCause } from './scheduling-causes.ts';

const longAgo = ago(3600);
const event = (reason: string, message: string): AnyObject => eventOf('Pod/web-1', reason, message);

interface Case {
  readonly name: string;
  readonly container?: object;
  readonly state?: object;
  readonly last?: object;
  readonly restarts?: number;
  readonly pod?: Pod;
  /** events and other objects */
  readonly events?: readonly AnyObject[];
  /** undefined: nothing is wrong */
  readonly what: string | undefined;
  readonly field?: string;
}

const podWith = ({ container, state, last, restarts = 0, pod }: Case): Pod => ({
  metadata: { name: 'web-1', creationTimestamp: longAgo, ...pod?.metadata },
  spec: { containers: [{ name: 'sidecar' }, { name: 'app', image: 'shop/web:1', ...container }], ...pod?.spec },
  status: {
    phase: state !== undefined && 'waiting' in state && restarts === 0 ? 'Pending' : 'Running',
    startTime: longAgo,
    containerStatuses: [
      { name: 'sidecar', image: '', imageID: '', ready: true, restartCount: 0, state: { running: {} } },
      {
        name: 'app',
        image: '',
        imageID: '',
        ready: false,
        restartCount: restarts,
        state,
        lastState: last,
      },
    ],
    ...pod?.status,
  },
});

const waiting = (reason: string, message = ''): object => ({ waiting: { reason, message } });
const ended = (exitCode: number, reason = 'Error'): object => ({ terminated: { exitCode, reason } });
const crashing = { state: waiting('CrashLoopBackOff'), restarts: 4 };
const pending = (message: string): Pod => ({
  status: {
    phase: 'Pending',
    containerStatuses: [],
    conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message }],
  },
});

const withInit = (state: object, lastState?: object): Pod => ({
  spec: { containers: [{ name: 'app' }], initContainers: [{ name: 'wait-for-db' }], restartPolicy: 'Always' },
  status: {
    initContainerStatuses: [
      { name: 'wait-for-db', image: '', imageID: '', ready: false, restartCount: 0, state, lastState },
    ],
  },
});

const cases: readonly Case[] = [
  {
    name: 'an image that the registry does not have',
    state: waiting('ImagePullBackOff', 'Back-off pulling image "shop/web:1"'),
    events: [event('Failed', 'Failed to pull image "shop/web:1": manifest unknown')],
    what: 'cannot start: its image does not exist',
    field: 'spec.containers.1.image',
  },
  {
    name: 'a registry that requires a login',
    state: waiting('ErrImagePull', 'unexpected status: 401 Unauthorized'),
    what: 'cannot start: the registry refuses access to its image',
    field: 'spec.containers.1.image',
  },
  {
    name: 'an unreachable registry',
    state: waiting('ErrImagePull', 'dial tcp: lookup shop: no such host'),
    what: 'cannot start: its image is not on the node, and its registry does not answer',
  },
  {
    name: 'an unreachable registry, and an image whose name sounds like an error',
    container: { image: 'shop/authentication:1' },
    state: waiting('ErrImagePull', 'Head "https://shop/v2/authentication/manifests/1": no such host'),
    what: 'cannot start: its image is not on the node, and its registry does not answer',
  },
  {
    name: 'a missing tag of an image whose name sounds like an error',
    container: { image: 'shop.test/certificates:1' },
    state: waiting('ErrImagePull', 'shop.test/certificates/manifests/1: status 404: manifest unknown'),
    what: 'cannot start: its image does not exist',
  },
  {
    name: 'a missing ConfigMap',
    container: { envFrom: [{ secretRef: { name: 'other' } }, { configMapRef: { name: 'settings' } }] },
    state: waiting('CreateContainerConfigError', 'configmap "settings" not found'),
    events: [objectOf('v1/Secret', 'other')],
    what: 'cannot start: the ConfigMap settings does not exist',
    field: 'spec.containers.1.envFrom.1',
  },
  {
    name: 'a missing key of a Secret',
    container: { env: [{ name: 'A' }, { name: 'B', valueFrom: { secretKeyRef: { name: 'login', key: 'password' } } }] },
    state: waiting('CreateContainerConfigError', "couldn't find key password in Secret shop/login"),
    events: [objectOf('v1/Secret', 'login')],
    what: 'cannot start: the Secret login has no key password',
    field: 'spec.containers.1.env.1',
  },
  {
    name: 'a missing key of a Secret that has the other keys',
    container: {
      envFrom: [{ secretRef: { name: 'login' } }],
      env: ['user', 'password'].map((key) => ({ name: key, valueFrom: { secretKeyRef: { name: 'login', key } } })),
    },
    state: waiting('CreateContainerConfigError', "couldn't find key password in Secret shop/login"),
    events: [objectOf('v1/Secret', 'login')],
    what: 'cannot start: the Secret login has no key password',
    field: 'spec.containers.1.env.1',
  },
  {
    name: 'a pod whose second container requests too much',
    pod: {
      ...pending('0/2 nodes are available: 2 Insufficient cpu.'),
      spec: { containers: ['100m', '64'].map((cpu) => ({ name: cpu, resources: { requests: { cpu } } })) },
    },
    what: 'cannot start: no node has enough free cpu',
    field: 'spec.containers.1.resources',
  },
  {
    name: 'a pod that requests more than the node that it selects has',
    pod: {
      ...pending('0/2 nodes are available: 1 Insufficient cpu.'),
      spec: { nodeSelector: { size: '2' }, containers: [{ name: 'a', resources: { requests: { cpu: '4' } } }] },
    },
    events: ['2', '8'].map((cpu) => ({
      ...objectOf('v1/Node', cpu),
      metadata: { name: cpu, uid: cpu, labels: { size: cpu } },
      status: { allocatable: { cpu } },
    })),
    what: 'cannot start: it requests more cpu than any suitable node has',
  },
  { name: 'a program that crashes', ...crashing, last: ended(3), what: 'keeps crashing with exit code 3' },
  {
    name: 'a program that exits with code 0',
    ...crashing,
    last: ended(0, 'Completed'),
    what: 'exits right after it starts',
  },
  {
    name: 'an exit that restarts all containers',
    state: waiting('RestartingAllContainers'),
    container: {
      restartPolicy: 'Never',
      restartPolicyRules: [{ action: 'RestartAllContainers', exitCodes: { operator: 'In', values: [88] } }],
    },
    last: ended(88),
    what: 'restarts all its containers',
  },
  {
    name: 'a shared claim on one full node',
    pod: pending('0/4 nodes are available: 1 Insufficient cpu, 3 resourceclaim not available on the node.'),
    what: 'cannot start: its ResourceClaim ties it to a node that has too little room',
  },
  {
    name: 'a shared claim on several full nodes',
    pod: pending('0/4 nodes are available: 1 resourceclaim not available on the node, 3 Insufficient cpu.'),
    what: 'cannot start: its ResourceClaim ties it to a node that has too little room',
  },
  {
    name: 'a program that needs more memory than it may use',
    ...crashing,
    container: { resources: { limits: { memory: '64Mi' } } },
    last: ended(137, 'OOMKilled'),
    what: 'runs out of memory',
    field: 'spec.containers.1.resources.limits.memory',
  },
  {
    name: 'a failed liveness check',
    ...crashing,
    last: ended(137),
    container: { livenessProbe: {} },
    events: [
      event('Unhealthy', 'Liveness probe failed: HTTP probe failed with statuscode: 500'),
      event('Killing', 'Container app failed liveness probe'),
    ],
    what: 'is restarted again and again, because it fails its liveness probe',
    field: 'spec.containers.1.livenessProbe',
  },
  {
    name: 'a crash long after a failed liveness check',
    ...crashing,
    last: { terminated: { exitCode: 1, startedAt: ago(20), finishedAt: ago(10) } },
    container: { livenessProbe: {} },
    events: [
      event('Unhealthy', 'Liveness probe failed: HTTP probe failed with statuscode: 500'),
      event('Killing', 'Container app failed liveness probe'),
    ].map((each) => ({ ...each, lastTimestamp: ago(200) })),
    what: 'keeps crashing with exit code 1',
  },
  {
    name: 'a command that the image lacks',
    container: { command: ['/app'] },
    state: waiting('RunContainerError', 'exec: "/app": stat /app: no such file or directory'),
    what: 'cannot start: its command does not exist in the image',
    field: 'spec.containers.1.command',
  },
  {
    name: 'a missing cgroup, which is not the fault of the command',
    state: waiting('RunContainerError', 'mkdir /sys/fs/cgroup/cpuset/kubepods: no such file or directory'),
    what: 'cannot start: its node has lost its cgroups',
    field: 'spec.containers.1',
  },
  {
    name: 'a device claim that is not created, although its template exists',
    pod: {
      spec: { containers: [], resourceClaims: [{ name: 'gpu', resourceClaimTemplateName: 'one-gpu' }] },
      status: { phase: 'Pending', containerStatuses: [] },
    },
    events: [objectOf('resource.k8s.io/v1/ResourceClaimTemplate', 'one-gpu')],
    what: 'waits for a claim from the ResourceClaimTemplate one-gpu',
    field: 'spec.resourceClaims',
  },
  {
    name: 'no node with enough free CPU',
    pod: pending('0/2 nodes are available: 2 Insufficient cpu. preemption: 0/2 nodes are available'),
    what: 'cannot start: no node has enough free cpu',
  },
  {
    name: 'a missing volume claim',
    pod: {
      ...pending('persistentvolumeclaim "data" not found'),
      spec: { containers: [], volumes: [{ name: 'a', persistentVolumeClaim: { claimName: 'data' } }] },
    },
    what: 'cannot start: the PersistentVolumeClaim data does not exist',
    field: 'spec.volumes.0',
  },
  {
    name: 'a missing Secret in a volume',
    pod: { spec: { containers: [], volumes: [{ name: 'a' }, { name: 'keys', secret: { secretName: 'keys' } }] } },
    state: waiting('ContainerCreating'),
    events: [event('FailedMount', 'MountVolume.SetUp failed for volume "keys" : secret "keys" not found')],
    what: 'cannot start: the Secret keys does not exist',
    field: 'spec.volumes.1',
  },
  {
    name: 'a killed container that cannot restart without its volume',
    state: ended(137),
    events: [event('FailedMount', 'MountVolume.SetUp failed for volume "d" : gone')],
    what: 'cannot start: its volume d cannot be mounted',
    field: 'spec.volumes',
  },
  {
    name: 'an image pull that began after a temporary mount failure',
    pod: { spec: { containers: [], nodeName: 'n1' } },
    state: waiting('ContainerCreating'),
    events: [
      objectOf('v1/Node', 'n1', { status: { conditions: [{ type: 'Ready', status: 'True' }] } }),
      event('FailedMount', 'timed out'),
      event('Pulling', 'Pulling image "shop/web:1"'),
    ],
    what: 'waits for its image',
  },
  {
    name: 'a failed readiness check',
    state: { running: {} },
    events: [event('Unhealthy', 'Readiness probe failed: connection refused')],
    container: { readinessProbe: {} },
    what: 'runs, but is not ready, because it fails its readiness probe',
    field: 'spec.containers.1.readinessProbe',
  },
  {
    name: 'a deleted pod that still has a finalizer',
    pod: { metadata: { deletionTimestamp: longAgo, finalizers: ['example.com/backup'] } },
    what: 'cannot be deleted: the finalizer example.com/backup keeps it',
    field: 'metadata.finalizers',
  },
  {
    name: 'a pod that has just been created',
    pod: { metadata: { creationTimestamp: ago(1) } },
    state: waiting('ContainerCreating'),
    what: 'is not ready yet',
  },
  {
    name: 'an image that runs as root despite runAsNonRoot',
    state: waiting('CreateContainerConfigError', 'container has runAsNonRoot and image will run as root'),
    what: 'cannot start: it has runAsNonRoot, but would run as root',
  },
  {
    name: 'a pull secret that is missing',
    pod: { spec: { containers: [{ name: 'app' }], imagePullSecrets: [{ name: 'login' }] } },
    state: waiting('ErrImagePull', '401'),
    what: 'cannot pull its image: the Secret login does not exist',
  },
  {
    name: 'a pull secret that is missing, but not needed',
    pod: { spec: { containers: [{ name: 'app', image: 'web:2' }], imagePullSecrets: [{ name: 'login' }] } },
    state: waiting('ErrImagePull', 'manifest unknown'),
    what: 'cannot start: its image does not exist',
  },
  {
    name: 'an init container that waits',
    pod: withInit({ running: { startedAt: longAgo } }),
    state: waiting('PodInitializing'),
    what: 'waits for its init container wait-for-db',
  },
  {
    name: 'an init container that was lost with its node',
    pod: withInit(ended(137, 'Unknown')),
    state: waiting('PodInitializing'),
    what: 'restarts after its node was stopped',
  },
  {
    name: 'a finished init container that runs again after a restart of its node',
    pod: withInit({ running: { startedAt: ago(2) } }, ended(0, 'Completed')),
    state: waiting('PodInitializing'),
    what: 'waits for its init container wait-for-db',
  },
  {
    name: 'a crash after a finished init container',
    pod: withInit(ended(0)),
    ...crashing,
    last: ended(1),
    what: 'keeps crashing with exit code 1',
  },
  {
    name: 'a crashing program that has just been restarted',
    state: { running: { startedAt: ago(2) } },
    restarts: 1,
    last: ended(1),
    what: 'keeps crashing with exit code 1',
  },
  { name: 'a power cut of the node', state: ended(137, 'Unknown'), what: 'restarts after its node was stopped' },
  {
    name: 'exit code 0 after a long run, as when the cluster restarts, is not a crash',
    state: { running: { startedAt: ago(2) } },
    restarts: 2,
    last: { terminated: { exitCode: 0, reason: 'Completed', startedAt: ago(90), finishedAt: ago(20) } },
    what: 'has not been ready for 1h, cause unknown',
  },
  {
    name: 'an eviction for disk use',
    pod: {
      status: { phase: 'Failed', reason: 'Evicted', message: 'Usage of EmptyDir volume "a" exceeds the limit "1Mi".' },
    },
    what: 'was evicted: it wrote more to disk than its limit allows',
  },
  {
    name: 'a program that needs more memory than its pod may use',
    ...crashing,
    pod: { spec: { containers: [{ name: 'app' }], resources: { limits: { memory: '32Mi' } } } },
    last: ended(137, 'OOMKilled'),
    what: 'runs out of memory',
    field: 'spec.resources.limits.memory',
  },
  {
    name: 'a container that was lost with its node, whose sandbox is already replaced',
    state: { terminated: { exitCode: 137, reason: 'Unknown', finishedAt: ago(40) } },
    events: [event('SandboxChanged', 'Pod sandbox changed, it will be killed and re-created.')],
    what: 'restarts after its node was stopped',
  },
  {
    name: 'a static pod that was stopped with its node',
    pod: { metadata: { annotations: { 'kubernetes.io/config.mirror': 'hash' } } },
    state: { terminated: { exitCode: 137, reason: 'Error', finishedAt: ago(40) } },
    events: [eventOf('hash', 'SandboxChanged', 'Pod sandbox changed, it will be killed and re-created.')],
    what: 'restarts',
  },
  {
    name: 'a pod that has preempted others',
    pod: { status: { ...pending('0/1 nodes are available: 1 Insufficient cpu.').status, nominatedNodeName: 'node-1' } },
    what: 'waits for room on node-1',
  },
  { name: 'a finished pod', pod: { status: { phase: 'Succeeded' } }, state: ended(0), what: undefined },
];

void t.test('podCause finds why a pod does not work', async (t) => {
  for (const each of cases) {
    const [problem] = await problemsIn([objectOf('v1/Pod', 'web-1', { ...podWith(each) }), ...(each.events ?? [])]);
    const cause = problem?.cause;
    t.equal(cause?.what, each.what, each.name);
    if (each.field !== undefined) t.equal(cause?.field, each.field, `${each.name}: the field`);
  }
});

void t.test('a container’s diagnosis is not affected by the events of another container', async (t) => {
  const container = { readinessProbe: {}, livenessProbe: {}, lifecycle: { postStart: {} } };
  const eventsOf = (name: string, messages: readonly (readonly [string, string])[]): AnyObject[] =>
    messages.map(([reason, message]) => {
      const involvedObject = { uid: 'Pod/web-1', fieldPath: `spec.containers{${name}}` };
      return objectOf('v1/Event', message, { involvedObject, reason, message, lastTimestamp: ago(30) });
    });
  const probeEvents = (name: string): AnyObject[] =>
    eventsOf(name, [
      ['Unhealthy', `Readiness probe failed: ${name} is busy`],
      ['Unhealthy', `Liveness probe failed: ${name} hangs`],
      ['Killing', `Container ${name} failed liveness probe`],
    ]);
  const hookEvents = eventsOf('sidecar', [
    ['Started', 'Container started'],
    ['FailedPostStartHook', 'PostStartHook failed'],
  ]);
  const stopped = { terminated: { exitCode: 143, startedAt: ago(40), finishedAt: ago(10) } };
  const states = {
    crashing: { ...crashing, last: ended(1) },
    unready: { state: { running: { startedAt: longAgo } } },
    restarted: { state: { running: { startedAt: ago(5) } }, last: stopped, restarts: 1 },
    starting: { state: waiting('ContainerCreating') },
  };
  for (const [name, state] of Object.entries(states)) {
    const pod = objectOf('v1/Pod', 'web-1', { ...podWith({ name, what: undefined, container, ...state }) });
    for (const own of [[], probeEvents('app')]) {
      const alone = await problemsIn([pod, ...own]);
      t.strictSame(await problemsIn([pod, ...own, ...probeEvents('sidecar'), ...hookEvents]), alone, name);
      if (name === 'unready' && own.length > 0) t.match(JSON.stringify(alone), /app is busy/);
    }
  }
});

void t.test('a container that was stopped with its node does not count as crashing', async (t) => {
  const problemsAfter = async (exitCode: number, endedSecondsAgo: number, ...events: AnyObject[]): Promise<string> => {
    const last = { terminated: { exitCode, reason: 'Error', startedAt: ago(100), finishedAt: ago(endedSecondsAgo) } };
    const state = { running: { startedAt: ago(5) } };
    const pod = podWith({ name: 'restarted', what: undefined, state, last, restarts: 1 });
    return JSON.stringify(await problemsIn([objectOf('v1/Pod', 'web-1', { ...pod }), ...events]));
  };
  const newSandbox = event('SandboxChanged', 'Pod sandbox changed, it will be killed and re-created.'); // 30 s ago
  t.notMatch(await problemsAfter(137, 40, newSandbox), /keeps crashing/);
  for (const exitCode of [0, 2, 137, 143]) {
    t.notMatch(await problemsAfter(exitCode, 97, newSandbox), /crashing|exits right/, 'after a run of 3 s');
    t.match(await problemsAfter(exitCode, 97), /crashing|exits right/, 'after a run of 3 s in the same sandbox');
  }
  t.match(await problemsAfter(137, 40), /keeps crashing/, 'in the same sandbox');
  t.match(await problemsAfter(137, 10, newSandbox), /keeps crashing/, 'killed after the node started');
  t.match(await problemsAfter(1, 40, newSandbox), /keeps crashing/, 'exit code 1 is a crash, even with a new sandbox');
});

const verdictsOn = async (pod: Pod, ...others: AnyObject[]): Promise<string[]> =>
  (await problemsIn([objectOf('v1/Pod', 'web-1', { ...pod }), ...others])).map(
    ({ cause }) => `${cause.level} ${cause.what}`,
  );
const healthy = (status: object = {}): Pod => ({
  spec: { containers: [{ name: 'app' }] },
  status: {
    phase: 'Running',
    conditions: [{ type: 'Ready', status: 'True' }],
    containerStatuses: [
      {
        name: 'app',
        image: '',
        imageID: '',
        ready: true,
        restartCount: 0,
        state: { running: { startedAt: ago(5) } },
        ...status,
      },
    ],
  },
});

void t.test('a pod that failed while its node was stopped is not blamed on its init container', async (t) => {
  const verdictAfter = async (exitCode: number, startSecondsAgo: number): Promise<string> => {
    const { spec, status } = withInit({ terminated: { exitCode, reason: 'Error', finishedAt: ago(60) } });
    const conditions = [{ type: 'PodReadyToStartContainers', status: 'False', lastTransitionTime: ago(30) }];
    const pod: Pod = {
      spec: { ...spec!, nodeName: 'n1', restartPolicy: 'Never' },
      status: { ...status, phase: 'Failed', conditions },
    };
    const node = objectOf('v1/Node', 'n1', { status: { conditions: [{ type: 'Ready', status: 'True' }] } });
    const involvedObject = { kind: 'Node', name: 'n1' };
    const start = objectOf('v1/Event', 'e', {
      involvedObject,
      reason: 'Starting',
      lastTimestamp: ago(startSecondsAgo),
    });
    return (await verdictsOn(pod, node, start)).join();
  };
  t.equal(await verdictAfter(137, 30), 'bad stopped with its node');
  t.match(await verdictAfter(1, 30), /exit code 1$/, 'it failed by itself');
  t.match(await verdictAfter(137, 90), /exit code 137$/, 'the node started before the failure');
  t.match(await verdictAfter(137, 10), /exit code 137$/, 'the failure was known before the node started again');
});

void t.test('a restart that the kubelet makes on purpose is never a crash, but a later exit is', async (t) => {
  const random = seededRandom(1);
  const purposes = [
    event('Killing', 'Container app definition changed, will be restarted'),
    event('Killing', 'Container app resize requires restart'),
    event('SandboxChanged', 'Pod sandbox changed, it will be killed and re-created.'),
  ]; // all 30 s ago
  for (let round = 0; round < 60; round++) {
    const purpose = purposes[round % purposes.length]!;
    const exitCode = [0, 137, 143][random.below(3)];
    const run = (from: number, to: number) => ({ terminated: { exitCode, startedAt: ago(from), finishedAt: ago(to) } });
    const stopped = run(31 + random.below(500), 30);
    const name = JSON.stringify([purpose, stopped]);
    t.strictSame(await verdictsOn(healthy({ restartCount: 1, lastState: stopped }), purpose), [], name);
    t.strictSame(await verdictsOn(healthy({ ready: false, state: stopped }), purpose), ['wait restarts'], name);
    const later = healthy({ restartCount: 2, lastState: run(20, 12 + random.below(8)) });
    t.match((await verdictsOn(later, purpose)).join(), /^bad (keeps crashing|exits right after)/, name);
  }
});

void t.test('a pod whose first container has just finished is only a warning', async (t) => {
  const state = { terminated: { exitCode: 0, reason: 'Completed', finishedAt: ago(5) } };
  const conditions = [{ type: 'Ready', status: 'False', message: 'containers with unready status: [app]' }];
  const pod = { spec: { restartPolicy: 'Never' }, status: { conditions } } as Pod;
  t.strictSame(await verdictsOn(podWith({ name: '', state, pod, what: '' })), [
    'wait waits for its other containers to end',
  ]);
});

void t.test('a failed pod is only a warning while its Job tries again', async (t) => {
  const { spec, status } = healthy({ ready: false, state: ended(137) });
  const pod = {
    metadata: ownedBy('Job', 'work'),
    spec: { ...spec!, restartPolicy: 'Never' },
    status: { ...status, phase: 'Failed' },
  };
  const job = (active: number): AnyObject => objectOf('batch/v1/Job', 'work', { spec: {}, status: { active } });
  t.strictSame(await verdictsOn(pod, job(1)), ['wait has failed with exit code 137']);
  t.strictSame(await verdictsOn(pod, job(0)), ['bad has failed with exit code 137']);
});

void t.test('a ready pod gets a warning if its resize or its liveness probe cannot work', async (t) => {
  const resizing = (type: string, reason?: string): Pod => {
    const pod = healthy();
    pod.status?.conditions?.push({ type, status: 'True', reason });
    return pod;
  };
  t.strictSame(await verdictsOn(resizing('PodResizePending', 'Deferred')), ['wait cannot be resized']);
  t.strictSame(await verdictsOn(resizing('PodResizeInProgress', 'Error')), ['wait cannot be resized']);
  t.strictSame(await verdictsOn(resizing('PodResizeInProgress')), []);
  const errored = (why: string): AnyObject =>
    event('Unhealthy', `Liveness probe errored and resulted in unknown state: ${why}`);
  t.strictSame(await verdictsOn(healthy(), errored('exec: "curl": executable file not found in $PATH')), [
    'wait has a liveness probe that cannot run',
  ]);
  t.strictSame(await verdictsOn(healthy(), errored('the container is not running')), []);
});

/** A finished pod whose sidecar and containers have exited with these codes. */
function finished(sidecarCode: number, ...codes: number[]): AnyObject {
  const statusOf = (name: string, code: number) => ({
    name,
    restartCount: 0,
    state: ended(code, code === 0 ? 'Completed' : 'Error'),
  });
  return objectOf('v1/Pod', 'work', {
    spec: {
      restartPolicy: 'Never',
      initContainers: [{ name: 'proxy', restartPolicy: 'Always' }],
      containers: codes.map((_, i) => ({ name: `app-${i}` })),
    },
    status: {
      phase: codes.some(Boolean) ? 'Failed' : 'Succeeded',
      conditions: [{ type: 'Initialized', status: 'True' }],
      initContainerStatuses: [statusOf('proxy', sidecarCode)],
      containerStatuses: codes.map((code, i) => statusOf(`app-${i}`, code)),
    },
  });
}

void t.test('a finished pod has the state that kubectl shows', async (t) => {
  t.strictSame(briefOf(finished(143, 0)), { text: 'Completed', level: 'good' });
  t.strictSame(briefOf(finished(0, 0, 1)), { text: 'Error', level: 'bad' });
});

void t.test('a sidecar that was stopped with its pod is not blamed for the failure', async (t) => {
  for (const sidecarCode of [0, 1, 137, 143]) {
    const [problem] = await problemsIn([finished(sidecarCode, 3)]);
    t.hasStrict(problem?.cause, { what: 'has failed with exit code 3', log: { container: 'app-0' } });
  }
});

void t.test('fieldInTemplate skips the volumes that a StatefulSet adds for its claims', async (t) => {
  const set = { spec: { template: {}, volumeClaimTemplates: [{}] } };
  t.equal(fieldInTemplate(set, 'spec.volumes.0'), 'spec.volumeClaimTemplates');
  t.equal(fieldInTemplate(set, 'spec.volumes.1.secret'), 'spec.template.spec.volumes.0.secret');
  t.equal(fieldInTemplate({ spec: { template: {} } }, 'spec.volumes.1'), 'spec.template.spec.volumes.1');
});

void t.test(
  'a terminating claim names the pod that mounts it, even if that is not the workload’s first pod',
  async (t) => {
    const pods = [0, 1].map((i) =>
      objectOf('v1/Pod', `db-${i}`, {
        ...healthy(),
        metadata: ownedBy('Database', 'db'),
        spec: {
          ...healthy().spec,
          nodeName: 'n1',
          volumes: [{ name: 'data', persistentVolumeClaim: { claimName: `data-${i}` } }],
        },
      }),
    );
    const metadata = { deletionTimestamp: longAgo, finalizers: ['kubernetes.io/pvc-protection'] };
    const [problem] = await problemsIn([...pods, objectOf('v1/PersistentVolumeClaim', 'data-1', { metadata })]);
    t.equal(problem?.cause.why, 'It is kept while pods mount it: db-1.');
  },
);

void t.test('fieldInTemplate finds no template in a custom resource whose spec is null', async (t) => {
  t.equal(fieldInTemplate({ spec: null as never }, 'spec.containers.0.image'), undefined);
});

void t.test('selectionCause names the matchFields of a node affinity', async (t) => {
  const nodeSelectorTerms = [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: ['n2'] }] }];
  const affinity = { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } };
  const cause = selectionCause({ spec: { containers: [], affinity } }, [{ metadata: { name: 'n1' } }]);
  t.equal(cause?.why, 'It requires metadata.name In n2.');
});

void t.test('a finalizer is not blamed while a deleted pod waits for a node that is down', async (t) => {
  const node = objectOf('v1/Node', 'n1', { status: { conditions: [{ type: 'Ready', status: 'Unknown' }] } });
  const subjectsWith = async (deletionGracePeriodSeconds: number): Promise<string[]> => {
    const finalizers = ['batch.kubernetes.io/job-tracking'];
    const metadata = { deletionTimestamp: longAgo, deletionGracePeriodSeconds, finalizers };
    const problems = await problemsIn([node, objectOf('v1/Pod', 'web-1', { metadata, spec: { nodeName: 'n1' } })]);
    return problems.map(({ subject }) => subject.name).toSorted();
  };
  t.strictSame(await subjectsWith(30), ['n1']);
  t.strictSame(await subjectsWith(0), ['n1', 'web-1'], 'after a forced deletion, only the finalizer keeps the pod');
});

void t.test('a pod that is simulated for lack of its image is reported after its event has expired', async (t) => {
  const pod = healthy({ containerID: 'kuorum-embedded://1' });
  t.strictSame(await verdictsOn(pod), [], 'simulated on purpose');
  pod.status?.conditions?.push({ type: 'kuorum.dev/Simulated', status: 'True', reason: 'ImagesMissing' });
  t.match(await verdictsOn(pod), [/^wait is only simulated/]);
});

void t.test('a container is not broken within the time that its startup probe allows', async (t) => {
  const startupProbe = { httpGet: { port: 80 }, periodSeconds: 10, failureThreshold: 60 };
  const after = async (seconds: number, ...events: AnyObject[]): Promise<string> => {
    const { status } = healthy({ ready: false, state: { running: { startedAt: ago(seconds) } } });
    const pod = objectOf('v1/Pod', 'web-1', { spec: { containers: [{ name: 'app', startupProbe }] }, status });
    const [problem] = await problemsIn([pod, event('Unhealthy', 'Startup probe failed: refused'), ...events]);
    return `${problem?.cause.level} ${problem?.cause.what}. ${problem?.cause.advice}`;
  };
  t.match(await after(590), /^wait is still starting.*wait: the probe allows 10m\.$/);
  t.match(await after(610), /^bad does not finish starting.*raise failureThreshold/);
  t.match(await after(70, event('Killing', 'Container app failed startup probe')), /^bad does not finish starting/);
});
