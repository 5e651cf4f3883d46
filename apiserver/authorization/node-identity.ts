import type { User } from '../../api/meta/user.ts';

const nodesGroup = 'system:nodes';
const nodePrefix = 'system:node:';

/** Returns the node of a kubelet's user; '' if the user's name ends after `system:node:`, undefined for other users. */
export function nodeIdentity(user: User | undefined): string | undefined {
  if (user === undefined || !user.name.startsWith(nodePrefix) || !user.groups.includes(nodesGroup)) return undefined;
  return user.name.slice(nodePrefix.length);
}
