/**
 * Set-ups that work as their owners intend.
 * None may be reported as a problem, because `kuorum why` would then exit with 1.
 */
import t from 'tap';
import { seededRandom } from '../base/random.ts';
import { isGuess } from './model/causes/cause.ts';
import type { AnyObject } from './model/object.ts';
import { isFault } from './model/problems.ts';
import { ago, eventOf, objectOf, ownedBy, problemsIn } from './testing/problems-in.ts';

const conditions = (type: string, status: string, more = {}) => ({
  conditions: [{ type, status, lastTransitionTime: ago(3000), ...more }],
});
const labels = { app: 'web' };
const selector = { matchLabels: labels };
const running = { name: 'main', ready: true, restartCount: 0, state: { running: { startedAt: ago(3000) } } };
const ended = (exitCode: number) => ({ terminated: { exitCode, startedAt: ago(3500), finishedAt: ago(3000) } });
const node = objectOf('v1/Node', 'node-1', {
  metadata: { labels: { 'kubernetes.io/os': 'linux' } },
  status: conditions('Ready', 'True'),
});

interface Parts {
  readonly kind?: 'Deployment' | 'StatefulSet' | 'DaemonSet';
  readonly spec?: object;
  readonly status?: object;
  readonly podSpec?: object;
  readonly container?: object;
  readonly podLabels?: object;
  readonly podStatus?: object;
  readonly replicas?: number;
}

const podSpecOf = ({ podSpec, container }: Parts) => ({
  containers: [{ name: 'main', ports: [{ name: 'http', containerPort: 8080, protocol: 'TCP' }], ...container }],
  ...podSpec,
});

const pod = (name: string, owner: object, parts: Parts = {}): AnyObject =>
  objectOf('v1/Pod', name, {
    metadata: { labels: { ...labels, ...parts.podLabels }, ...owner },
    spec: { nodeName: 'node-1', ...podSpecOf(parts) },
    status: { phase: 'Running', containerStatuses: [running], ...conditions('Ready', 'True'), ...parts.podStatus },
  });

/** Returns a workload with the ReplicaSet and pods that its controllers would create. */
function workload(parts: Parts = {}): AnyObject[] {
  const { kind = 'Deployment', replicas = 1 } = parts;
  const isDaemon = kind === 'DaemonSet';
  const template = { metadata: { labels }, spec: podSpecOf(parts) };
  const counts = isDaemon
    ? { desiredNumberScheduled: replicas, numberReady: replicas }
    : { readyReplicas: replicas, availableReplicas: replicas, updatedReplicas: replicas };
  const spec = { selector, template, ...(!isDaemon && { replicas }), ...parts.spec };
  const top = objectOf(`apps/v1/${kind}`, 'web', { spec, status: { ...counts, ...parts.status } });
  const set = objectOf('apps/v1/ReplicaSet', 'web', { metadata: ownedBy(kind, 'web'), spec, status: counts });
  const owner = ownedBy(kind === 'Deployment' ? 'ReplicaSet' : kind, 'web');
  const pods = Array.from({ length: replicas }, (_, i) => pod(`web-${i}`, owner, parts));
  return [top, ...(kind === 'Deployment' ? [set] : []), ...pods];
}

const service = (spec = {}, metadata = {}) =>
  objectOf('v1/Service', 'web', {
    metadata,
    spec: { selector: labels, ports: [{ port: 80, targetPort: 'http', protocol: 'TCP' }], ...spec },
  });
const served = [...workload(), service()];
const policy = (type: string, spec = {}) =>
  objectOf('networking.k8s.io/v1/NetworkPolicy', 'fence', { spec: { podSelector: {}, policyTypes: [type], ...spec } });
const defaultBackend = { service: { name: 'web', port: { number: 80 } } };
const ingress = (spec = {}) => objectOf('networking.k8s.io/v1/Ingress', 'web', { spec: { defaultBackend, ...spec } });
const budget = (status: object) =>
  objectOf('policy/v1/PodDisruptionBudget', 'web', { spec: { selector, minAvailable: 1 }, status });
