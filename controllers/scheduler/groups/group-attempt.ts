/** Decides whether enough pods of a group fit. It has no side effects: the caller finds and reserves the nodes. */
import type { Unschedulable } from '../choose-node.ts';
import type { PodInfo } from '../framework.ts';

export interface GroupCounts {
  readonly minCount: number;
  /** the number of the group's pods that already have a node */
  readonly scheduled: number;
}

export interface GroupOutcome {
  /** why this attempt binds none of the group's pods; undefined if it binds some */
  readonly refusal: string | undefined;
  /** the pods that fit nowhere, and why */
  readonly refused: ReadonlyMap<PodInfo, Unschedulable>;
}

const unschedulable = 'pod group is unschedulable';

function shortfall({ minCount, scheduled }: GroupCounts, remaining: number): string | undefined {
  if (scheduled + remaining >= minCount) return undefined;
  return `minCount (${minCount}) cannot be satisfied: ${scheduled} scheduled, ${remaining} remaining`;
}

/**
 * Yields one pod after another. The caller reserves a node for the pod and calls `next()`, or calls `next(reason)` if
 * no node fits. The attempt ends as soon as the group can no longer reach `minCount`:
 *
 *     minCount 3, room for one:  a → node, b → no room, c → no room, d is not tried
 */
export function* attemptGroup(
  pods: readonly PodInfo[],
  { minCount, scheduled }: GroupCounts,
): Generator<PodInfo, GroupOutcome, Unschedulable | undefined> {
  const refused = new Map<PodInfo, Unschedulable>();
  const early = shortfall({ minCount, scheduled }, pods.length);
  if (early !== undefined) return { refusal: `${unschedulable}, ${early}`, refused };
  let placed = 0;
  for (const [i, pod] of pods.entries()) {
    const reason = yield pod;
    if (reason === undefined) placed++;
    else refused.set(pod, reason);
    const refusal = shortfall({ minCount, scheduled: scheduled + placed }, pods.length - i - 1);
    if (refusal !== undefined) return { refusal, refused };
  }
  return { refusal: placed === 0 ? unschedulable : undefined, refused };
}

/**
 * Returns the message for a pod's status after a failed attempt. If this pod did fit on a node, the message includes
 * `preemption`, the result of the search for victims.
 */
export function refusalOf(
  pod: PodInfo,
  wasPlaced: boolean,
  { refusal = '', refused }: GroupOutcome,
  preemption: { readonly text: string; readonly helps: boolean },
): string {
  if (!wasPlaced) return refused.get(pod)?.message ?? refusal;
  const whole = [refusal, preemption.text].filter(Boolean).join(', ');
  return preemption.helps ? whole : `${unschedulable}, ${whole}`;
}
