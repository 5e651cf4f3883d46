/** Controllers reach the right state although events come late or never, and they do not act without a pause. */
import 'reflect-metadata';
import { Pkcs10CertificateRequestGenerator } from '@peculiar/x509';
import { KeyObject, webcrypto } from 'node:crypto';
import t, { type Test } from 'tap';
import type { Endpoints, Pod } from '../../api/types/core-v1.ts';
import { silentLog } from '../../base/log.ts';
import { seededRandom } from '../../base/random.ts';
import { TestClock } from '../../base/testing/test-clock.ts';
import { nextTurn } from '../../base/time/slices.ts';
import * as refs from '../../client/resources.ts';
import { ApiError, type KubeObject, type ResourceRef } from '../../client/types.ts';
import { eventually } from '../../testing/eventually.ts';
import { defaultSettings, type Controller, type ControllerContext } from './controller-context.ts';
import { csrApprovingController } from './csr-approving/controller.ts';
import { daemonSetController } from './daemonset/controller.ts';
import { endpointsController } from './endpoints/controller.ts';
import { ephemeralVolumeController } from './ephemeral-volume/controller.ts';
import { jobController } from './job/controller.ts';
import { nodeLifecycleController } from './node-lifecycle/controller.ts';
import { persistentVolumeController } from './persistent-volume/controller.ts';
import { replicaSetController } from './replicaset/controller.ts';
import { serviceAccountTokenController } from './serviceaccount-token/controller.ts';
import { statefulSetController } from './statefulset/controller.ts';
import { unusedClaimController } from './storage-protection/unused-claims.ts';
import { taintEvictionController } from './taint-eviction/controller.ts';
import { FakeInformers } from './testing/fake-informers.ts';

const { pods } = refs;

/** Starts a controller. Its cache shows its status writes at once, and other writes only if the test shows them. */
function start(test: Test, make: (context: ControllerContext) => Controller, request?: (method: string) => unknown) {
  const clock = new TestClock();
  const informers = new FakeInformers();
  const calls: { verb: string; object: KubeObject }[] = [];
  /** the errors with which the next writes fail */
  const refusals: ApiError[] = [];
  const messages: unknown[] = [];
  let version = 1;
  const resource = (ref: ResourceRef) => {
    const write = (verb: string) => async (given: KubeObject | string) => {
      const refusal = refusals.shift();
      if (refusal) throw refusal;
      const id = String(++version);
      const { metadata, ...rest } = typeof given === 'string' ? { metadata: { name: given } } : given;
      const object = { ...rest, metadata: { name: id, uid: id, ...metadata, resourceVersion: id } };
      calls.push({ verb: `${verb} ${ref.resource}`, object });
      if (verb === 'updateStatus' && ref !== pods) informers.set(ref, object);
      return object;
    };
    const get = () => Promise.reject(new ApiError(404, 'NotFound', 'not found'));
    const patch = (name: string, _: string, { status }: { status?: object }, namespace?: string, part?: string) => {
      // the test of unused claims needs a cache that lags behind their status
      if (part !== 'status' || ref === refs.persistentVolumeClaims) return write('patch')(name);
      const patched = { ...informers.informer<KubeObject>(ref).lister.get(name, namespace), status };
      return write('updateStatus')(patched);
    };
    const verbs = ['create', 'update', 'updateStatus', 'delete'];
    return { ref, get, patch, ...Object.fromEntries(verbs.map((verb) => [verb, write(verb)])) };
  };
  const context = { client: { resource, request }, informers, clock, log: silentLog, settings: defaultSettings };
  const recorder = () => ({ event: (...parts: unknown[]) => messages.push(parts.at(-1)) });
  const controller = make({ ...context, recorder, random: seededRandom(1) } as unknown as ControllerContext);
  controller.start();
  test.teardown(() => controller.stop());
  return {
    informers,
    refusals,
    messages,
    show: (ref: ResourceRef, object: object) => informers.set(ref, object),
    written: (verb: string) => calls.filter((call) => call.verb === verb).map(({ object }) => object),
    pass: async (ms: number) => {
      for (let step = 0; step < 20; step++) {
        await nextTurn();
        clock.advance(ms / 20);
      }
      await nextTurn();
    },
  };
}

