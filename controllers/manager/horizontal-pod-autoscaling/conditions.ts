import { setCondition } from '../../../api/meta/conditions.ts';
import type {
  HorizontalPodAutoscalerCondition as Condition,
  HorizontalPodAutoscalerConditionType as ConditionType,
} from '../../../api/types/autoscaling-v2.ts';
import type { Reason } from './limits.ts';

/** Returns the conditions with one of them updated. Its `lastTransitionTime` changes only if its status does. */
export function withCondition(
  conditions: readonly Condition[],
  type: ConditionType,
  isTrue: boolean,
  { reason, message }: Reason,
  now: string,
): Condition[] {
  return setCondition(conditions, { type, status: isTrue ? 'True' : 'False', reason, message }, now);
}
