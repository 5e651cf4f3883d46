import { isReady } from '../../../api/meta/conditions.ts';
import type { Node } from '../../../api/types/core-v1.ts';
import { ifFound } from '../../../client/api-errors.ts';
import { replaceLists } from '../../../client/conflicts.ts';
import { nodes } from '../../../client/resources.ts';
import type { Controller, ControllerContext } from '../../manager/controller-context.ts';
import { reconciler } from '../../manager/reconciler.ts';
import type { CloudSettings } from '../cloud-settings.ts';
import type { Instances } from '../provider.ts';
import { needsCheck, planLifecycle } from './plan.ts';

/** Deletes Nodes whose machine is gone, and marks those whose machine is switched off. */
export function cloudNodeLifecycleController(
  context: ControllerContext,
  instances: Instances,
  { nodeMonitorPeriodMs }: CloudSettings,
): Controller {
  const client = context.client.resource(nodes);
  const events = context.recorder('cloud-node-lifecycle-controller');

  const machineOf = async (node: Node): Promise<'runs' | 'off' | 'gone'> => {
    if (isReady(node)) return 'runs';
    if (!(await instances.exists(node))) return 'gone';
    return (await instances.isShutDown(node)) ? 'off' : 'runs';
  };

  return reconciler(context, {
    name: 'cloud_node_lifecycle',
    for: nodes,
    only: needsCheck,
    async reconcile(node, name) {
      const action = planLifecycle(node, await machineOf(node));
      const { uid } = node.metadata ?? {};
      if (action === 'delete') {
        const text = `Deleting node ${name} because it does not exist in the cloud provider`;
        events.event(nodes, node, 'Normal', 'DeletingNode', text);
        await ifFound(client.delete(name, '', { preconditions: { uid } }));
        return undefined;
      }
      if (action !== 'none') {
        await replaceLists(client, node, 'spec', { taints: action.taints }, ['/status/conditions']);
      }
      return isReady(node) ? undefined : { requeueAfterMs: nodeMonitorPeriodMs };
    },
  });
}
