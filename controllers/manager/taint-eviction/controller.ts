import type { Node, Pod, Taint } from '../../../api/types/core-v1.ts';
import { rfc3339 } from '../../../base/clock.ts';
import { nodes, pods } from '../../../client/resources.ts';
import { keyOf } from '../../../client/types.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { disruptPod } from '../disruption.ts';
import { podsByNode } from '../pods-by-node.ts';
import { reconciler } from '../reconciler.ts';
import { changed, watch } from '../watch.ts';
import { evictionTimeMs, noExecuteTaints } from './plan.ts';

const disruption = {
  reason: 'DeletionByTaintManager',
  message: 'Taint manager: deleting due to NoExecute taint',
  fail: false,
};

/** Many workers, because a failed node may have a hundred pods, which should all be evicted without delay. */
const workers = 50;

/** Deletes pods that do not tolerate a NoExecute taint of their node, or whose toleration has expired. */
export function taintEvictionController(context: ControllerContext): Controller {
  const { client, clock, informers } = context;
  const recorder = context.recorder('taint-eviction-controller');
  const machines = informers.informer(nodes).lister;
  const podsOn = podsByNode(informers);
  /** the NoExecute taints of each node. A taint without `timeAdded` has the time when we first saw it */
  const taintsByNode = new Map<string, Taint[]>();
  const taintsOf = (pod: Pod): Taint[] => taintsByNode.get(pod.spec?.nodeName ?? '') ?? [];

  const podsOfTainted = ({ metadata }: Node): string[] => {
    const name = metadata?.name ?? '';
    const firstSeen = ({ key, value }: Taint): string =>
      taintsByNode.get(name)?.find((old) => old.key === key && old.value === value)?.timeAdded ??
      new Date(clock.nowMs()).toISOString();
    const taints = noExecuteTaints(machines.get(name)).map((taint) => ({ timeAdded: firstSeen(taint), ...taint }));
    if (taints.length === 0) {
      taintsByNode.delete(name);
      return [];
    }
    taintsByNode.set(name, taints);
    return podsOn(name).map(keyOf);
  };

  return reconciler(context, {
    name: 'taint-eviction',
    workers,
    for: pods,
    only: (pod) => taintsOf(pod).length > 0,
    watches: [watch(nodes, { when: changed(({ spec }) => spec?.taints), wakes: podsOfTainted })],
    async reconcile(pod, key, _, correct) {
      if (pod.metadata?.deletionTimestamp) return undefined;
      const nowMs = clock.nowMs();
      const dueMs = evictionTimeMs(pod, taintsOf(pod), correct);
      if (dueMs === undefined) return undefined;
      // Check again when the eviction is due, because the taint or toleration may have changed by then.
      if (dueMs > nowMs) return { requeueAfterMs: dueMs - nowMs };
      recorder.event(pods, pod, 'Normal', 'TaintManagerEviction', `Marking for deletion Pod ${key}`);
      await disruptPod(client.resource(pods), pod, disruption, rfc3339(nowMs));
      return undefined;
    },
  });
}
