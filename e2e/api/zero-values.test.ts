/** Each case passes its objects through the API server, so that it reads only values that can really be stored. */
import t from 'tap';
import { heldRequests } from '../../api/pods/pod-resources.ts';
import type { Node, PersistentVolumeClaim, Pod, Service } from '../../api/types/core-v1.ts';
import type { ResourceSlice } from '../../api/types/resource-v1.ts';
import type { StorageClass } from '../../api/types/storage-v1.ts';
import { install, patch, setUp, until } from '../../apiserver/admission/testing/webhook-server.ts';
import { planSlices } from '../../controllers/manager/endpointslice/plan.ts';
import { planClaim } from '../../controllers/manager/persistent-volume/plan.ts';
import { capacityFor } from '../../controllers/scheduler/devices/device-capacity.ts';
import { decideClaims } from '../../controllers/scheduler/pod-volumes.ts';
import type { AnyObject } from '../../diagnosis/model/object.ts';
import { ago, eventOf, objectOf, problemsIn } from '../../diagnosis/testing/problems-in.ts';
import { newRecord } from '../../node/kubelet/plan/pod-record.ts';
import { allocatedPod } from '../../node/kubelet/plan/resize.ts';
import { podStatus } from '../../node/kubelet/status/pod-status.ts';

const setup = await setUp(t);
const { admin } = setup.server;
const core = '/api/v1/namespaces/default';
await admin.request('POST', `${core}/serviceaccounts`, { body: { metadata: { name: 'default' } } });

const post = (path: string, fields: object, metadata?: object) =>
  admin.request('POST', `${path}?dryRun=All`, { body: { metadata: { name: 'a', ...metadata }, ...fields } });

async function stored<T>(path: string, fields: object, metadata?: object): Promise<T> {
  const { status, text, json } = await post(path, fields, metadata);
  if (status !== 201) throw new Error(text);
  return json as T;
}

const podSpec = (spec: object, resources = {}) => ({ containers: [{ name: 'c', image: 'i', resources }], ...spec });
const pod = (spec: object, resources?: object) => stored<Pod>(`${core}/pods`, { spec: podSpec(spec, resources) });
const node = (labels: object) => stored<Node>('/api/v1/nodes', {}, { labels });
const oneCpu = { requests: { cpu: '1' } };

const claimWithoutClass = () =>
  stored<PersistentVolumeClaim>(
    `${core}/persistentvolumeclaims`,
    { spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } } },
    { annotations: { 'volume.beta.kubernetes.io/storage-class': '' } },
  );

async function provisionsOn(labels: object): Promise<boolean> {
  const term = { matchLabelExpressions: [{ key: 'rack', values: [''] }] };
  const fields = { provisioner: 'example.com/disks', allowedTopologies: [term] };
  const storageClass = await stored<StorageClass>('/apis/storage.k8s.io/v1/storageclasses', fields);
  const waiting = [{ claim: await claimWithoutClass(), storageClass, volumes: [], rooms: undefined }];
  return Array.isArray(decideClaims({ bound: [], waiting }, await node(labels)));
}

const causeIn = async (...objects: AnyObject[]) => (await problemsIn(objects))[0]?.cause;

