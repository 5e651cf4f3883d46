/**
 * The clients that reach pod a under each NetworkPolicy. Pods a, b and r share a namespace, and c is in another. Only r
 * is on another node. Client x is not a pod. The node itself always reaches its pods.
 */
export const expected = {
  'without a policy, all clients reach the pod': 'a,b,c,r,x,node',
  'a policy without rules admits only the node and the pod itself': 'a,node',
  'ingress by podSelector': 'a,b,node',
  'ingress by 100 blocks at 70 ports': 'a,r,node',
  'ingress by namespaceSelector': 'a,c,node',
  'ingress by both selectors': 'a,r,node',
  'ingress by an ipBlock with an exception': 'a,r,x,node',
  'ingress to the pod’s port': 'a,b,c,r,x,node',
  'ingress to another port only': 'a,node',
  'ingress to a named port': 'a,b,c,r,x,node',
  'ingress to a port range': 'a,b,c,r,x,node',
  'ingress by another protocol only': 'a,node',
  'traffic that one of two policies allows': 'a,b,node',
  'a pod whose egress is denied cannot connect': 'a,c,r,x,node',
  'egress by podSelector and named port': 'a,b,c,r,x,node',
  'the egress rule blocks traffic to an unselected pod': 'c,r,x,node',
  'ingress through a host port': 'r',
  'a denied client does not reach the runtime instead': 'silence',
  'the node reaches a host port through the runtime': 'node 10.95.0.2',
  'a pod reaches its own host port through the runtime': 'node 10.244.1.3',
  'egress to a host port': 'c,r,x',
  'a host port with a hostIP counts as the pod’s port': 'b,c,r,x',
  'a host port at localhost stays inside the node': '',
  'a UDP flow follows a host port to its next pod': 'a 10.244.2.3, b 10.244.2.3',
  'after the last policy is removed, all clients reach the pod': 'a,b,c,r,x,node',
};
