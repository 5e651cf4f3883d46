import t from 'tap';
import type { Node, Service, ServicePort } from '../../api/types/core-v1.ts';
import { nodePortAddressesOf, planHostPorts, portId, portsOfNodes, tooManyPorts } from './plan-host-ports.ts';
import type { RefusedPorts } from './plan-host-ports.ts';

const port = (own: number, nodePort?: number, protocol = 'TCP'): ServicePort => ({
  port: own,
  protocol,
  ...(nodePort && { nodePort }),
});
const service = (name: string, type: string, ports: ServicePort[]): Service => ({
  metadata: { name, namespace: 'shop', uid: name, creationTimestamp: '2026-01-01T00:00:00Z' },
  spec: { type, clusterIP: '10.96.0.7', ports },
});

interface Case {
  readonly name: string;
  readonly services: Service[];
  readonly refused?: RefusedPorts;
  readonly refusedAtNodes?: RefusedPorts;
  readonly listen: string[];
  readonly warnings?: string[];
}
const cases: Case[] = [
  { name: 'a ClusterIP Service opens no host port', services: [service('web', 'ClusterIP', [port(80)])], listen: [] },
  { name: 'a NodePort', services: [service('web', 'NodePort', [port(80, 30080)])], listen: ['30080'] },
  {
    name: 'a NodePort that another program uses',
    services: [service('web', 'NodePort', [port(80, 30080)])],
    refused: { 30080: 'EADDRINUSE' },
    listen: ['30080'],
    warnings: ['web PortInUse: NodePort 30080 does not answer at 127.0.0.1: another program or Service uses the port'],
  },
  {
    name: 'an SCTP NodePort',
    services: [service('calls', 'NodePort', [port(5060, 30060, 'SCTP')])],
    listen: [],
    warnings: [
      'calls ProtocolNotSupported: NodePort 30060 does not answer at 127.0.0.1: only TCP and UDP ports can be opened on this machine',
    ],
  },
  {
    name: 'a LoadBalancer Service has NodePorts, too',
    services: [service('web', 'LoadBalancer', [port(80, 31000)])],
    listen: ['31000'],
  },
  {
    name: 'the same port for TCP and UDP',
    services: [service('dns', 'NodePort', [port(53, 30053), port(53, 30053, 'UDP')])],
    refused: { '30053/udp': 'EACCES' },
    listen: ['30053', '30053/udp'],
    warnings: [
      'dns PortNotPermitted: NodePort 30053 does not answer at 127.0.0.1: this machine lets only root open the port',
    ],
  },
  {
    name: 'a port in use only at the nodes’ addresses, and one in use at 127.0.0.1 too',
    services: [service('web', 'NodePort', [port(80, 30080), port(81, 30081)])],
    refused: { 30081: 'EADDRINUSE' },
    refusedAtNodes: { 30080: 'EADDRINUSE', 30081: 'EADDRINUSE' },
    listen: ['30080', '30081'],
    warnings: [
      'web PortInUse: NodePort 30080 does not answer at the ExternalIP of each node: another program or Service uses the port',
      'web PortInUse: NodePort 30081 does not answer at 127.0.0.1: another program or Service uses the port',
    ],
  },
  {
    name: 'a NodePort beyond the limit of open ports',
    services: [service('web', 'NodePort', [port(80, 30080)])],
    refused: { 30080: tooManyPorts },
    listen: ['30080'],
    warnings: ['web TooManyPorts: NodePort 30080 does not answer at 127.0.0.1: too many ports of the cluster are open'],
  },
];
for (const { name, services, refused = {}, refusedAtNodes, listen, warnings = [] } of cases) {
  void t.test(`planHostPorts: ${name}`, (t) => {
    const plan = planHostPorts(services, refused, refusedAtNodes);
    t.strictSame(plan.listen.map(portId), listen);
    t.strictSame(
      plan.warnings.map(({ object, reason, message }) => `${object.metadata?.name} ${reason}: ${message}`),
      warnings,
    );
    t.end();
  });
}

void t.test('portsOfNodes forwards each node’s loopback ExternalIP to its InternalIP', (t) => {
  const node = (...addresses: string[]): Node => ({
    status: {
      addresses: addresses.map((text) => ({ type: text.split(' ')[0], address: text.split(' ')[1] }) as never),
    },
  });
  const nodes = [
    node('InternalIP 10.95.0.2', 'ExternalIP 127.25.43.1'),
    node('InternalIP fd00:95::3', 'InternalIP 10.95.0.3', 'ExternalIP 127.25.43.2'),
    node('InternalIP 127.0.0.1', 'ExternalIP 127.25.43.3'),
    node('InternalIP 10.95.0.4', 'ExternalIP 203.0.113.4'),
    node('InternalIP 10.95.0.5'),
  ];
  const { listen } = planHostPorts([service('web', 'NodePort', [port(80, 30080)])], {});
  const nodeAddresses = nodes.flatMap((each) => nodePortAddressesOf(each) ?? []);
  t.strictSame(portsOfNodes(listen, nodeAddresses), [
    { port: 30080, address: '127.25.43.1', to: { host: '10.95.0.2', port: 30080 } },
    { port: 30080, address: '127.25.43.2', to: { host: '10.95.0.3', port: 30080 } },
  ]);
  const v6 = {
    ...service('web', 'NodePort', [port(80, 30080)]),
    spec: { type: 'NodePort', clusterIP: 'fd00:96::7', ports: [port(80, 30080)] },
  };
  t.strictSame(portsOfNodes(planHostPorts([v6], {}).listen, nodeAddresses), [
    { port: 30080, address: '127.25.43.2', to: { host: 'fd00:95::3', port: 30080 } },
  ]);
  t.end();
});