const cases: [title: string, run: () => Promise<unknown>, wanted: unknown][] = [
  [
    'a claim with an empty class annotation does not get the default class later',
    async () => {
      const none = (): undefined => undefined;
      const view = { volumes: [], volume: none, claim: none, storageClass: none, defaultClass: 'standard' };
      return planClaim(await claimWithoutClass(), view).claim?.spec?.storageClassName;
    },
    undefined,
  ],
  [
    'the diagnosis of that claim does not blame a missing default class',
    async () => {
      const { metadata, spec, status } = await claimWithoutClass();
      const fields = { metadata: { annotations: metadata?.annotations }, spec, status };
      const event = eventOf('PersistentVolumeClaim/a', 'FailedBinding', 'no persistent volumes available', 'Normal');
      const cause = await causeIn(objectOf('v1/PersistentVolumeClaim', 'a', fields), event);
      return [cause?.what, cause?.advice?.includes('No StorageClass is the default')];
    },
    ['gets no volume: no PersistentVolume suits it', false],
  ],
  ['an empty value in allowedTopologies does not match a missing label', () => provisionsOn({}), false],
  ['an empty value in allowedTopologies matches an empty label', () => provisionsOn({ rack: '' }), true],
  [
    'a device whose requestPolicy has no default can be allocated',
    async () => {
      const capacity = { memory: { value: '4', requestPolicy: {} } };
      const devices = [{ name: 'd', allowMultipleAllocations: true, capacity }];
      const spec = { driver: 'example.com', allNodes: true, pool: { name: 'p', resourceSliceCount: 1 }, devices };
      const slice = await stored<ResourceSlice>('/apis/resource.k8s.io/v1/resourceslices', { spec });
      return capacityFor({ requests: { memory: '1' } }, slice.spec.devices![0]!)?.get('memory')?.text;
    },
    '1',
  ],
  [
    'an endpoint on a node with an empty zone label has no zone',
    async () => {
      const spec = { selector: { app: 'a' }, ports: [{ port: 80 }] };
      const service = await stored<Service>(`${core}/services`, { spec });
      const running = {
        ...(await pod({ nodeName: 'a' })),
        status: { podIP: '10.0.0.1', podIPs: [{ ip: '10.0.0.1' }] },
      };
      const host = await node({ 'topology.kubernetes.io/zone': '' });
      return planSlices(service, [running], [], { nodeOf: () => host }).create[0]?.endpoints?.map(({ zone }) => zone);
    },
    [undefined],
  ],
  [
    'a pod with an empty preemptionPolicy is refused',
    async () => (await post(`${core}/pods`, { spec: podSpec({ preemptionPolicy: '' }) })).status,
    403,
  ],
  [
    "the status of a pod with `resources: {}` has the sums of its containers' resources",
    async () => {
      const input = {
        pod: await pod({ resources: {} }, oneCpu),
        observed: { sandboxes: [], containers: [] },
        record: newRecord('uid'),
        probes: () => ({ started: false, ready: false, live: true }),
        runtimeName: 'test',
        hostIps: ['10.0.0.1'],
        nowMs: 0,
        ending: false,
      };
      return podStatus(input).allocatedResources;
    },
    { cpu: '1' },
  ],
  [
    'those sums do not count as pod-level resources',
    async () => {
      const { spec } = await pod({ resources: {} }, oneCpu);
      const sums = { cpu: '1100m' };
      const running = {
        spec: { ...spec!, overhead: { cpu: '100m' } },
        status: { allocatedResources: sums, resources: { requests: sums } },
      };
      return [heldRequests(running), allocatedPod(running).spec?.resources];
    },
    [{ cpu: 1100 }, {}],
  ],
  [
    "the diagnosis names an autoscaler's missing request although the pod has `resources: {}`",
    async () => {
      const template = { spec: (await pod({ resources: {} })).spec };
      const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'a' };
      const metrics = [{ type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization' } } }];
      const conditions = [{ type: 'ScalingActive', status: 'False', reason: 'FailedGetResourceMetric', message: '' }];
      const fields = { spec: { scaleTargetRef, metrics }, status: { conditions } };
      const cause = await causeIn(
        objectOf('apps/v1/Deployment', 'a', { spec: { replicas: 0, template } }),
        objectOf('autoscaling/v2/HorizontalPodAutoscaler', 'a', fields),
      );
      return cause?.what;
    },
    'cannot scale: the container c has no cpu request',
  ],
  [
    'the diagnosis does not blame a memory limit of 0, which means no limit',
    async () => {
      const { spec } = await pod({ nodeName: 'a', restartPolicy: 'Never' }, { limits: { memory: '0' } });
      const terminated = { reason: 'OOMKilled', exitCode: 137, startedAt: ago(90), finishedAt: ago(60) };
      const status = { phase: 'Failed', containerStatuses: [{ name: 'c', restartCount: 0, state: { terminated } }] };
      return (await causeIn(objectOf('v1/Pod', 'a', { spec, status })))?.why.includes('than was free on its node');
    },
    true,
  ],
  [
    'an IfNeeded webhook runs again after a later webhook adds an empty struct',
    async () => {
      const rules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }];
      const path = '/spec/containers/0/securityContext';
      const context = (object: unknown) => (object as Pod).spec?.containers[0]?.securityContext;
      setup.hooks.at('/first', ({ request }) =>
        context(request['object']) ? patch({ op: 'add', path: `${path}/runAsUser`, value: 7 }) : { allowed: true },
      );
      setup.hooks.at('/second', () => patch({ op: 'add', path, value: {} }));
      await install(setup, 'mutating', 'first', { rules, reinvocationPolicy: 'IfNeeded' });
      await install(setup, 'mutating', 'second', { rules });
      const mutated = await until(
        () => post(`${core}/pods`, { spec: podSpec({}) }),
        ({ json }) => context(json) !== undefined,
      );
      return context(mutated.json);
    },
    { runAsUser: 7 },
  ],
];

void t.test('zero, empty, null and absent values mean what they mean in Kubernetes', async (t) => {
  for (const [title, run, wanted] of cases) await t.test(title, async (t) => t.strictSame(await run(), wanted));
});
