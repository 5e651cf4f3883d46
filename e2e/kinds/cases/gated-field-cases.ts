import { changed, ResourceCases, type KindGroup } from '../kind-case.ts';
import { podSpec, template } from './pod-parts.ts';

const pods = new ResourceCases('/api/v1/namespaces/{ns}/pods');
const cronJobs = new ResourceCases('/apis/batch/v1/namespaces/{ns}/cronjobs');
const claims = new ResourceCases('/apis/resource.k8s.io/v1/namespaces/{ns}/resourceclaims');
const slices = new ResourceCases('/apis/resource.k8s.io/v1/resourceslices');

const gatedSpec = changed(podSpec, {
  evictionResponders: [{ name: 'example.com/a', priority: 1 }],
  volumes: [
    { name: 'a', emptyDir: { mode: 0o700 } },
    { name: 'b', secret: { secretName: 's', defaultUser: 1, items: [{ key: 'k', path: 'p', user: 2 }] } },
  ],
  'containers.0.volumeMounts': [{ name: 'a', mountPath: '/a', bindMountOptions: ['noexec'] }],
  'containers.0.livenessProbe': { httpGet: { port: 80, protocol: 'HTTP2' } },
  'containers.0.startupProbe': { grpc: { port: 80, mode: 'TLS' } },
});
const job = { scheduling: {}, template: { ...template, spec: { ...gatedSpec, restartPolicy: 'Never' } } };
const exactly = { deviceClassName: 'c', derivedAttributes: [{ name: 'a', expression: '1' }] };
const slice = {
  driver: 'gated.example.com',
  nodeName: 'n',
  pool: { name: 'p', resourceSliceCount: 1 },
  skipNodeOperations: ['*'],
  devices: [{ name: 'd', attributes: { a: { int: 1, ints: [1] } } }],
};

/** The server drops the fields of features that are off, before it validates or compares an object. */
export const gatedFieldGroup: KindGroup = {
  name: 'gated-fields',
  cases: [
    pods.create('pod', { spec: gatedSpec }),
    pods.put('pod gets a gated field', 'pod', { 'spec.volumes.0.emptyDir.mode': 0o755 }),
    pods.put('pod status gets a gated field', 'pod', { 'status.volumeHealth': [{ name: 'a' }] }, 'status'),
    cronJobs.create('cron job', { spec: { schedule: '@daily', jobTemplate: { spec: job } } }),
    cronJobs.put('a gated field does not raise the generation', 'cron job', { 'spec.jobTemplate.spec.scheduling': {} }),
    claims.create('claim', { spec: { devices: { requests: [{ name: 'r', exactly }] } } }),
    slices.create('slice', { spec: slice }, '?dryRun=All'),
  ],
};
