import t from 'tap';
import { routeTo, type ClusterNode, type ClusterRoute, type NodeKind } from './cluster-routes.ts';
import { outwardRefusal } from './outward-socket.ts';

const ranges = {
  podCidr: '10.244.0.0/16,fd00:10:244::/56',
  serviceCidr: '10.96.0.0/16,fd00:10:96::/112',
  nodeCidr: '10.95.0.0/24,fd00:10:95::/112',
};
const nodes = (...kinds: NodeKind[]): ClusterNode[] =>
  kinds.map((kind, i) => {
    const number = i + 1;
    return {
      name: `node-${number}`,
      addresses: [`10.95.0.${number + 1}`, `fd00:10:95::${number + 1}`],
      podCidr: `10.244.${number}.0/24,fd00:10:244:${number}::/64`,
      kind,
    };
  });

interface Case {
  readonly name: string;
  readonly to: string;
  readonly nodes: ClusterNode[];
  readonly route: ClusterRoute | RegExp;
}
const cases: Case[] = [
  { name: 'a real node', to: '10.95.0.3', nodes: nodes('real', 'real'), route: { nodes: ['node-2'] } },
  { name: 'a pod of a real node', to: '10.244.2.7', nodes: nodes('real', 'real'), route: { nodes: ['node-2'] } },
  { name: 'a Service', to: '10.96.0.10', nodes: nodes('simulated', 'real'), route: { nodes: ['node-2'] } },
  { name: 'the API address', to: '10.95.0.1', nodes: nodes('real'), route: { nodes: ['node-1'] } },
  { name: 'a simulated pod', to: '10.244.1.7', nodes: nodes('simulated', 'real'), route: /node-1 are simulated/ },
  {
    name: 'a Service, with only simulated nodes',
    to: '10.96.0.10',
    nodes: nodes('simulated'),
    route: /no node has it/,
  },
  { name: 'a real node by IPv6', to: 'fd00:10:95::3', nodes: nodes('real', 'real'), route: { nodes: ['node-2'] } },
  {
    name: 'a pod of a real node by IPv6',
    to: 'fd00:10:244:2::7',
    nodes: nodes('real', 'real'),
    route: { nodes: ['node-2'] },
  },
  { name: 'a Service by IPv6', to: 'fd00:10:96::a', nodes: nodes('simulated', 'real'), route: { nodes: ['node-2'] } },
  { name: 'a simulated pod by IPv6', to: 'fd00:10:244:1::7', nodes: nodes('simulated'), route: /node-1 are simulated/ },
  {
    name: 'a simulated pod by its IPv4-mapped IPv6 address',
    to: '::ffff:10.244.1.7',
    nodes: nodes('simulated'),
    route: /node-1 are simulated/,
  },
  { name: 'a pod address that no node has', to: '10.244.9.7', nodes: nodes('real'), route: /no node has it/ },
  { name: 'a pod of containerd', to: '10.244.1.7', nodes: nodes('external'), route: 'machine' },
  { name: 'this machine', to: '127.0.0.1', nodes: nodes('real'), route: 'machine' },
  { name: 'an outside address', to: '203.0.113.5', nodes: nodes('real'), route: 'machine' },
  { name: 'an outside IPv6 address', to: '2001:db8::5', nodes: nodes('real'), route: 'machine' },
];
for (const { name, to, nodes, route } of cases) {
  void t.test(`routeTo: ${name}`, (t) => {
    const found = routeTo(to, nodes, ranges);
    if (route instanceof RegExp) t.match(found, { refusal: route });
    else t.strictSame(found, route);
    t.end();
  });
}

const outward = [
  { to: '203.0.113.5', isAllowed: true },
  { to: '192.168.1.10', isAllowed: true },
  { to: '10.244.1.7', isAllowed: false },
  { to: '10.96.0.1', isAllowed: false },
  { to: '10.95.0.2', isAllowed: false },
  { to: '127.0.0.1', isAllowed: false },
  { to: '127.9.9.9', isAllowed: false },
  { to: '0.0.0.0', isAllowed: false },
  { to: '169.254.169.254', isAllowed: false },
  { to: '224.0.0.1', isAllowed: false },
  { to: '255.255.255.255', isAllowed: false },
  { to: '2001:db8::5', isAllowed: true },
  { to: 'fd12::5', isAllowed: true },
  { to: 'fd00:10:244:1::7', isAllowed: false },
  { to: 'FD00:10:96:0:0:0:0:1', isAllowed: false },
  { to: 'fd00:10:95::2', isAllowed: false },
  { to: '::', isAllowed: false },
  { to: '0:0:0:0:0:0:0:1', isAllowed: false },
  { to: 'fe80::1', isAllowed: false },
  { to: 'fe80::1%eth0', isAllowed: false },
  { to: '2001:db8::5%eth0', isAllowed: false },
  { to: 'ff02::1', isAllowed: false },
  { to: 'fd00:ec2::254', isAllowed: false },
  { to: '::ffff:127.0.0.1', isAllowed: false },
  { to: '::ffff:7f00:1', isAllowed: false },
  { to: '::ffff:203.0.113.5', isAllowed: false },
  { to: '::127.0.0.1', isAllowed: false },
  { to: '64:ff9b::7f00:1', isAllowed: false },
  { to: '64:ff9b::10.96.0.1', isAllowed: false },
  { to: '64:ff9b:1::a60:1', isAllowed: false },
  { to: '2002:7f00:1::1', isAllowed: false },
  { to: '::1', isAllowed: false },
  { to: 'localhost', isAllowed: false },
  { to: '2130706433', isAllowed: false },
  { to: '0177.0.0.1', isAllowed: false },
];
for (const { to, isAllowed } of outward) {
  void t.test(`outwardRefusal: pods may${isAllowed ? '' : ' not'} connect to ${to}`, (t) => {
    t.equal(outwardRefusal(ranges)(to) === undefined, isAllowed);
    t.end();
  });
}
