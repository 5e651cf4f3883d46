import { changed, ResourceCases, type KindCase, type KindGroup } from '../kind-case.ts';

const quotas = new ResourceCases('/api/v1/namespaces/{ns}/resourcequotas');
const pods = new ResourceCases('/api/v1/namespaces/{ns}/pods');
const services = new ResourceCases('/api/v1/namespaces/{ns}/services');
const claims = new ResourceCases('/api/v1/namespaces/{ns}/persistentvolumeclaims');
const configMaps = new ResourceCases('/api/v1/namespaces/{ns}/configmaps');
const secrets = new ResourceCases('/api/v1/namespaces/{ns}/secrets');
const deployments = new ResourceCases('/apis/apps/v1/namespaces/{ns}/deployments');

type List = Readonly<Record<string, string>>;

/** Writes a quota's status in place of the quota controller, which does not run in these tests. */
const counted = (name: string, hard: List, used: List = {}): KindCase => {
  const zero = Object.fromEntries(Object.keys(hard).map((key) => [key, '0']));
  return quotas.patch(`${name} counted`, name, { status: { hard, used: { ...zero, ...used } } }, 'status');
};
const quota = (name: string, hard: List, more: object = {}): KindCase =>
  quotas.create(`quota ${name}`, { metadata: { name }, spec: { hard, ...more } });

const pod = {
  spec: {
    containers: [
      { name: 'c', image: 'i', resources: { requests: { cpu: '100m', memory: '10Mi' }, limits: { cpu: '200m' } } },
    ],
  },
};
const service = { spec: { ports: [{ port: 80 }] } };
const claim = {
  spec: { accessModes: ['ReadWriteOnce'], storageClassName: 'gold', resources: { requests: { storage: '2Gi' } } },
};
const compute = { pods: '3', 'requests.cpu': '250m', 'requests.memory': '1Gi', 'limits.cpu': '1' };
const other = {
  services: '2',
  'services.nodeports': '1',
  'services.loadbalancers': '0',
  secrets: '1',
  'count/deployments.apps': '0',
};
const storage = {
  persistentvolumeclaims: '2',
  'requests.storage': '3Gi',
  'gold.storageclass.storage.k8s.io/requests.storage': '5Gi',
};
const deployment = {
  spec: { selector: { matchLabels: { a: 'b' } }, template: { metadata: { labels: { a: 'b' } }, spec: pod.spec } },
};

/** Cases in which a ResourceQuota counts usage or refuses an object. */
export const quotaGroup: KindGroup = {
  name: 'quota',
  cases: [
    quota('compute', compute),
    pods.create('pod before the quota has a status', pod),
    quotas.patch('compute quota without status.used', 'compute', { status: { hard: compute } }, 'status'),
    pods.create('pod while status.used is missing', pod),
    counted('compute', compute),
    pods.create('first pod', pod),
    quotas.get('compute quota after one pod', 'compute'),
    pods.create('pod without requests', {
      spec: {
        containers: [
          { name: 'a', image: 'i' },
          { name: 'b', image: 'i' },
        ],
      },
    }),
    pods.create('dry run', pod, '?dryRun=All'),
    quotas.get('compute quota after a dry run', 'compute'),
    pods.create('second pod', pod),
    pods.create('third pod', pod),
    pods.create('pod that exceeds two quota limits', changed(pod, { 'spec.containers.0.resources.limits.cpu': '2' })),
    pods.create('pod of a generated name', changed(pod, { 'metadata.generateName': 'gen-', 'metadata.name': '' })),
    quotas.get('compute quota at the end', 'compute'),
    quota('other', other),
    counted('other', other),
    services.create('service', service),
    services.create('service with a node port', changed(service, { 'spec.type': 'NodePort' })),
    services.create('third service', service),
    services.patch('service becomes a node port', 'service', { spec: { type: 'NodePort' } }),
    services.patch('service becomes a load balancer', 'service', { spec: { type: 'LoadBalancer' } }),
    services.create('a refused creation keeps its warning', changed(service, { 'spec.externalIPs': ['1.2.3.4'] })),
    services.patch('a refused update keeps its warning', 'service', {
      spec: { type: 'NodePort', externalIPs: ['1.2.3.4'] },
    }),
    secrets.create('secret', {}),
    secrets.create('secret above the quota', {}),
    deployments.create('deployment', deployment),
    configMaps.create('config map, which no quota counts', {}),
    quotas.get('quota "other" at the end', 'other'),
    quota('storage', storage),
    counted('storage', storage),
    claims.create('claim', claim),
    claims.create('claim with an empty storageClassName', changed(claim, { 'spec.storageClassName': '' })),
    quotas.get('storage quota at the end', 'storage'),
    quotas.delete('compute quota is deleted', 'compute'),
    quota('best', { pods: '0' }, { scopes: ['BestEffort'] }),
    counted('best', { pods: '0' }),
    pods.create('pod of best effort', changed(pod, { 'spec.containers.0.resources': {} })),
    quota('terminating', { pods: '0' }, { scopes: ['Terminating'] }),
    counted('terminating', { pods: '0' }),
    pods.create('pod with a deadline', changed(pod, { 'spec.activeDeadlineSeconds': 5 })),
    pods.create('pod without a deadline', pod),
  ],
};
