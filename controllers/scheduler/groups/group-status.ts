import { conditionOf } from '../../../api/meta/conditions.ts';
import type { Condition } from '../../../api/types/meta-v1.ts';
import type { PodGroup } from '../../../api/types/scheduling-v1beta1.ts';
import { rfc3339, type Clock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import { ifFound, messageOf } from '../../../client/api-errors.ts';
import { retryOnConflict } from '../../../client/conflicts.ts';
import { podGroups } from '../../../client/resources.ts';
import { keyOf, type KubeClient } from '../../../client/types.ts';

const type = 'PodGroupInitiallyScheduled';

export type GroupState = Pick<Condition, 'reason' | 'message'> & { readonly isScheduled: boolean };

/** Returns the changed condition; undefined if there is nothing to write. Once the condition is True, it stays True. */
export function nextCondition(group: PodGroup, state: GroupState, now: string): Condition | undefined {
  const before = conditionOf(group, type);
  const status = state.isScheduled ? 'True' : 'False';
  if (before?.status === 'True' && !state.isScheduled) return undefined;
  const { reason, message } = state;
  if (before?.status === status && before.reason === reason && before.message === message) return undefined;
  const lastTransitionTime = before?.status === status ? before.lastTransitionTime : now;
  return { type, status, reason, message, lastTransitionTime, observedGeneration: group.metadata?.generation };
}

export async function reportGroup(
  group: PodGroup,
  state: GroupState,
  { client, clock, log }: { readonly client: KubeClient; readonly clock: Clock; readonly log: Log },
): Promise<void> {
  const { name = '', namespace, uid } = group.metadata ?? {};
  const resource = client.resource(podGroups);
  const write = async (latest: PodGroup): Promise<void> => {
    const condition = nextCondition(latest, state, rfc3339(clock.nowMs()));
    if (condition === undefined) return;
    // the resource version keeps an earlier report from overwriting a later one
    const metadata = { uid, resourceVersion: latest.metadata?.resourceVersion };
    await resource.patch(name, 'strategic', { metadata, status: { conditions: [condition] } }, namespace, 'status');
  };
  await ifFound(retryOnConflict(resource, group, write)).catch((error: unknown) => {
    log.warn({ podGroup: keyOf(group), error: messageOf(error) }, 'could not update the status of a pod group');
  });
}
