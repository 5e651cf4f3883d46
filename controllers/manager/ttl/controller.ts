import type { Node } from '../../../api/types/core-v1.ts';
import { ifFound } from '../../../client/api-errors.ts';
import { nodes } from '../../../client/resources.ts';
import { keyOf } from '../../../client/types.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { reconciler } from '../reconciler.ts';
import { watch } from '../watch.ts';
import { TtlSteps } from './plan.ts';

const annotation = 'node.alpha.kubernetes.io/ttl';

/** Annotates nodes to tell their kubelets how long they may cache Secrets and ConfigMaps. */
export function ttlController(context: ControllerContext): Controller {
  const { lister } = context.informers.informer(nodes);
  const steps = new TtlSteps();
  let ttl = '0';
  const isOutdated = ({ metadata }: Node): boolean => metadata?.annotations?.[annotation] !== ttl;
  /** Computes the TTL for the current number of nodes. If the TTL has changed, returns the nodes to update. */
  const outdatedNodes = (): string[] => {
    const next = String(steps.ttlSeconds(lister.size));
    if (next === ttl) return [];
    ttl = next;
    return lister.list().filter(isOutdated).map(keyOf);
  };
  return reconciler(context, {
    name: 'ttlcontroller',
    for: nodes,
    only: isOutdated,
    watches: [watch(nodes, { on: ['added', 'deleted'], wakes: outdatedNodes })],
    async reconcile(_, name) {
      await ifFound(
        context.client.resource(nodes).patch(name, 'merge', { metadata: { annotations: { [annotation]: ttl } } }),
      );
    },
  });
}
