import { changed, ResourceCases, type KindGroup } from '../kind-case.ts';

const pods = new ResourceCases('/api/v1/namespaces/{ns}/pods');
const deployments = new ResourceCases('/apis/apps/v1/namespaces/{ns}/deployments');
const sets = new ResourceCases('/apis/apps/v1/namespaces/{ns}/statefulsets');
const drivers = new ResourceCases('/apis/storage.k8s.io/v1/csidrivers');
const scalers = new ResourceCases('/apis/autoscaling/v2/namespaces/{ns}/horizontalpodautoscalers');
const olderScalers = new ResourceCases('/apis/autoscaling/v1/namespaces/{ns}/horizontalpodautoscalers');
const leases = new ResourceCases('/apis/coordination.k8s.io/v1/namespaces/{ns}/leases');
const classes = new ResourceCases('/apis/storage.k8s.io/v1beta1/volumeattributesclasses');

const container = { name: 'c', image: 'i' };
const pod = { spec: { containers: [container] } };
const limits = { limits: { cpu: '1', memory: '1Gi' } };
const labels = { app: 'x' };
const template = { metadata: { labels }, spec: { containers: [container] } };
const workload = { spec: { selector: { matchLabels: labels }, template } };
const set = changed(workload, {
  'spec.serviceName': 's',
  'spec.updateStrategy': { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: 2 } },
});
const projected = [
  { clusterTrustBundle: { name: 'b', path: 'p' } },
  { podCertificate: { signerName: 'a.io/b', keyType: 'ED25519', credentialBundlePath: 'q' } },
  { secret: { name: 's' } },
];
const scaler = { spec: { scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'd' }, maxReplicas: 3 } };
const external = { type: 'External', external: { metric: { name: 'm' }, target: { type: 'Value', value: '1' } } };

/** Requests whose answers depend on features of 1.37. They are sent both to a 1.36 and to a 1.37 server. */
const cases = [
  ...pods.creates(pod, {
    'pod with projected certificates': { 'spec.volumes': [{ name: 'v', projected: { sources: projected } }] },
    'pod with mount options for SELinux': { 'spec.securityContext.seLinuxChangePolicy': 'MountOption' },
    'pod-level requests': { 'spec.resources.requests.cpu': '2', 'spec.containers.0.resources': limits },
    'pod-level limits': { 'spec.resources.limits.cpu': '2', 'spec.containers.0.resources': limits },
    'pod-level requests beside containers without limits': { 'spec.resources.requests.cpu': '2' },
  }),
  pods.patch('pod-level resize', 'pod-level-limits', { spec: { resources: { limits: { cpu: '3' } } } }, 'resize'),
  pods.patch(
    'resize of a pod without limits',
    'pod-level-requests',
    { spec: { resources: { requests: { cpu: '1' } } } },
    'resize',
  ),
  pods.put('pod loses its resources', 'pod-level requests', { 'spec.resources': undefined }),
  ...deployments.creates(workload, {
    'deployment with mount options': { 'spec.template.spec.securityContext.seLinuxChangePolicy': 'MountOption' },
    'deployment with certificates': {
      'spec.template.spec.volumes': [{ name: 'v', projected: { sources: projected } }],
    },
  }),
  sets.create('set', set),
  sets.put('set changes', 'set', { 'spec.replicas': 2, 'spec.updateStrategy.rollingUpdate.maxUnavailable': 3 }),
  drivers.create('driver', { spec: { preventPodSchedulingIfMissing: true } }),
  scalers.create('scaler', scaler),
  scalers.put('scaler changes', 'scaler', { 'spec.maxReplicas': 4 }),
  ...scalers.creates(scaler, {
    'scaler to zero': { 'spec.minReplicas': 0, 'spec.metrics': [external] },
    'scaler to zero with only a CPU metric': { 'spec.minReplicas': 0 },
  }),
  olderScalers.get('scaler in v1', 'scaler'),
  leases.create('lease with a strategy', { spec: { strategy: 'OldestEmulationVersion', preferredHolder: 'a' } }),
  classes.create('class of v1beta1', { driverName: 'd.io', parameters: { a: 'b' } }),
];

export const olderGroup: KindGroup = { name: 'version-36', server: { minor: 36, served: 'api/beta' }, cases };
export const newerGroup: KindGroup = { name: 'version-37', cases };
