import t from 'tap';
import { ago, eventOf, objectOf, ownedBy, problemsIn } from '../../testing/problems-in.ts';
import type { AnyObject } from '../object.ts';

const condition = (type: string, status: string, more = {}) => ({ conditions: [{ type, status, ...more }] });
const labels = { app: 'web' };
const main = { name: 'main', ports: [{ containerPort: 8080, protocol: 'TCP' }] };
const ready = {
  phase: 'Running',
  containerStatuses: [{ name: 'main', ready: true, restartCount: 0, state: { running: {} } }],
};
const pod = (name = 'web', container = {}, metadata = {}) =>
  objectOf('v1/Pod', name, {
    metadata: { labels, ...metadata },
    spec: { containers: [{ ...main, ...container }] },
    status: ready,
  });
const service = (port = {}, spec = {}) =>
  objectOf('v1/Service', 'web', {
    spec: { selector: labels, ports: [{ port: 80, targetPort: 8080, protocol: 'TCP', ...port }], ...spec },
  });
const policy = (spec: object) =>
  objectOf('networking.k8s.io/v1/NetworkPolicy', 'fence', { spec: { podSelector: {}, ...spec } });
const ingress = (spec: object) => objectOf('networking.k8s.io/v1/Ingress', 'web', { spec });
const node = (spec = {}, status = 'True') =>
  objectOf('v1/Node', 'node-1', { spec, status: condition('Ready', status) });
const pending = (message: string) =>
  objectOf('v1/Pod', 'web', {
    spec: { containers: [main] },
    status: { phase: 'Pending', ...condition('PodScheduled', 'False', { message }) },
  });
const claim = (metadata = {}) =>
  objectOf('v1/PersistentVolumeClaim', 'data', {
    metadata,
    spec: { storageClassName: 'slow' },
    status: { phase: 'Pending' },
  });
const storageClass = (volumeBindingMode: string) =>
  objectOf('storage.k8s.io/v1/StorageClass', 'slow', { provisioner: 'disks.example.com', volumeBindingMode });
const deployment = (spec: object, podSpec = {}) =>
  objectOf('apps/v1/Deployment', 'web', {
    spec: { template: { metadata: { labels }, spec: { containers: [main], ...podSpec } }, ...spec },
    status: { readyReplicas: 1, updatedReplicas: 1 },
  });
const cronJob = (spec: object, status = {}) =>
  objectOf('batch/v1/CronJob', 'backup', { spec: { schedule: '0 3 * * *', ...spec }, status });
const failedJob = objectOf('batch/v1/Job', 'backup-1', {
  metadata: ownedBy('CronJob', 'backup'),
  status: condition('Failed', 'True'),
});

