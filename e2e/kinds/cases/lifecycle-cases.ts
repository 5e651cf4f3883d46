import { ResourceCases, type KindCase, type KindGroup } from '../kind-case.ts';

const services = new ResourceCases('/api/v1/namespaces/{ns}/services');
const pods = new ResourceCases('/api/v1/namespaces/{ns}/pods');
const maps = new ResourceCases('/api/v1/namespaces/{ns}/configmaps');
const events = new ResourceCases('/api/v1/namespaces/{ns}/events');
const namespaces = new ResourceCases('/api/v1/namespaces');

const ports = [{ port: 80 }];
const selector = { app: 'a' };
const external = { type: 'ExternalName', externalName: 'a.b' };

/** Services that change their type, addresses and ports. */
export const serviceChangeGroup: KindGroup = {
  name: 'service-changes',
  cases: [
    services.create('alias', { spec: { ...external, ports, selector } }),
    services.patch('an alias becomes headless', 'alias', { spec: { type: 'ClusterIP', clusterIP: 'None', externalName: null } }),
    services.patch('it becomes an alias by clearing clusterIP alone', 'alias', { spec: { ...external, clusterIP: null } }),
    services.create('balancer', {
      spec: { type: 'LoadBalancer', externalTrafficPolicy: 'Local', healthCheckNodePort: 30_041, ports, selector },
    }),
    services.patch('nodePort equal to healthCheckNodePort', 'balancer', { spec: { ports: [{ port: 80, nodePort: 30_041 }] } }),
    services.patch('a balancer releases its node ports', 'balancer', { spec: { allocateLoadBalancerNodePorts: false, ports } }),
    services.create('deprecated fields', {
      metadata: { annotations: { 'service.kubernetes.io/topology-aware-hints': 'auto' } },
      spec: { ports, externalIPs: ['1.2.3.4'] },
    }),
  ],
}; // prettier-ignore

const containers = [{ name: 'c', image: 'i' }];
const foreground = { propagationPolicy: 'Foreground' };
const post = (title: string, path: string, body: object): KindCase => ({
  title,
  method: 'POST',
  path: `/api/v1/namespaces/{ns}/pods/${path}`,
  body,
});

/** Repeated deletions, their dry runs, and evictions. */
export const deletionGroup: KindGroup = {
  name: 'deletion',
  cases: [
    pods.create('bound', { spec: { containers } }),
    pods.delete('dry run of an immediate deletion', 'bound?dryRun=All'),
    pods.patch('pod is unschedulable', 'bound', { status: { conditions: [{ type: 'PodScheduled', status: 'False' }, { type: 'a.io/b', status: 'True' }] } }, 'status'),
    post('binding to an invalid node name', 'bound/binding', { metadata: { name: 'bound' }, target: { name: 'A b' } }),
    post('binding', 'bound/binding', { metadata: { name: 'bound' }, target: { name: 'n' } }),
    pods.get('pod after its binding', 'bound'),
    pods.patch('a patch cannot begin a deletion', 'bound', { metadata: { deletionTimestamp: '2020-01-01T00:00:00Z' } }),
    pods.patch('ephemeral container with an empty lifecycle', 'bound', { spec: { ephemeralContainers: [{ name: 'e', image: 'i', lifecycle: {} }] } }, 'ephemeralcontainers'),
    pods.delete('deletion with an empty policy', 'bound?propagationPolicy='),
    pods.delete('graceful deletion', 'bound'),
    pods.patch('a patch cannot end the grace period', 'bound', { metadata: { deletionGracePeriodSeconds: 0 } }),
    pods.delete('another policy during the grace period', 'bound', foreground),
    pods.patch('pod fails', 'bound', { status: { phase: 'Failed' } }, 'status'),
    pods.delete('a shorter period for the failed pod', 'bound', { gracePeriodSeconds: 20 }),
    pods.create('evicted', { spec: { containers } }),
    post('eviction with a bad policy', 'evicted/eviction', { metadata: { name: 'evicted' }, deleteOptions: { propagationPolicy: 'x' } }),
    post('eviction in v1beta1', 'evicted/eviction', { apiVersion: 'policy/v1beta1', kind: 'Eviction', metadata: { name: 'evicted' } }),
    maps.create('held', { metadata: { finalizers: ['a.io/b'] } }),
    maps.delete('deletion with a finalizer', 'held'),
    maps.patch('dry run that removes the last finalizer', 'held?dryRun=All', { metadata: { finalizers: null } }),
    events.create('event', { involvedObject: { namespace: 'k-deletion' } }),
    events.delete('events ignore the policy', 'event', foreground),
    namespaces.create('twice deleted', {}),
    namespaces.delete('namespace in the foreground', 'twice-deleted', foreground),
    namespaces.delete('namespace again in the background', 'twice-deleted', { propagationPolicy: 'Background' }),
    { title: 'field selector of Jobs on StatefulSets', method: 'GET', path: '/apis/apps/v1/statefulsets?fieldSelector=status.successful=1' },
  ],
}; // prettier-ignore
