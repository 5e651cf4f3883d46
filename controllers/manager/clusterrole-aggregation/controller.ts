import { clusterRoles } from '../../../client/resources.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { reconciler } from '../reconciler.ts';
import { watch } from '../watch.ts';
import { aggregatedRules } from './plan.ts';

/** Fills each ClusterRole that has an `aggregationRule` with the rules of the roles that it selects. */
export function clusterRoleAggregationController(context: ControllerContext): Controller {
  const { lister } = context.informers.informer(clusterRoles);
  // A change to any role may affect any aggregating role, so reconcile all aggregating roles; there are few.
  const aggregating = (): string[] =>
    lister.list().flatMap(({ metadata, aggregationRule }) => (aggregationRule ? (metadata?.name ?? '') : []));
  return reconciler(context, {
    name: 'clusterrole-aggregation',
    workers: 5,
    for: clusterRoles,
    only: ({ aggregationRule }) => aggregationRule !== undefined,
    watches: [watch(clusterRoles, { wakes: aggregating })],
    async reconcile(role, name) {
      const rules = aggregatedRules(role, lister.list());
      if (rules !== undefined) await context.client.resource(clusterRoles).patch(name, 'merge', { rules });
    },
  });
}
