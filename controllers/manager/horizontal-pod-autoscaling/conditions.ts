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
  const status = isTrue ? 'True' : 'False';
  const before = conditions.find((condition) => condition.type === type);
  const lastTransitionTime = before?.status === status ? before.lastTransitionTime : now;
  const after = { type, status, reason, message, lastTransitionTime };
  return before === undefined ? [...conditions, after] : conditions.map((each) => (each === before ? after : each));
}
