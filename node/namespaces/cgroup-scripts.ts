import { readFileSync } from 'node:fs';
import { agentsCgroup } from '../../base/system/cgroup-mounts.ts';
import { withArguments } from './init-process.ts';

/**
 * The name prefix of the container that encloses all nodes. runc names the container's cgroup after the container, and
 * creates it as a sibling of runc's own cgroup.
 */
export const nodesContainer = 'kuorum-nodes';

const enterCgroups = readFileSync(new URL('./enter-cgroups.sh', import.meta.url), 'utf8');

/**
 * Each node has its own cgroups, because all kubelets use the same cgroup names, such as `kubepods`.
 * A node sees its cgroups at the usual path:
 *
 *     version 1: /sys/fs/cgroup/memory/kubepods      is /sys/fs/cgroup/memory/kuorum-1f2e/node-1/kubepods of the machine
 *     version 2: processes of the node are in …/kuorum-1f2e/node-1/kuorum-agents, and its pods in a sibling cgroup
 *
 * An ordinary user may be unable to create cgroups. In that case, no resource limits apply.
 */
export const ownCgroups = (cluster: string, node: string): string =>
  withArguments(enterCgroups, [cluster, node, agentsCgroup, nodesContainer]);

/** Returns a shell command that removes a cluster's empty cgroups. */
export const removeCgroups = (cluster: string): string =>
  `find /sys/fs/cgroup/${cluster} /sys/fs/cgroup/*/${cluster} -depth -type d -exec rmdir {} ';' 2>/dev/null`;