/** Each case lists its objects, then the expected problems as `level name text`. Level `good` marks a mere note. */
const cases: Readonly<Record<string, readonly [readonly AnyObject[], ...string[]]>> = {
  'a Service with a ready pod': [[service(), pod()]],
  'a target port that appears only in the container arguments': [
    [service({ targetPort: 9090 }), pod('web', { args: ['--listen=:9090'] })],
  ],
  'any target port, if the pod declares no ports': [[service({ targetPort: 9090 }), pod('web', { ports: [] })]],
  'a Service with a different protocol than its pod': [
    [service({ protocol: 'UDP' }), pod()],
    'good web sends to port 8080/UDP, which its pods do not declare',
  ],
  'a selector that also matches pods of another app': [
    [service(), pod(), pod('db', { ports: [{ containerPort: 5432 }] })],
    'good web also selects the pods of db, which lack its port',
  ],
  'a Service of a Deployment without replicas': [
    [service(), deployment({ replicas: 0 })],
    'good web is scaled to 0',
    'good web has no endpoints: the Deployment web is scaled to 0',
  ],
  'a webhook whose server is scaled to 0': [
    [
      service(),
      deployment({ replicas: 0 }),
      objectOf('admissionregistration.k8s.io/v1/ValidatingWebhookConfiguration', 'check', {
        webhooks: [{ clientConfig: { service: { namespace: 'shop', name: 'web' } } }],
      }),
    ],
    'bad check fails the requests that it should check: the Service web has no endpoints: the Deployment web is scaled to 0',
    'good web is scaled to 0',
    'good web has no endpoints: the Deployment web is scaled to 0',
  ],
  'the same behind a LoadBalancer Service without an address': [
    [
      service({}, { type: 'LoadBalancer' }),
      deployment({ replicas: 0 }),
      objectOf('admissionregistration.k8s.io/v1/ValidatingWebhookConfiguration', 'check', {
        webhooks: [{ clientConfig: { service: { namespace: 'shop', name: 'web' } } }],
      }),
    ],
    'bad check fails the requests that it should check: the Service web has no endpoints: the Deployment web is scaled to 0',
    'wait web has no external address',
    'good web is scaled to 0',
  ],
  'a selector with a wrong second label': [
    [service({}, { selector: { ...labels, tier: 'front' } }), pod()],
    'bad web has no endpoints: its selector matches no pod',
  ],
  'a Service whose only pod has finished': [
    [service(), { ...pod(), status: { phase: 'Succeeded' } }],
    'bad web has no endpoints: its pods have ended or are being deleted',
  ],
  'a ServiceAccount that was created after pod creation had failed': [
    [
      deployment({ replicas: 2 }),
      eventOf('Deployment/web', 'FailedCreate', 'serviceaccount "api" not found'),
      objectOf('v1/ServiceAccount', 'api'),
    ],
    'wait web waits for the next try: the ServiceAccount api was missing, but exists now',
  ],
  'a Service without a selector': [
    [service({}, { selector: undefined })],
    'good web has no endpoints: it has no selector',
  ],
  'an ExternalName that points to a missing Service': [
    [service({}, { externalName: 'db.data.svc.cluster.local' })],
    'bad web does not resolve: the Service db does not exist',
  ],
  'a LoadBalancer without an address': [
    [service({}, { type: 'LoadBalancer' }), pod()],
    'wait web has no external address',
  ],
  'a LoadBalancer whose provider fails, and whose selector matches no pod': [
    [
      service({}, { type: 'LoadBalancer', selector: { app: 'other' } }),
      pod(),
      eventOf('Service/web', 'SyncLoadBalancerFailed', 'quota exceeded'),
    ],
    'bad web has no external address, and has no endpoints: its selector matches no pod',
  ],
  "a policy that allows the pods' port": [
    [service(), pod(), policy({ policyTypes: ['Ingress'], ingress: [{ ports: [{ port: 8080 }] }] })],
  ],
  "a policy that allows the Service's port instead of the pods' port": [
    [service(), pod(), policy({ policyTypes: ['Ingress'], ingress: [{ ports: [{ port: 80 }] }] })],
    'good web is blocked by the NetworkPolicy fence',
  ],
  'a policy that allows only nonexistent clients': [
    [
      service(),
      pod(),
      policy({ policyTypes: ['Ingress'], ingress: [{ from: [{ podSelector: { matchLabels: { app: 'x' } } }] }] }),
    ],
    'good web is blocked by the NetworkPolicy fence',
  ],
  'egress without DNS': [
    [pod(), policy({ policyTypes: ['Egress'], egress: [{ ports: [{ port: 53 }] }] })],
    'good fence blocks DNS for web',
  ],
  'egress with DNS': [
    [
      pod(),
      policy({
        policyTypes: ['Egress'],
        egress: [{ to: [{ namespaceSelector: {} }], ports: [{ port: 53, protocol: 'UDP' }] }],
      }),
    ],
  ],
  'an Ingress that names the pod port instead of the Service port': [
    [service(), pod(), ingress({ defaultBackend: { service: { name: 'web', port: { number: 8080 } } } })],
    'bad web cannot route requests: the Service web has no port 8080',
  ],
  'an Ingress whose class does not exist': [
    [ingress({ ingressClassName: 'nginx' }), objectOf('networking.k8s.io/v1/IngressClass', 'traefik')],
    'good web has no controller: the IngressClass nginx does not exist',
  ],
  'an Ingress whose controller reports an address without a class': [
    [{ ...ingress({ ingressClassName: 'nginx' }), status: { loadBalancer: { ingress: [{ ip: '127.0.0.1' }] } } }],
  ],
  'a route without its Gateway': [
    [objectOf('gateway.networking.k8s.io/v1/HTTPRoute', 'web', { spec: { parentRefs: [{ name: 'edge' }] } })],
    'bad web cannot route requests: the Gateway edge does not exist',
  ],
  'an untolerated taint': [
    [node({ taints: [{ key: 'gpu', effect: 'NoSchedule' }] }), pending('1 node(s) had untolerated taint(s)')],
    'bad web cannot start: it does not tolerate the taint gpu:NoSchedule',
  ],
  'a node that is down, with a pod that waits for it': [
    [
      node({ taints: [{ key: 'node.kubernetes.io/unreachable', effect: 'NoSchedule' }] }, 'Unknown'),
      pending('1 node(s) had untolerated taint(s)'),
    ],
    'bad node-1 does not answer',
  ],
  'a node that its cloud provider has not initialized, with a pod that waits for it': [
    [
      node({ taints: [{ key: 'node.cloudprovider.kubernetes.io/uninitialized', effect: 'NoSchedule' }] }),
      pending('1 node(s) had untolerated taint(s)'),
    ],
    'bad node-1 is not initialized',
  ],
  'a host port that is in use': [
    [node(), pending("1 node(s) didn't have free ports for the requested pod ports")],
    'bad web cannot start: its host port is in use on each node',
  ],
  'a cordoned node': [[node({ unschedulable: true })], 'good node-1 is cordoned'],
  'a claim that waits for its first pod': [[claim(), storageClass('WaitForFirstConsumer')]],
  'a provisioner that is not installed': [
    [claim(), storageClass('Immediate')],
    'bad data gets no volume: it waits for the provisioner disks.example.com',
  ],
  'a deleted claim in use': [
    [claim({ deletionTimestamp: ago(60), finalizers: ['kubernetes.io/pvc-protection'] })],
    'wait data cannot be deleted: pods still use it',
  ],
  'a pod within its grace period': [[pod('web', {}, { deletionTimestamp: ago(-20), deletionGracePeriodSeconds: 30 })]],
  'a Secret that was deleted while its pods run': [
    [deployment({}, { volumes: [{ secret: { secretName: 'keys' } }] })],
    'good web cannot start its next pod: the Secret keys does not exist',
  ],
  'pods that are ready, but not for long enough': [
    [deployment({ minReadySeconds: 9000 })],
    'wait web counts a pod as available only after 9000 s',
  ],
  'an optional Secret': [[deployment({}, { volumes: [{ secret: { secretName: 'keys', optional: true } }] })]],
  'a schedule with an impossible date': [
    [cronJob({ schedule: '0 0 30 2 *' })],
    'bad backup never runs: its schedule names no real date',
  ],
  'a suspended CronJob': [[cronJob({ suspend: true })], 'good backup is suspended'],
  'a failed last run': [[cronJob({}), failedJob], 'bad backup has failed, because its pods kept failing'],
  'a failed Job that may not retry': [
    [{ ...failedJob, spec: { backoffLimit: 0 } }],
    'bad backup-1 has failed, because a pod failed and backoffLimit 0 allows no retry',
  ],
  'a failed run followed by a successful one': [[cronJob({}, { lastSuccessfulTime: ago(60) }), failedJob]],
  'a run that blocks the next': [
    [cronJob({}), eventOf('CronJob/backup', 'JobAlreadyActive', '', 'Normal')],
    'good backup skips runs, because its last Job has not ended',
  ],
  'a binding without its Role': [
    [objectOf('rbac.authorization.k8s.io/v1/RoleBinding', 'read', { roleRef: { kind: 'Role', name: 'reader' } })],
    'good read grants nothing: the Role reader does not exist',
  ],
  'an APIService without its server': [
    [
      objectOf('apiregistration.k8s.io/v1/APIService', 'v1.x', {
        spec: { service: { namespace: 'shop', name: 'x' } },
        status: condition('Available', 'False'),
      }),
    ],
    'bad v1.x is not available: the Service x does not exist',
  ],
  'an APIService whose server speaks plain HTTP': [
    [
      service(),
      pod(),
      objectOf('apiregistration.k8s.io/v1/APIService', 'v1.x', {
        spec: { service: { namespace: 'shop', name: 'web', port: 80 } },
        status: condition('Available', 'False', { message: 'error:0A00010B:SSL routines::wrong version number' }),
      }),
    ],
    'bad v1.x is not available: its server answers without TLS',
  ],
  'a deleted definition that waits for the finalizer of an instance': [
    [
      objectOf('apiextensions.k8s.io/v1/CustomResourceDefinition', 'shops.example.com', {
        metadata: { deletionTimestamp: ago(600), finalizers: ['customresourcecleanup.apiextensions.k8s.io'] },
      }),
      objectOf('example.com/v1/Shop', 'one', {
        metadata: { deletionTimestamp: ago(600), finalizers: ['example.com/x'] },
      }),
    ],
    'bad one cannot be deleted: the finalizer example.com/x keeps it',
  ],
  'a custom resource that reports a failure': [
    [
      objectOf('example.com/v1/Shop', 'one', {
        status: condition('Degraded', 'True', { reason: 'NoLicense', message: 'expired' }),
      }),
    ],
    'bad one reports a failure: NoLicense',
  ],
  'a custom resource with malformed conditions': [
    [objectOf('example.com/v1/Shop', 'one', { status: { conditions: [null, 'x'] } })],
  ],
};

