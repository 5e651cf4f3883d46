import { parseTime } from '../../../api/meta/time.ts';
import type { Condition } from '../../../api/types/meta-v1.ts';
import type { ResourceClaim } from '../../../api/types/resource-v1.ts';

/** kube-scheduler's default bindingTimeout */
export const bindingMsDefault = 600_000;

const isTrue = (conditions: readonly Condition[] | undefined, wanted: string): boolean =>
  conditions?.some(({ type, status }) => type === wanted && status === 'True') === true;

/**
 * Returns whether the claim's devices are prepared. Some devices must be prepared (for example, attached to the node)
 * before a pod may use them. Their driver reports the result in the claim's status.
 */
export function bindingState(
  { status }: ResourceClaim,
  nowMs: number,
  msMax = bindingMsDefault,
): 'ready' | 'waiting' | 'failed' {
  const slow = (status?.allocation?.devices?.results ?? []).filter(
    ({ bindingConditions }) => bindingConditions?.length,
  );
  const reports = slow.map((result) => ({
    result,
    conditions: status?.devices?.find(
      ({ driver, pool, device }) => driver === result.driver && pool === result.pool && device === result.device,
    )?.conditions,
  }));
  if (
    reports.some(({ result, conditions }) => result.bindingFailureConditions?.some((each) => isTrue(conditions, each)))
  )
    return 'failed';
  if (reports.every(({ result, conditions }) => result.bindingConditions?.every((each) => isTrue(conditions, each))))
    return 'ready';
  const since = status?.allocation?.allocationTimestamp;
  const isLate = since !== undefined && nowMs - parseTime(since).seconds * 1000 > msMax;
  return isLate ? 'failed' : 'waiting';
}
