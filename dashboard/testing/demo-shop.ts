/**
 * A demo shop with several workloads, some of them broken. It needs only an API server, because it writes each object's
 * status itself.
 */
import type { KubeObject } from '../../client/types.ts';
import type { RestClient } from '../../client/rest-client.ts';

type Fields = Readonly<Record<string, unknown>>;

const agoText = (seconds: number): string => `${new Date(Date.now() - seconds * 1000).toISOString().slice(0, 19)}Z`;

/** Creates an object, and sets its status if there is one. */
async function create(admin: RestClient, path: string, object: Fields & { status?: Fields }): Promise<KubeObject> {
  const made = await admin.request('POST', path, { body: object });
  if (made.status !== 201) throw new Error(`${path}: ${made.text}`);
  if (object.status === undefined) return made.json;
  const name = made.json.metadata?.name ?? '';
  const set = await admin.request('PATCH', `${path}/${name}/status`, {
    body: { status: object.status },
    contentType: 'application/merge-patch+json',
  });
  if (set.status !== 200) throw new Error(`${path}/${name}/status: ${set.text}`);
  return set.json;
}

export interface PodState {
  /** the state of its container */
  readonly container?: Fields;
  readonly isReady?: boolean;
  readonly restarts?: number;
  /** the scheduler's message, if the pod fits on no node */
  readonly unschedulable?: string;
}

export const running: PodState = { container: { running: { startedAt: agoText(5000) } }, isReady: true };
export const waitingFor = (reason: string, message = ''): PodState => ({ container: { waiting: { reason, message } } });
export const unschedulable = (message: string): PodState => ({ unschedulable: message });

function podStatus(name: string, image: string, state: PodState, node: string): Fields {
  const { container, isReady = false, restarts = 0, unschedulable: refusal } = state;
  const condition = (type: string, isTrue: boolean, more: Fields = {}): Fields => ({
    type,
    status: isTrue ? 'True' : 'False',
    lastTransitionTime: agoText(400),
    ...more,
  });
  if (refusal !== undefined) {
    const more = { reason: 'Unschedulable', message: refusal };
    return { phase: 'Pending', conditions: [condition('PodScheduled', false, more)] };
  }
  const isRunning = container?.['running'] !== undefined || restarts > 0;
  return {
    phase: isRunning ? 'Running' : 'Pending',
    startTime: agoText(5000),
    hostIP: '172.18.0.2',
    podIP: `10.42.${node.slice(-1)}.${10 + Math.floor(Math.random() * 200)}`,
    conditions: [
      condition('PodScheduled', true),
      condition('Initialized', true),
      condition('ContainersReady', isReady),
      condition('Ready', isReady, isReady ? {} : { reason: 'ContainersNotReady' }),
    ],
    containerStatuses: [
      {
        name,
        image,
        imageID: '',
        ready: isReady,
        started: isReady,
        restartCount: restarts,
        state: container,
        ...(restarts > 0 && {
          lastState: {
            terminated: {
              exitCode: 1,
              reason: 'Error',
              startedAt: agoText(90),
              finishedAt: agoText(60),
              containerID: 'c://1',
            },
          },
        }),
      },
    ],
  };
}

export interface Workload {
  readonly namespace: string;
  readonly name: string;
  readonly image: string;
  readonly pods: readonly PodState[];
  /** fields of its container */
  readonly container?: Fields;
}

const owner = (kind: string, { metadata }: KubeObject): Fields => ({
  ownerReferences: [
    {
      apiVersion: 'apps/v1',
      kind,
      name: metadata?.name,
      uid: metadata?.uid,
      controller: true,
      blockOwnerDeletion: true,
    },
  ],
});

const suffix = (n: number): string => (0x9e3779b1 * (n + 7)).toString(36).replace('.', '').slice(-5);

/** Creates a Deployment with its ReplicaSet and pods, as the controllers would. */
export async function createWorkload(admin: RestClient, workload: Workload): Promise<void> {
  const { namespace, name, image, pods, container = {} } = workload;
  const labels = { app: name };
  const template = {
    metadata: { labels },
    spec: { containers: [{ name, image, resources: { requests: { cpu: '100m', memory: '64Mi' } }, ...container }] },
  };
  const apps = `/apis/apps/v1/namespaces/${namespace}`;
  const readyReplicas = pods.filter(({ isReady }) => isReady).length;
  const counts = { replicas: pods.length, readyReplicas, availableReplicas: readyReplicas, observedGeneration: 1 };
  const spec = { replicas: pods.length, selector: { matchLabels: labels }, template };
  const isAvailable = readyReplicas === pods.length;
  const deployment = await create(admin, `${apps}/deployments`, {
    metadata: { name, labels, annotations: { 'deployment.kubernetes.io/revision': '1' } },
    spec,
    status: {
      ...counts,
      updatedReplicas: pods.length,
      conditions: [
        {
          type: 'Available',
          status: isAvailable ? 'True' : 'False',
          reason: isAvailable ? 'MinimumReplicasAvailable' : 'MinimumReplicasUnavailable',
          message: isAvailable
            ? 'Deployment has minimum availability.'
            : 'Deployment does not have minimum availability.',
          lastTransitionTime: agoText(400),
          lastUpdateTime: agoText(400),
        },
      ],
    },
  });
  const hash = suffix(name.length * 31 + image.length);
  const set = await create(admin, `${apps}/replicasets`, {
    metadata: { name: `${name}-${hash}`, labels, ...owner('Deployment', deployment) },
    spec,
    status: { ...counts, fullyLabeledReplicas: pods.length },
  });
  for (const [i, state] of pods.entries()) {
    const node = `node-${(i % 3) + 1}`;
    const isPlaced = state.unschedulable === undefined;
    await create(admin, `/api/v1/namespaces/${namespace}/pods`, {
      metadata: {
        name: `${name}-${hash}-${suffix(i + hash.length * name.length)}`,
        labels,
        ...owner('ReplicaSet', set),
      },
      spec: { ...template.spec, ...(isPlaced && { nodeName: node }) },
      status: podStatus(name, image, state, node),
    });
  }
}