void t.test('causeOf reports mismatches between objects, and nothing for correct objects', async (t) => {
  for (const [name, [objects, ...wanted]] of Object.entries(cases)) {
    t.strictSame(
      (await problemsIn(objects)).map(({ cause, subject }) => `${cause.level} ${subject.name} ${cause.what}`),
      wanted,
      name,
    );
  }
});

void t.test(
  'a deleted ServiceCIDR that is in use gets its condition as the cause, and a copy as the cure',
  async (t) => {
    const message = 'There are still IPAddresses referencing the ServiceCIDR';
    for (const seconds of [20, 600]) {
      const range = objectOf('networking.k8s.io/v1/ServiceCIDR', 'kubernetes', {
        metadata: { deletionTimestamp: ago(seconds), finalizers: ['networking.k8s.io/service-cidr-finalizer'] },
        spec: { cidrs: ['10.96.0.0/16'] },
        status: condition('Ready', 'False', { reason: 'Terminating', message }),
      });
      const [problem] = await problemsIn([range]);
      t.hasStrict(problem?.cause, { level: 'bad', why: `${message}.` });
      t.match(problem?.cause.advice, /"cidrs":\["10.96.0.0\/16"\].*kubectl create -f -/);
    }
  },
);

void t.test('a reference to a kind of another API group does not mean the well-known kind', async (t) => {
  const parentRefs = [{ group: 'networking.istio.io', kind: 'Gateway', name: 'edge' }];
  const route = objectOf('gateway.networking.k8s.io/v1/HTTPRoute', 'web', { spec: { parentRefs } });
  t.strictSame(await problemsIn([route]), []);

  const ownerReferences = [{ apiVersion: 'batch.volcano.sh/v1alpha1', kind: 'Job', name: 'train', uid: 'volcano' }];
  const failed = { ...pod('train-0', {}, { ownerReferences }), status: { phase: 'Failed', reason: 'Evicted' } };
  for (const status of [condition('Complete', 'True'), { active: 1 }]) {
    const [problem] = await problemsIn([failed, objectOf('batch/v1/Job', 'train', { status })]);
    t.equal(problem?.cause.level, 'bad');
  }
});

