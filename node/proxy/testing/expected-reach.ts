/**
 * The clients that reach pod a in namespace x, by policy. On the same node are b in x and c in y; r in x is on another
 * one, client x is not a pod, and the node itself always reaches its pods.
 */
export const expected = {
  'without a policy all reach the pod': 'a,b,c,r,x,node',
  'a policy without rules leaves the node and the pod itself': 'a,node',
  'pods by their labels': 'a,b,node',
  'pods of other namespaces': 'a,c,node',
  'pods by both': 'a,r,node',
  'an address block with an exception': 'a,r,x,node',
  'a port': 'a,b,c,r,x,node',
  'another port': 'a,node',
  'a port by its name': 'a,b,c,r,x,node',
  'a range of ports': 'a,b,c,r,x,node',
  'another protocol': 'a,node',
  'traffic that one of two policies allows': 'a,b,node',
  'not from pods whose egress is closed': 'a,c,r,x,node',
  'egress to pods by their labels and a port’s name': 'a,b,c,r,x,node',
  'and to no other pod': 'c,r,x,node',
  'all again once there is none': 'a,b,c,r,x,node',
};
