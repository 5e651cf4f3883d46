import type { Pod } from '../../../api/types/core-v1.ts';
import { rfc3339 } from '../../../base/clock.ts';
import { isNotFound } from '../../../client/api-errors.ts';
import { nodes, pods } from '../../../client/resources.ts';
import { keyOf } from '../../../client/types.ts';
import type { ControllerContext } from '../controller-context.ts';
import type { Reconciler } from '../key-reconciler.ts';
import { isPodReady } from '../pod-state.ts';
import { podsByNode } from '../pods-by-node.ts';
import { reconciler } from '../reconciler.ts';
import { conditionOf, readyStatus } from './plan.ts';

/** When a node is not ready, sets its pods' Ready condition to False, so that Services send them no traffic. */
export function unreadyPodsController(context: ControllerContext): Reconciler {
  const { client, clock, informers } = context;
  const recorder = context.recorder('node-controller');
  const podsOn = podsByNode(informers);
  /**
   * Nodes that reported themselves as not ready and whose pods we have not marked unready yet. We mark them only once:
   * such a node's kubelet is still alive, and we must not override it if it reports them ready again.
   */
  const reported = new Set<string>();

  async function mark(pod: Pod, now: string): Promise<void> {
    const conditions = (pod.status?.conditions ?? []).map((condition) =>
      condition.type === 'Ready' ? { ...condition, status: 'False', lastTransitionTime: now } : condition,
    );
    try {
      await client.resource(pods).updateStatus({ ...pod, status: { ...pod.status, conditions } });
      recorder.event(pods, pod, 'Warning', 'NodeNotReady', 'Node is not ready');
    } catch (error) {
      if (!isNotFound(error)) throw error;
    }
  }

  return reconciler(context, {
    name: 'node-lifecycle-pods',
    for: nodes,
    only: ({ metadata }) => metadata?.deletionTimestamp === undefined,
    when(node, before) {
      if (before && readyStatus(before) === 'True' && readyStatus(node) === 'False') reported.add(keyOf(node));
      return readyStatus(node) !== 'True';
    },
    async reconcile(node, name) {
      if (conditionOf(node, 'Ready')?.status !== 'Unknown' && !reported.has(name)) return;
      const now = rfc3339(clock.nowMs());
      await Promise.all(
        podsOn(name)
          .filter(isPodReady)
          .map((pod) => mark(pod, now)),
      );
      reported.delete(name);
    },
    forget: (name) => reported.delete(name),
  });
}
