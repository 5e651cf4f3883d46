import { qosClassOf } from '../../../api/pods/qos-class.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import type { PodRecord } from './pod-record.ts';
import { allocatedPod } from './resize.ts';

/** A pod to which the node has allocated resources. */
export type Holder = Pick<PodRecord, 'allocated' | 'resizePending' | 'resizeWaitsSinceMs'> & { readonly pod: Pod };

/** Returns the pod with its currently allocated resources in place of the desired ones. */
export const heldBy = ({ pod, allocated }: Holder): Pod => allocatedPod(pod, allocated);

const priorityOf = ({ pod }: Holder): number => pod.spec?.priority ?? 0;
const isGuaranteed = ({ pod }: Holder): number => Number(qosClassOf(pod) === 'Guaranteed');
const sinceOf = ({ resizeWaitsSinceMs }: Holder): number => resizeWaitsSinceMs ?? Number.MAX_SAFE_INTEGER;

const byTurn = (a: Holder, b: Holder): number =>
  priorityOf(b) - priorityOf(a) || isGuaranteed(b) - isGuaranteed(a) || sinceOf(a) - sinceOf(b);

/**
 * Returns the other pods with the resources that they will hold once the deferred resizes ahead of `own` are granted.
 * Deferred resizes are ordered by priority, then Guaranteed pods first, then by waiting time.
 */
export function othersAfterEarlierResizes(
  own: Holder,
  others: readonly Holder[],
  fits: (pod: Pod, beside: readonly Pod[]) => boolean,
): Pod[] {
  const held = new Map(others.map((other) => [other, heldBy(other)]));
  const ownNow = heldBy(own);
  const earlier = others.filter((other) => other.resizePending?.reason === 'Deferred' && byTurn(other, own) < 0);
  for (const other of earlier.toSorted(byTurn)) {
    const beside = [...held].flatMap(([holder, pod]) => (holder === other ? [] : [pod]));
    if (fits(other.pod, [ownNow, ...beside])) held.set(other, other.pod);
  }
  return [...held.values()];
}
