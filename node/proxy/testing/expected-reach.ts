/**
 * The clients that reach pod a under each NetworkPolicy. Pods a, b and r share a namespace, and c is in another. Only r
 * is on another node. Client x is not a pod. The node itself always reaches its pods.
 */
export const expected = {
  'without a policy, all clients reach the pod': 'a,b,c,r,x,node',
  'a policy without rules admits only the node and the pod itself': 'a,node',
  'ingress by podSelector': 'a,b,node',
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
  'after the last policy is removed, all clients reach the pod': 'a,b,c,r,x,node',
};
