import type { ServiceCIDR } from '../../../api/types/networking-v1.ts';
import { rfc3339 } from '../../../base/clock.ts';
import { ifFound } from '../../../client/api-errors.ts';
import { replaceLists } from '../../../client/conflicts.ts';
import { ipAddresses, serviceCidrs } from '../../../client/resources.ts';
import { keyOf } from '../../../client/types.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { reconciler } from '../reconciler.ts';
import { watch } from '../watch.ts';
import { finalizer, isAllocated, planRange, rangeCanAllocate, rangesOverlap, type RangeStep } from './plan.ts';

const isLeaving = ({ metadata }: ServiceCIDR): boolean => metadata?.deletionTimestamp !== undefined;

/**
 * Sets each ServiceCIDR's Ready condition, which tells API servers that they may allocate from that range. A finalizer
 * delays the deletion of a ServiceCIDR while a Service needs it.
 */
export function serviceCidrController(context: ControllerContext): Controller {
  const { client, clock, informers } = context;
  const ranges = informers.informer(serviceCidrs, { mayBeUnknown: true });
  const addresses = informers.informer(ipAddresses, { mayBeUnknown: true });
  const resource = client.resource(serviceCidrs);
  const rangesWhere = (isConcerned: (range: ServiceCIDR) => boolean): string[] =>
    ranges.lister.list().filter(isConcerned).map(keyOf);

  const carryOut = async (range: ServiceCIDR, step: Exclude<RangeStep, { action: 'wait' }>): Promise<void> => {
    const { finalizers = [] } = range.metadata ?? {};
    if (step.action === 'report') {
      const condition = { type: 'Ready', lastTransitionTime: rfc3339(clock.nowMs()), ...step.ready };
      const others = (range.status?.conditions ?? []).filter(({ type }) => type !== condition.type);
      await replaceLists(resource, range, 'status', { conditions: [...others, condition] }, [
        '/metadata/deletionTimestamp',
      ]);
      return;
    }
    const others = finalizers.filter((each) => each !== finalizer);
    const next = step.action === 'protect' ? [...others, finalizer] : others;
    await replaceLists(resource, range, 'metadata', { finalizers: next });
  };

  return reconciler(context, {
    name: 'servicecidrs',
    for: ranges,
    watches: [
      // A range that is being deleted can lose its finalizer once a new range covers its allocated addresses.
      watch(ranges, { on: ['added'], wakes: (range) => rangesWhere((other) => rangesOverlap(range, other)) }),
      watch(addresses, {
        on: ['added', 'deleted'],
        when: isAllocated,
        wakes: ({ metadata }) =>
          rangesWhere((range) => isLeaving(range) && rangeCanAllocate(range, metadata?.name ?? '')),
      }),
    ],
    async reconcile(range, _key, _signal, correct) {
      const step = planRange(range, ranges.lister.list(), addresses.lister.list(), clock.nowMs(), correct);
      if (step?.action === 'wait') return { requeueAfterMs: step.ms };
      if (step !== undefined) await ifFound(carryOut(range, step));
      return undefined;
    },
  });
}
