import { podRangesOf } from '../../../api/pods/pod-ranges.ts';
import type { Node } from '../../../api/types/core-v1.ts';
import { nodes } from '../../../client/resources.ts';
import type { Controller, ControllerContext, NodeRanges } from '../controller-context.ts';
import { idleController } from '../idle-controller.ts';
import { reconciler } from '../reconciler.ts';
import { RangePool } from './range-pool.ts';

/** Finds pod CIDRs for a node that has none; undefined if none are available at the moment. */
export type ChooseRanges = (node: Node) => Promise<readonly string[] | undefined>;

const needsRanges = (node: Node): boolean => podRangesOf(node).length === 0 && !node.metadata?.deletionTimestamp;

/** Assigns each new node the pod CIDRs that `choose` returns. */
export function rangeController(context: ControllerContext, choose: ChooseRanges): Controller {
  const client = context.client.resource(nodes);
  const events = context.recorder('cidrAllocator');
  return reconciler(context, {
    name: 'node_ipam',
    for: nodes,
    only: needsRanges,
    async reconcile(node, name) {
      const ranges = await choose(node);
      if (ranges === undefined) {
        events.event(nodes, node, 'Normal', 'CIDRNotAvailable', `Node ${name} status is now: CIDRNotAvailable`);
        throw new Error(`no range is free for the pods of ${name}`);
      }
      // the uid makes the patch fail if the node has been recreated under the same name
      const change = { metadata: { uid: node.metadata?.uid }, spec: { podCIDR: ranges[0], podCIDRs: ranges } };
      await client.patch(name, 'merge', change);
      context.log.info({ node: name, ranges }, 'gave the node a range for its pods');
    },
  });
}

/** Divides the cluster's pod CIDRs among the nodes, like `--cidr-allocator-type=RangeAllocator`. */
function rangeAllocator(context: ControllerContext, ranges: NodeRanges): Controller {
  const pools = ranges.clusterCidrs.map((cidr, i) => new RangePool(cidr, ranges.maskSizes[i] ?? 0));
  const set = (owner: string, cidrs: readonly string[]): void => pools.forEach((pool) => pool.set(owner, cidrs));
  set('/services', ranges.serviceCidrs);
  const note = (node: Node): void => {
    // if the cached node shows no ranges, free nothing: the cache may lag behind our own assignment
    if (podRangesOf(node).length > 0) set(node.metadata?.name ?? '', podRangesOf(node));
  };
  context.informers.informer(nodes).addHandlers({
    added: note,
    updated: (_, node) => note(node),
    deleted: ({ metadata }) => set(metadata?.name ?? '', []),
  });
  return rangeController(context, ({ metadata }) => {
    const taken = pools.map((pool) => pool.take(metadata?.name ?? ''));
    return Promise.resolve(taken.every((range) => range !== undefined) ? taken : undefined);
  });
}

/** Without `--allocate-node-cidrs`, this controller is idle, and kubelets or other programs set the pod CIDRs. */
export function nodeIpamController(context: ControllerContext): Controller {
  const { nodeRanges } = context.settings;
  return nodeRanges === undefined ? idleController : rangeAllocator(context, nodeRanges);
}