const autoscaler = (status: object) =>
  objectOf('autoscaling/v2/HorizontalPodAutoscaler', 'web', {
    spec: { scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' }, maxReplicas: 1 },
    status,
  });
const job = (status: object, spec = {}) => objectOf('batch/v1/Job', 'work', { spec, status });
const jobPod = (podStatus: object, podSpec = {}) =>
  pod('work-1', ownedBy('Job', 'work'), { podSpec: { restartPolicy: 'Never', ...podSpec }, podStatus });
const cronJob = (spec = {}) => objectOf('batch/v1/CronJob', 'backup', { spec: { schedule: '* * * * *', ...spec } });
const binding = (role: string, account: string) =>
  objectOf('rbac.authorization.k8s.io/v1/RoleBinding', 'read', {
    roleRef: { kind: 'ClusterRole', name: role },
    subjects: [{ kind: 'ServiceAccount', name: account }],
  });
const custom = (status: object) => objectOf('example.com/v1/Database', 'main', { status });
const windows = {
  kind: 'DaemonSet',
  replicas: 0,
  podSpec: { nodeSelector: { 'kubernetes.io/os': 'windows' } },
} as const;

const setUps: Readonly<Record<string, readonly AnyObject[]>> = {
  'a Deployment behind a Service and an Ingress': [...served, ingress()],
  'zero replicas behind a Service and an Ingress': [...workload({ replicas: 0 }), service(), ingress()],
  'a StatefulSet with zero replicas': [
    ...workload({ kind: 'StatefulSet', replicas: 0 }),
    service({ clusterIP: 'None' }),
  ],
  'a paused rollout whose old pods serve': workload({ spec: { paused: true }, status: { updatedReplicas: 0 } }),
  'a StatefulSet without its Service': workload({ kind: 'StatefulSet', spec: { serviceName: 'none' } }),
  'a canary rollout that uses a partition': workload({
    kind: 'StatefulSet',
    replicas: 3,
    spec: { updateStrategy: { rollingUpdate: { partition: 2 } } },
    status: { updatedReplicas: 1, updateRevision: 'new' },
  }),
  'a DaemonSet for Windows, with its Service': [...workload(windows), service()],
  'a port that the pods serve, but do not declare': [
    ...workload(),
    service({ ports: [{ port: 9090, protocol: 'TCP' }] }),
  ],
  'a Service with a second, named target port that its pods do not declare': [
    ...workload(),
    service({ ports: ['http', 'metrics'].map((targetPort, port) => ({ port, targetPort, protocol: 'TCP' })) }),
  ],
  'a Service that selects standby pods, while the database has only its primary': [
    ...workload({ kind: 'StatefulSet', podLabels: { role: 'primary' } }),
    service({ selector: { ...labels, role: 'replica' } }),
  ],
  "an operator's Service that waits for its pods": [custom({}), service({}, ownedBy('Database', 'main'))],
  'a metrics Service for a hosted control plane': [service({ clusterIP: 'None' }, { namespace: 'kube-system' })],
  'a headless Service with neither a selector nor endpoints': [service({ selector: undefined, clusterIP: 'None' })],
  'a Service for the pods of a Job that has ended': [
    service(),
    job(conditions('Complete', 'True'), { template: { metadata: { labels } } }),
  ],
  'an ExternalName outside the cluster': [service({ externalName: 'db.example.com' })],
  'an ExternalName with svc in another domain': [service({ externalName: 'db.prod.svc.corp.example.com' })],
  'an ExternalName of another cluster': [service({ externalName: 'db.data.svc.clusterset.local' })],
  'a container argument that names a Service that does not exist': workload({
    container: { args: ['--traces=jaeger.tracing.svc:4317'] },
  }),
  'pods that deny all ingress': [...served, policy('Ingress')],
  'pods that deny all egress': [...served, policy('Egress')],
  'a policy for clients that run only at night': [
    ...served,
    policy('Ingress', { ingress: [{ from: [{ podSelector: { matchLabels: { app: 'backup' } } }] }] }),
  ],
  "an Ingress with the controller's default certificate": [...served, ingress({ tls: [{ secretName: 'none' }] })],
  'an Ingress whose controller needs no class': [...served, ingress({ ingressClassName: 'nginx' })],
  'a route with a weight of 0 for a backend that does not exist yet': [
    ...served,
    objectOf('gateway.networking.k8s.io/v1/HTTPRoute', 'web', {
      spec: {
        rules: [
          {
            backendRefs: [
              { name: 'web', port: 80 },
              { name: 'next', port: 80, weight: 0 },
            ],
          },
        ],
      },
    }),
  ],
  'a disruption budget that protects a single pod': [
    ...workload(),
    budget({ observedGeneration: 1, disruptionsAllowed: 0, currentHealthy: 1, desiredHealthy: 1, expectedPods: 1 }),
  ],
  'a disruption budget that selects no pods': [budget({})],
  'an autoscaler at its maximum': [
    ...workload(),
    autoscaler(conditions('ScalingLimited', 'True', { reason: 'TooManyReplicas' })),
  ],
  'an autoscaler whose target is scaled to zero': [
    ...workload({ replicas: 0 }),
    autoscaler(conditions('ScalingActive', 'False', { reason: 'ScalingDisabled' })),
  ],
  'a Job that succeeded at the second try': [
    job(conditions('Complete', 'True')),
    jobPod({ phase: 'Failed', containerStatuses: [{ name: 'main', restartCount: 0, state: ended(1) }] }),
  ],
  'a Job whose containers end one after the other': [
    job({ active: 1 }),
    jobPod(
      {
        containerStatuses: [running, { name: 'quick', restartCount: 0, state: ended(0) }],
        ...conditions('Ready', 'False'),
      },
      { containers: [{ name: 'main' }, { name: 'quick' }] },
    ),
  ],
  'a suspended Job': [job({}, { suspend: true })],
  'a Job that is paused by parallelism 0': [job({}, { parallelism: 0 })],
  'a suspended CronJob': [cronJob({ suspend: true })],
  'a CronJob that forbids overlapping runs': [cronJob(), eventOf('CronJob/backup', 'JobAlreadyActive', '', 'Normal')],
  'a failed pod left over from a node shutdown': [
    ...workload(),
    pod('old', ownedBy('ReplicaSet', 'web'), { podStatus: { phase: 'Failed', reason: 'Terminated' } }),
  ],
  'a pod that was just refused, of a ReplicaSet that is now scaled to zero': [
    ...workload({ replicas: 0 }),
    pod('old', ownedBy('ReplicaSet', 'web'), {
      podStatus: {
        phase: 'Failed',
        reason: 'OutOfcpu',
        ...conditions('Ready', 'False', { lastTransitionTime: ago(5) }),
      },
    }),
  ],
  'a pod that crashed once, long ago': workload({
    podStatus: { containerStatuses: [{ ...running, restartCount: 1, lastState: ended(1) }] },
  }),
  'a probe that failed during the start': [
    ...workload({ container: { readinessProbe: { httpGet: { port: 8080 } } } }),
    eventOf('Pod/web-0', 'Unhealthy', 'Readiness probe failed: connection refused'),
  ],
  'a pod in a 1 h grace period': [pod('old', { deletionTimestamp: ago(-3000), deletionGracePeriodSeconds: 3600 })],
  'a small emptyDir for a socket': workload({
    podSpec: { volumes: [{ name: 'run', emptyDir: { sizeLimit: '64Ki' } }] },
  }),
  'an optional Secret': workload({ container: { envFrom: [{ secretRef: { name: 'extra', optional: true } }] } }),
  'a missing pull Secret, with a public image': workload({ podSpec: { imagePullSecrets: [{ name: 'none' }] } }),
  'a binding for a service account that does not exist yet': [
    objectOf('rbac.authorization.k8s.io/v1/ClusterRole', 'view'),
    binding('view', 'prometheus'),
  ],
  'a binding to a role that only other distributions have': [binding('psp:restricted', 'default')],
  'a claim that waits for its first pod': [
    objectOf('storage.k8s.io/v1/StorageClass', 'local', { volumeBindingMode: 'WaitForFirstConsumer' }),
    objectOf('v1/PersistentVolumeClaim', 'data', { spec: { storageClassName: 'local' }, status: { phase: 'Pending' } }),
  ],
  'a retained volume': [objectOf('v1/PersistentVolume', 'old', { status: { phase: 'Released' } })],
  'a cordoned node': [
    objectOf('v1/Node', 'node-2', { spec: { unschedulable: true }, status: conditions('Ready', 'True') }),
  ],
  'a custom resource that is not degraded': [custom(conditions('Degraded', 'False'))],
  'a hibernated database': [custom(conditions('Ready', 'False', { reason: 'Hibernated' }))],
};

const reportedIn = async (objects: readonly AnyObject[]): Promise<string[]> =>
  (await problemsIn([node, ...objects])).filter(isFault).map(({ subject, cause }) => `${subject.name} ${cause.what}`);

void t.test('no healthy set-up has a problem', async (t) => {
  for (const [name, objects] of Object.entries(setUps)) t.strictSame(await reportedIn(objects), [], name);
});

void t.test('each finding in a healthy set-up describes an intended state or is marked as a guess', async (t) => {
  const notes = (await Promise.all(Object.values(setUps).map((objects) => problemsIn([node, ...objects])))).flat();
  const intended = /scaled to 0|suspended|paused|cordoned|older template|selects no node|maximum|parallelism|had a pod/;
  t.strictSame(
    notes.filter(({ cause }) => !isGuess(cause.advice) && !intended.test(cause.what)).map(({ cause }) => cause.what),
    [],
  );
});

void t.test('combined healthy set-ups have no problem, and do not hide a crashing pod', async (t) => {
  const all = Object.values(setUps);
  const state = { waiting: { reason: 'CrashLoopBackOff' } };
  const crash = pod(
    'crash',
    { labels: {} },
    {
      podStatus: { containerStatuses: [{ name: 'main', restartCount: 5, state, lastState: ended(1) }] },
    },
  );
  for (let seed = 1; seed <= 20; seed++) {
    const random = seededRandom(seed);
    const mixed = [0, 1, 2, 3].flatMap((i) => {
      const text = JSON.stringify(all[random.below(all.length)]);
      return JSON.parse(text.replaceAll('"shop"', `"shop-${i}"`).replaceAll('"uid":"', `"uid":"${i}`)) as AnyObject[];
    });
    t.strictSame(await reportedIn([...mixed, crash]), ['crash keeps crashing with exit code 1'], `seed ${seed}`);
  }
});