async function createNodes(admin: RestClient): Promise<void> {
  for (const i of [1, 2, 3]) {
    const room = { cpu: '4', memory: '8Gi', pods: '110', 'ephemeral-storage': '40Gi' };
    await create(admin, '/api/v1/nodes', {
      metadata: { name: `node-${i}`, labels: { 'kubernetes.io/hostname': `node-${i}`, 'kubernetes.io/os': 'linux' } },
      status: {
        capacity: room,
        allocatable: room,
        conditions: [
          {
            type: 'Ready',
            status: 'True',
            reason: 'KubeletReady',
            message: 'kubelet is posting ready status',
            lastHeartbeatTime: agoText(5),
            lastTransitionTime: agoText(9000),
          },
        ],
        nodeInfo: { kubeletVersion: 'v1.37.2', containerRuntimeVersion: 'crun://1.21', osImage: 'Debian GNU/Linux 12' },
      },
    });
    // replace the not-ready taint that the API server adds to new nodes, because no controller runs to remove it
    const taints = i === 3 ? [{ key: 'disk', value: 'ssd', effect: 'NoSchedule' }] : [];
    await admin.request('PATCH', `/api/v1/nodes/node-${i}`, {
      body: { spec: { taints } },
      contentType: 'application/merge-patch+json',
    });
  }
}

export async function createNamespace(admin: RestClient, name: string): Promise<void> {
  await create(admin, '/api/v1/namespaces', { metadata: { name } });
  await create(admin, `/api/v1/namespaces/${name}/serviceaccounts`, { metadata: { name: 'default' } });
}

/** Adds a Warning event about each pod of the workload `app`. */
export async function addEvent(
  admin: RestClient,
  {
    namespace,
    app,
    reason,
    message,
    count = 1,
  }: Record<'namespace' | 'app' | 'reason' | 'message', string> & { count?: number },
): Promise<void> {
  const { json } = await admin.request('GET', `/api/v1/namespaces/${namespace}/pods?labelSelector=app%3D${app}`);
  for (const { metadata } of (json as { items?: KubeObject[] }).items ?? []) {
    await create(admin, `/api/v1/namespaces/${namespace}/events`, {
      metadata: { name: `${metadata?.name ?? ''}.${reason.toLowerCase()}` },
      involvedObject: { kind: 'Pod', apiVersion: 'v1', namespace, name: metadata?.name, uid: metadata?.uid },
      type: 'Warning',
      reason,
      message,
      count,
      firstTimestamp: agoText(400),
      lastTimestamp: agoText(20),
      source: { component: 'kubelet' },
    });
  }
}

/** Creates the shop's nodes, namespaces and workloads in an empty cluster. */
export async function createShop(admin: RestClient): Promise<void> {
  await createNodes(admin);
  for (const name of ['shop', 'billing']) await createNamespace(admin, name);
  const healthy: readonly [string, string, number][] = [
    ['catalog', 'registry.example/catalog:4.2.0', 4],
    ['cart', 'registry.example/cart:1.18.3', 3],
    ['search', 'registry.example/search:2.0.1', 2],
    ['storefront', 'registry.example/storefront:7.31.0', 5],
  ];
  for (const [name, image, count] of healthy) {
    await createWorkload(admin, { namespace: 'shop', name, image, pods: Array.from({ length: count }, () => running) });
  }
  await createWorkload(admin, {
    namespace: 'shop',
    name: 'checkout',
    image: 'registry.example/checkout:9.9.9',
    pods: [
      running,
      waitingFor('ImagePullBackOff', 'Back-off pulling image "registry.example/checkout:9.9.9"'),
      waitingFor('ImagePullBackOff', 'Back-off pulling image "registry.example/checkout:9.9.9"'),
    ],
  });
  const message = 'Failed to pull image "registry.example/checkout:9.9.9": manifest unknown: not found';
  await addEvent(admin, { namespace: 'shop', app: 'checkout', reason: 'Failed', message, count: 7 });
  await createWorkload(admin, {
    namespace: 'shop',
    name: 'mailer',
    image: 'registry.example/mailer:3.0.0',
    pods: [{ ...waitingFor('CrashLoopBackOff', 'back-off 2m40s restarting failed container=mailer'), restarts: 6 }],
  });
  await createWorkload(admin, {
    namespace: 'billing',
    name: 'invoices',
    image: 'registry.example/invoices:1.2.0',
    container: { envFrom: [{ configMapRef: { name: 'invoice-settings' } }] },
    pods: [waitingFor('CreateContainerConfigError', 'configmap "invoice-settings" not found')],
  });
  await createWorkload(admin, {
    namespace: 'billing',
    name: 'reports',
    image: 'registry.example/reports:0.9.0',
    container: { resources: { requests: { cpu: '12', memory: '2Gi' } } },
    pods: [
      unschedulable(
        '0/3 nodes are available: 1 node(s) had untolerated taint(s), 2 Insufficient cpu. preemption: 0/3 nodes are available: 1 Preemption is not helpful for scheduling, 2 No preemption victims found for incoming pod.',
      ),
    ],
  });
}
