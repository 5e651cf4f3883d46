import { conditionOf, isReady } from '../../../api/meta/conditions.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { rfc3339 } from '../../../base/clock.ts';
import { isNotFound } from '../../../client/api-errors.ts';
import { replaceLists } from '../../../client/conflicts.ts';
import { nodes, pods } from '../../../client/resources.ts';
import type { ControllerContext } from '../controller-context.ts';
import type { Reconciler } from '../key-reconciler.ts';
import { podsByNode } from '../pods-by-node.ts';
import { reconciler } from '../reconciler.ts';

/**
 * When a node stops sending heartbeats, sets its pods' Ready condition to False, so that Services send them no traffic.
 * A node that reports Ready=False still has a kubelet, which knows best whether its pods are ready.
 */
export function unreadyPodsController(context: ControllerContext): Reconciler {
  const { client, clock, informers } = context;
  const recorder = context.recorder('node-controller');
  const podsOn = podsByNode(informers);

  async function mark(pod: Pod, now: string): Promise<void> {
    const conditions = (pod.status?.conditions ?? []).map((condition) =>
      condition.type === 'Ready' ? { ...condition, status: 'False', lastTransitionTime: now } : condition,
    );
    try {
      await replaceLists(client.resource(pods), pod, 'status', { conditions });
      recorder.event(pods, pod, 'Warning', 'NodeNotReady', 'Node is not ready');
    } catch (error) {
      if (!isNotFound(error)) throw error;
    }
  }

  return reconciler(context, {
    name: 'node-lifecycle-pods',
    for: nodes,
    only: (node) => conditionOf(node, 'Ready')?.status === 'Unknown',
    async reconcile(_, name) {
      const now = rfc3339(clock.nowMs());
      await Promise.all(
        podsOn(name)
          .filter(isReady)
          .map((pod) => mark(pod, now)),
      );
    },
  });
}
