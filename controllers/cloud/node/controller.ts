import { isDeepStrictEqual } from 'node:util';
import { retryOnConflict } from '../../../client/conflicts.ts';
import { nodes } from '../../../client/resources.ts';
import type { Controller, ControllerContext } from '../../manager/controller-context.ts';
import { reconciler } from '../../manager/reconciler.ts';
import type { CloudSettings } from '../cloud-settings.ts';
import type { Instances } from '../provider.ts';
import { isUninitialized, needsMetadata, planNode } from './plan.ts';

/** Copies labels and addresses from the cloud provider to each node, and removes the `uninitialized` taint. */
export function cloudNodeController(
  context: ControllerContext,
  instances: Instances,
  { nodeStatusPeriodMs }: CloudSettings,
): Controller {
  const client = context.client.resource(nodes);
  const events = context.recorder('cloud-node-controller');
  return reconciler(context, {
    name: 'cloud_nodes',
    for: nodes,
    only: ({ metadata }) => metadata?.deletionTimestamp === undefined,
    when: (node, before) =>
      before === undefined ||
      needsMetadata(node) ||
      !isDeepStrictEqual(node.status?.addresses, before.status?.addresses),
    async reconcile(node, name) {
      const metadata = await instances.metadata(node);
      if (metadata === undefined) {
        const text = 'The node stays uninitialized: instances.metadata() of the cloud provider returned undefined';
        if (isUninitialized(node)) events.event(nodes, node, 'Warning', 'InstanceNotFound', text);
        return undefined;
      }
      await retryOnConflict(client, node, async (latest) => {
        const { object, status } = planNode(latest, metadata);
        // write the addresses first: once the taint is gone, pods may be scheduled and need them
        if (status) await client.patch(name, 'merge', { status }, '', 'status');
        if (object) await client.patch(name, 'merge', object);
        if (object?.spec?.taints) events.event(nodes, node, 'Normal', 'Synced', 'Node synced successfully');
      });
      return nodeStatusPeriodMs === undefined ? undefined : { requeueAfterMs: nodeStatusPeriodMs };
    },
  });
}