void t.test('the Service of any workload that is scaled to 0 gets only a note', async (t) => {
  const spec = { replicas: 0, template: { metadata: { labels }, spec: { containers: [main] } } };
  const rollout = (spec: object) => objectOf('argoproj.io/v1alpha1/Rollout', 'web', { spec });
  const set = objectOf('apps/v1/ReplicaSet', 'web-1', { metadata: ownedBy('Rollout', 'web'), spec });
  const definition = objectOf('apiextensions.k8s.io/v1/CustomResourceDefinition', 'rollouts.argoproj.io');
  const said = async (...objects: AnyObject[]) => {
    const problems = await problemsIn([service(), definition, ...objects]);
    const cause = problems.find(({ subject }) => subject.kind === 'services')?.cause;
    return `${cause?.level}: ${cause?.what}`;
  };
  const idle = (kind: string) => `good: has no endpoints: the ${kind} web is scaled to 0`;
  t.equal(await said(rollout(spec)), idle('Rollout'));
  t.equal(await said(rollout({ replicas: 0, template: null }), set), idle('Rollout'));
  t.equal(await said(objectOf('v1/ReplicationController', 'web', { spec })), idle('ReplicationController'));
  t.equal(await said(objectOf('apps/v1/ReplicaSet', 'web', { spec })), idle('ReplicaSet'));

  const broken = 'bad: has no endpoints: its selector matches no pod';
  t.equal(await said(rollout({ replicas: 1 }), set), broken, 'only an old ReplicaSet matches');
  t.equal(await said(rollout({ replicas: 0, template: { metadata: { labels: null } } })), broken);
});

