import type { User } from '../../api/meta/user.ts';

const nodesGroup = 'system:nodes';
const nodePrefix = 'system:node:';

/** Returns the node name (possibly '') from a kubelet's user name. Returns undefined for other users. */
export function nodeIdentity(user: User | undefined): string | undefined {
  if (user === undefined || !user.name.startsWith(nodePrefix) || !user.groups.includes(nodesGroup)) return undefined;
  return user.name.slice(nodePrefix.length);
}
