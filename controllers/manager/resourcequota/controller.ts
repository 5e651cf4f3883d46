import { overwriteStatus } from '../../../client/conflicts.ts';
import { resourceQuotas } from '../../../client/resources.ts';
import { combinedController } from '../combined.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { reconciler } from '../reconciler.ts';
import { changed } from '../watch.ts';
import { plannedStatus } from './plan.ts';
import { QuotaUsage, secondCheckMs } from './quota-usage.ts';

/**
 * Recomputes the usage of quotas: when a quota is new or changed, when a counted object is deleted or uses less quota,
 * and periodically. New objects trigger nothing here, because the admission plugin adds their usage.
 */
export function resourceQuotaController(context: ControllerContext): Controller {
  const usage = new QuotaUsage(context);
  const counter = reconciler(context, {
    name: 'resourcequota',
    workers: 5,
    for: resourceQuotas,
    // Ignore status updates, which come from this controller and from admission.
    when: changed(({ spec }) => spec),
    watches: [usage],
    resyncMs: context.settings.quotaSyncPeriodMs,
    async reconcile(quota) {
      const status = plannedStatus(quota, await usage.count(quota));
      if (status === undefined) return undefined;
      await overwriteStatus(context.client.resource(resourceQuotas), quota, status, ['/spec']);
      return { requeueAfterMs: secondCheckMs };
    },
  });
  // Stop `counter` and `usage` concurrently: `counter` may be waiting for an informer's first list, and only stopping
  // `usage` ends that wait.
  return combinedController(counter, usage);
}
