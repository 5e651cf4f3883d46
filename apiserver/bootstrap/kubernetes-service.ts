import { serviceNameLabel } from '../../api/meta/annotations.ts';
import type { Endpoints, Service } from '../../api/types/core-v1.ts';
import type { EndpointSlice } from '../../api/types/discovery-v1.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { familyOf } from '../../base/net/ip-block.ts';

const namespace = 'default';
const name = 'kubernetes';
const portName = 'https';
/** the Service's port, which routes to each server's own port */
const servicePort = 443;

/** The address and port of one API server. */
export interface ServerAddress {
  readonly host: string;
  readonly port: number;
}

/** Returns the Service through which pods reach the API. */
export const kubernetesService = (clusterIp: string, targetPort: number): KubeObject => {
  const service: Service = {
    kind: 'Service',
    apiVersion: 'v1',
    metadata: { name, namespace, labels: { component: 'apiserver', provider: 'kubernetes' } },
    spec: {
      type: 'ClusterIP',
      clusterIP: clusterIp,
      clusterIPs: [clusterIp],
      ipFamilies: [familyOf(clusterIp)],
      ipFamilyPolicy: 'SingleStack',
      sessionAffinity: 'None',
      ports: [{ name: portName, protocol: 'TCP', port: servicePort, targetPort }],
    },
  };
  return service as unknown as KubeObject;
};

/** Groups the addresses by port, and sorts ports and addresses. Servers on one machine differ only in their ports. */
function byPort(servers: readonly ServerAddress[]): [port: number, hosts: string[]][] {
  const hosts = new Map<number, Set<string>>();
  for (const { host, port } of servers) hosts.getOrInsertComputed(port, () => new Set()).add(host);
  return [...hosts].sort(([a], [b]) => a - b).map(([port, set]) => [port, [...set].sort()]);
}

/** Returns the live servers as Endpoints, with one subset for each port. */
export function kubernetesEndpoints(servers: readonly ServerAddress[]): KubeObject {
  const endpoints: Endpoints = {
    kind: 'Endpoints',
    apiVersion: 'v1',
    metadata: { name, namespace, labels: { 'endpointslice.kubernetes.io/skip-mirror': 'true' } },
    subsets: byPort(servers).map(([port, hosts]) => ({
      addresses: hosts.map((ip) => ({ ip })),
      ports: [{ name: portName, port, protocol: 'TCP' }],
    })),
  };
  return endpoints as unknown as KubeObject;
}

/** Returns the live servers as EndpointSlices, one for each port. The first has the Service's name. */
export function kubernetesSlices(servers: readonly ServerAddress[]): KubeObject[] {
  return byPort(servers).map(([port, hosts], index) => {
    const slice: EndpointSlice = {
      kind: 'EndpointSlice',
      apiVersion: 'discovery.k8s.io/v1',
      metadata: {
        name: index === 0 ? name : `${name}-${port}`,
        namespace,
        labels: { [serviceNameLabel]: name },
      },
      addressType: familyOf(hosts[0] ?? ''),
      endpoints: hosts.map((host) => ({ addresses: [host], conditions: { ready: true } })),
      ports: [{ name: portName, port, protocol: 'TCP' }],
    };
    return slice as unknown as KubeObject;
  });
}

export const kubernetesServiceKey = { namespace, name };
