/**
 * The expected result of each check, usually the names of the pods that answer. Pods a, b and c are on the proxy's
 * node, and pod r is on another node. `client` is the calling pod's address, `outside` that of an external client, and
 * `node` that of the node.
 */
const answersOf = (client: string, outside: string, node: string): Readonly<Record<string, string | RegExp>> => ({
  'each endpoint answers': 'a,b',
  'the node itself reaches the Service': 'a,b',
  'other ports of the address are refused': 'ECONNREFUSED',
  'an endpoint on another node sees the client’s address': `r ${client}`,
  'a node with two cards reaches an endpoint on another node': `r ${node}`,
  'a pod reaches itself through its Service': 'a',
  'a Service without endpoints refuses TCP': 'ECONNREFUSED',
  'a Service without endpoints refuses UDP': 'ECONNREFUSED',
  'a terminating endpoint serves if none is ready': 'a',
  'internalTrafficPolicy: Local': 'a',
  'internalTrafficPolicy: Local drops traffic without a local endpoint': 'silence',
  'ClientIP affinity keeps the endpoint': 'true',
  'affinity survives a proxy restart': 'true',
  'affinity ends when its endpoint is removed': 'true',
  'a node port routes to all nodes': 'a,r',
  'a node port masquerades the client': 'true',
  'externalTrafficPolicy: Local keeps the client’s address': `a ${outside}`,
  'Local drops external traffic without a local endpoint': 'silence',
  'externalTrafficPolicy: Local does not apply to traffic from pods (kubernetes#131765)': 'r',
  'a load balancer’s address answers': 'a',
  'loadBalancerSourceRanges blocks unlisted sources': 'silence',
  'loadBalancerSourceRanges admits listed sources': 'a',
  'an unlisted node that holds the load balancer’s address is blocked': 'silence',
  'a listed node that holds the load balancer’s address is admitted': 'a',
  'a listed node does not admit other sources': 'silence',
  'a source range may contain the load balancer’s address': 'a',
  'masquerading clears the mark': 'true',
  'masquerading chooses random ports': 'true',
  'UDP flows keep their endpoints': 'true',
  'UDP flows survive a proxy restart (kubernetes#122740)': 'true',
  'UDP flows of a removed endpoint move to another one': 'true',
  'other UDP flows do not move': 'true',
  'UDP flows are refused without endpoints (kubernetes#139628)': 'ECONNREFUSED',
  'UDP flows resume when an endpoint is added': 'b',
  'open connections to a removed pod end': 'ended',
  'external connections to a removed pod end': 'ended',
  'new connections to a removed pod fail at once': 'ECONNREFUSED',
  'the updated rules equal those computed from scratch': 'true',
  'a deleted Service leaves no rules': 'null',
});

export const expected = {
  IPv4: answersOf('10.244.1.5', '198.51.100.7', '10.95.0.2'),
  IPv6: answersOf('fd00:244:1::5', 'fd00:99::7', 'fd00:95::2'),
} as const;