const labels = { app: 'web' };
const named = (name: string) => ({ name, namespace: 'default', uid: name, resourceVersion: '1', labels });
const workload = (more: object) => ({
  metadata: named('web'),
  spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers: [] } }, ...more },
});

void t.test('a toleration of a new taint counts from that taint, not from an older one', async (t) => {
  const { show, pass, written } = start(t, taintEvictionController);
  const taint = (...keys: string[]) =>
    show(refs.nodes, { metadata: { name: 'n' }, spec: { taints: keys.map((key) => ({ key, effect: 'NoExecute' })) } });
  const tolerations = [
    { key: 'old', operator: 'Exists' },
    { key: 'new', operator: 'Exists', tolerationSeconds: 60 },
  ];
  await pass(1000);
  taint('old');
  show(pods, { metadata: named('p'), spec: { nodeName: 'n', tolerations } });
  await pass(3_600_000);
  taint('old', 'new');
  await pass(50_000);
  t.equal(written('delete pods').length, 0);
  await pass(20_000);
  t.equal(written('delete pods').length, 1);
});

void t.test('Endpoints drop a pod that is deleted before the cache shows that they have it', async (t) => {
  const { show, pass, written, informers } = start(t, endpointsController);
  show(refs.services, { metadata: named('web'), spec: { selector: labels, ports: [{ port: 80, targetPort: 80 }] } });
  await pass(0);
  show(refs.endpoints, written('create endpoints')[0]!);
  const status = { phase: 'Running', podIP: '10.0.0.1', podIPs: [{ ip: '10.0.0.1' }] };
  const pod = { metadata: named('p'), spec: { containers: [] }, status };
  show(pods, pod);
  await pass(0);
  informers.delete(pods, pod);
  await pass(0);
  show(refs.endpoints, written('update endpoints')[0]!);
  await pass(1000);
  const counts = written('update endpoints').map((each: Endpoints) => each.subsets?.length ?? 0);
  t.strictSame(counts, [1, 0]);
});

const surge = { updateStrategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } } };
for (const [ref, make, spec] of [
  [refs.replicaSets, replicaSetController, { replicas: 5 }],
  [refs.daemonSets, daemonSetController, surge],
] as const) {
  void t.test(`${ref.resource} replace pods that their node refuses, but not at full speed`, async (t) => {
    const { show, pass, written, informers } = start(t, make);
    show(refs.nodes, { metadata: { name: 'n' } });
    show(ref, workload(spec));
    let shown = 0;
    for (let step = 0; step < 30; step++) {
      await pass(100);
      for (const pod of written('create pods').slice(shown) as Pod[]) {
        show(pods, pod);
        await pass(0);
        show(pods, { ...pod, spec: { ...pod.spec, nodeName: 'n' }, status: { phase: 'Failed', reason: 'OutOfcpu' } });
        shown++;
      }
      for (const { metadata } of written('delete pods')) {
        const pod = informers.informer(pods).lister.get(metadata?.name ?? '', 'default');
        if (pod) informers.delete(pods, pod);
      }
    }
    const rounds = shown / ('replicas' in spec ? spec.replicas : 1);
    t.ok(rounds >= 2 && rounds <= 4, `${shown} pods in 3 s`);
  });
}

type Started = ReturnType<typeof start>;

/** Acts for `seconds` as a node that refuses all new pods. Returns their number. */
async function refusePods({ show, pass, written, informers }: Started, seconds: number): Promise<number> {
  const { lister } = informers.informer(pods);
  const first = written('create pods').length;
  let created = first;
  let deleted = written('delete pods').length;
  for (let second = 0; second < seconds; second++) {
    await pass(1000);
    for (const pod of written('create pods').slice(created) as Pod[]) {
      show(pods, pod);
      show(pods, { ...pod, spec: { ...pod.spec, nodeName: 'n' }, status: { phase: 'Failed', reason: 'OutOfcpu' } });
      created++;
    }
    for (const { metadata } of written('delete pods').slice(deleted)) {
      informers.delete(pods, lister.get(metadata?.name ?? '', 'default')!);
      deleted++;
    }
  }
  return created - first;
}

