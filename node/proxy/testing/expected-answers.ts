/**
 * The endpoints that clients of a Service reach.
 * Pods a, b and c are on the node of the proxy, r is on another one, and x is not a pod.
 */
const answersOf = (client: string, outside: string): Readonly<Record<string, string | RegExp>> => ({
  'each endpoint answers': 'a,b',
  'the node is a client, too': 'a,b',
  'other ports of the address are refused': 'ECONNREFUSED',
  'an endpoint on another node sees the client': `r ${client}`,
  'a pod reaches itself': 'a',
  'a Service without endpoints refuses': 'ECONNREFUSED',
  'the same by UDP': 'ECONNREFUSED',
  'an endpoint that ends serves while there is no other': 'a',
  'internalTrafficPolicy: Local': 'a',
  'the same without a local endpoint': 'silence',
  'ClientIP affinity keeps the endpoint': 'true',
  'also by a proxy that starts anew': 'true',
  'until it is gone': 'true',
  'a node port routes to all nodes': 'a,r',
  'and the answer comes back by this one': 'true',
  'externalTrafficPolicy: Local keeps the address': `a ${outside}`,
  'and drops what others could answer': 'silence',
  'but not from pods (kubernetes#131765)': 'r',
  'a load balancer’s address': 'a',
  'is closed to other sources': 'silence',
  'and open to these': 'a',
  'UDP flows keep their endpoints': 'true',
  'also when the proxy starts anew (kubernetes#122740)': 'true',
  'flows of an endpoint that is gone move': 'true',
  'and all others stay': 'true',
  'without endpoints they are refused (kubernetes#139628)': 'ECONNREFUSED',
  'and served again': 'b',
  'connections to a pod that is gone end': 'ended',
  'also those from other nodes': 'ended',
  'new ones fail at once': 'ECONNREFUSED',
  'after all changes the rules equal those computed from nothing': 'true',
  'nothing is left of a Service that is gone': 'null',
});

export const expected = {
  IPv4: answersOf('10.244.1.5', '198.51.100.7'),
  IPv6: answersOf('fd00:244:1::5', 'fd00:99::7'),
} as const;