void t.test('a custom resource whose condition time is no timestamp is broken since its creation', async (t) => {
  const shops = [1_767_268_000, { seconds: 1_767_268_000 }, 'unknown'].map((lastTransitionTime, i) =>
    objectOf('example.com/v1/Shop', `shop-${i}`, { status: condition('Ready', 'False', { lastTransitionTime }) }),
  );
  t.strictSame(
    (await problemsIn(shops)).map(({ since }) => since),
    shops.map(() => ago(3600)),
  );
});

void t.test('a node that the cloud provider has not initialized is a problem, unless it is new', async (t) => {
  const spec = { taints: [{ key: 'node.cloudprovider.kubernetes.io/uninitialized', effect: 'NoSchedule' }] };
  const problemsAt = (seconds: number) =>
    problemsIn([
      objectOf('v1/Node', 'n', {
        metadata: { creationTimestamp: ago(seconds) },
        spec,
        status: condition('Ready', 'True'),
      }),
    ]);
  t.match(await problemsAt(60), [{ cause: { what: 'is not initialized' } }]);
  t.strictSame(await problemsAt(5), []);
});

void t.test('a claim has grown once its capacity reaches its request, in any notation', async (t) => {
  const failed = eventOf('PersistentVolumeClaim/data', 'VolumeResizeFailed', 'the driver is busy');
  for (const [storage, problems] of Object.entries({ '2G': 0, '2e9': 0, '2Gi': 0, '1G': 1 })) {
    const grown = objectOf('v1/PersistentVolumeClaim', 'data', {
      spec: { resources: { requests: { storage: '2G' } } },
      status: { phase: 'Bound', capacity: { storage } },
    });
    t.equal((await problemsIn([grown, failed])).length, problems, storage);
  }
});

void t.test('an old workload that lacks a pod is unready only since its status changed', async (t) => {
  const kinds = [
    'apps/v1/StatefulSet',
    'apps/v1/DaemonSet',
    'apps/v1/ReplicaSet',
    'apps/v1/Deployment',
    'batch/v1/Job',
  ];
  const expected = { 2: 'is not ready yet', 600: 'has not been ready for 10m, cause unknown' };
  for (const kind of kinds) {
    for (const [seconds, what] of Object.entries(expected)) {
      const managedFields = [{ time: ago(3600) }, { subresource: 'status', time: ago(Number(seconds)) }];
      const [problem] = await problemsIn([objectOf(kind, 'db', { metadata: { managedFields } })]);
      t.strictSame([problem?.cause.what, problem?.since], [what, ago(Number(seconds))], kind);
    }
  }
});