for (const [ref, make] of [
  [refs.replicaSets, replicaSetController],
  [refs.statefulSets, statefulSetController],
] as const) {
  void t.test(`${ref.resource} back off while their pods are refused, until something changes`, async (t) => {
    const started = start(t, make);
    const { show, informers } = started;
    const set = workload({ replicas: 1 });
    show(ref, set);
    t.equal(await refusePods(started, 100), 7, 'the pauses last 1, 2, 4 … seconds');
    const lastPod = (): Pod => informers.informer(pods).lister.list().at(-1)!;
    informers.delete(pods, lastPod());
    t.equal(await refusePods(started, 10), 1, 'a deleted pod is replaced at once');
    show(ref, { ...set, metadata: { ...set.metadata, generation: 2, resourceVersion: '1000' } });
    t.ok((await refusePods(started, 60)) > 4, 'a new generation resets the pause');
    const pod = lastPod();
    show(pods, { ...pod, status: { phase: 'Running' } });
    show(pods, pod);
    t.ok((await refusePods(started, 15)) > 2, 'so does a pod that runs');
  });
}

void t.test('a DaemonSet that surges backs off while its new pods are refused', async (t) => {
  const started = start(t, daemonSetController);
  const { show, pass, written } = started;
  show(refs.nodes, { metadata: { name: 'n' } });
  show(refs.daemonSets, workload(surge));
  await pass(100);
  const { metadata, spec } = written('create pods')[0] as Pod;
  show(pods, {
    metadata: { ...metadata, labels: { ...labels, 'controller-revision-hash': 'old' } },
    spec: { ...spec, nodeName: 'n' },
    status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] },
  });
  await pass(0);
  const next = written('create pods')[1] as Pod;
  show(pods, next);
  show(pods, { ...next, status: { phase: 'Failed', reason: 'OutOfcpu' } });
  const count = await refusePods(started, 60);
  t.ok(count > 2 && count < 10, `${count} pods in a minute`);
});

void t.test('a ReplicaSet replaces a pod that came and went without an event', async (t) => {
  const { show, pass, written } = start(t, replicaSetController);
  show(refs.replicaSets, workload({ replicas: 1 }));
  await pass(240_000);
  t.equal(written('create pods').length, 1);
  await pass(180_000);
  t.equal(written('create pods').length, 2);
});

void t.test('a Job that fails stops a pod that its cache shows late', async (t) => {
  const { show, pass, written } = start(t, jobController);
  show(refs.jobs, workload({ parallelism: 2, completions: 2, backoffLimit: 0 }));
  await pass(100);
  const [first, second] = written('create pods');
  show(pods, { ...first, status: { phase: 'Failed' } });
  await pass(5000);
  show(pods, { ...second, status: { phase: 'Running' } });
  await pass(5000);
  t.equal(written('delete pods')[0]?.metadata?.name, second?.metadata?.name);
});

void t.test('a volume is released if its claim is deleted before they are bound', async (t) => {
  const { show, pass, written, informers } = start(t, persistentVolumeController);
  const metadata = { ...named('c'), deletionTimestamp: '2026-01-01T00:00:00Z' };
  const claim = { metadata, spec: { storageClassName: 'x' }, status: { phase: 'Pending' } };
  show(refs.persistentVolumeClaims, claim);
  const spec = { persistentVolumeReclaimPolicy: 'Retain', claimRef: { name: 'c', namespace: 'default', uid: 'c' } };
  show(refs.persistentVolumes, { metadata: { name: 'v' }, spec, status: { phase: 'Pending' } });
  await pass(1000);
  informers.delete(refs.persistentVolumeClaims, claim);
  await pass(1000);
  t.hasStrict(written('updateStatus persistentvolumes').at(-1), { status: { phase: 'Released' } });
});

void t.test(
  'a StatefulSet that is being deleted does not take back a claim that was orphaned before its pod',
  async (t) => {
    const { show, pass, written } = start(t, statefulSetController);
    const { spec } = workload({
      volumeClaimTemplates: [{ metadata: { name: 'data' } }],
      persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' },
    });
    const ownerReferences = [{ kind: 'StatefulSet', name: 'web', uid: 'web', controller: true }];
    show(pods, { metadata: { ...named('web-0'), ownerReferences } });
    show(refs.persistentVolumeClaims, { metadata: named('data-web-0') });
    show(refs.statefulSets, { metadata: { ...named('web'), deletionTimestamp: '2026-01-01T00:00:00Z' }, spec });
    await pass(1000);
    t.equal(written('updateStatus statefulsets').length, 1);
    t.strictSame(written('patch persistentvolumeclaims'), []);
  },
);

void t.test('a lost node that a finalizer keeps is tainted, and its pods become unready', async (t) => {
  const { show, pass, written } = start(t, nodeLifecycleController);
  const status = { conditions: [{ type: 'Ready', status: 'True' }] };
  show(pods, { metadata: named('p'), spec: { nodeName: 'n' }, status });
  show(refs.nodes, { metadata: { name: 'n', deletionTimestamp: '2026-01-01T00:00:00Z' }, status });
  await pass(100_000);
  t.not(written('patch nodes').length, 0);
  t.hasStrict(written('updateStatus pods')[0], { status: { conditions: [{ type: 'Ready', status: 'False' }] } });
});

void t.test('a claim becomes unused if its pod goes before the cache shows that it is used', async (t) => {
  const { show, pass, written, informers } = start(t, unusedClaimController);
  const claim = (status: string) => ({
    metadata: named('c'),
    status: { phase: 'Bound', conditions: [{ type: 'Unused', status }] },
  });
  const pod = {
    metadata: named('p'),
    spec: { containers: [], volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'c' } }] },
  };
  show(refs.persistentVolumeClaims, claim('True'));
  show(pods, pod);
  await pass(0);
  informers.delete(pods, pod);
  await pass(0);
  const before = written('patch persistentvolumeclaims').length;
  show(refs.persistentVolumeClaims, claim('False'));
  await pass(0);
  t.equal(written('patch persistentvolumeclaims').length, before + 1);
});

void t.test(
  'an event says why the claim of an ephemeral volume was refused, and the claim is created later',
  async (t) => {
    const { show, pass, written, refusals, messages } = start(t, ephemeralVolumeController);
    refusals.push(new ApiError(403, 'Forbidden', 'exceeded quota'));
    show(pods, { metadata: named('p'), spec: { volumes: [{ name: 'v', ephemeral: {} }] } });
    await pass(1000);
    t.strictSame(messages, ['ephemeral volume v: create PVC p-v: exceeded quota']);
    t.equal(written('create persistentvolumeclaims').length, 1);
  },
);

const signingAlgorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
const newKeys = () => webcrypto.subtle.generateKey(signingAlgorithm, true, ['sign', 'verify']);

void t.test('a service account drops a deleted token Secret, also after a conflict', async (t) => {
  const { privateKey } = await newKeys();
  const serviceAccountKey = KeyObject.from(privateKey).export({ type: 'pkcs8', format: 'pem' });
  const { show, pass, written, informers, refusals } = start(t, (context) =>
    serviceAccountTokenController({ ...context, settings: { ...defaultSettings, serviceAccountKey } }),
  );
  show(refs.serviceAccounts, { metadata: named('a'), secrets: [{ name: 's' }] });
  refusals.push(new ApiError(409, 'Conflict', 'the object has been modified'));
  const annotations = { 'kubernetes.io/service-account.name': 'a' };
  informers.delete(refs.secrets, { metadata: { ...named('s'), annotations } });
  await pass(1000);
  t.equal(written('update serviceaccounts').length, 1);
});

void t.test('a kubelet’s CSR is approved if the requester gets the permission later', async (t) => {
  const methods: string[] = [];
  const { show, pass } = start(t, csrApprovingController, (method) => ({
    status: { allowed: methods.push(method) > 1 },
  }));
  const name = 'O=system:nodes, CN=system:node:n';
  const request = await Pkcs10CertificateRequestGenerator.create({ name, keys: await newKeys(), signingAlgorithm });
  const spec = {
    request: btoa(request.toString('pem')),
    signerName: 'kubernetes.io/kube-apiserver-client-kubelet',
    usages: ['digital signature', 'client auth'],
  };
  show(refs.certificateSigningRequests, { metadata: { name: 'c' }, spec });
  await eventually('the approval', () => pass(60_000).then(() => methods.includes('PUT')));
  t.strictSame(methods, ['POST', 'POST', 'PUT']);
});
