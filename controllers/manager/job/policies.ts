import type {
  PodFailurePolicy,
  PodFailurePolicyAction,
  PodFailurePolicyOnExitCodesRequirement,
  PodFailurePolicyRule,
  SuccessPolicy,
} from '../../../api/types/batch-v1.ts';
import type { ContainerStatus, Pod } from '../../../api/types/core-v1.ts';
import { keyOf } from '../../../client/types.ts';
import { IndexSet } from './index-set.ts';

/** A podFailurePolicy's verdict on a failed pod. If no rule matches, it has no `action`, and backoffLimit applies. */
export interface FailureVerdict {
  readonly action?: PodFailurePolicyAction;
  /** the reason, if the whole Job fails */
  readonly message?: string;
}

/** Returns the verdict of the first rule that matches the pod. */
export function judgeFailure(policy: PodFailurePolicy | undefined, pod: Pod): FailureVerdict {
  for (const [index, rule] of (policy?.rules ?? []).entries()) {
    const what = rule.onExitCodes ? exitOf(rule.onExitCodes, pod) : conditionOf(rule, pod);
    if (what === undefined) continue;
    const { action } = rule;
    return action === 'FailJob' ? { action, message: `${what} matching ${action} rule at index ${index}` } : { action };
  }
  return {};
}

export const isCounted = (policy: PodFailurePolicy | undefined, pod: Pod): boolean =>
  judgeFailure(policy, pod).action !== 'Ignore';

function exitOf(requirement: PodFailurePolicyOnExitCodesRequirement, pod: Pod): string | undefined {
  const { containerName, operator, values } = requirement;
  const matches = ({ name, state }: ContainerStatus): boolean => {
    const code = state?.terminated?.exitCode ?? 0;
    if (code === 0 || (containerName !== undefined && containerName !== name)) return false;
    return operator === 'In' ? values.includes(code) : operator === 'NotIn' && !values.includes(code);
  };
  const { containerStatuses = [], initContainerStatuses = [] } = pod.status ?? {};
  const found = [...containerStatuses, ...initContainerStatuses].find(matches);
  const code = found?.state?.terminated?.exitCode;
  return found && `Container ${found.name} for pod ${keyOf(pod)} failed with exit code ${code}`;
}

function conditionOf({ onPodConditions = [] }: PodFailurePolicyRule, pod: Pod): string | undefined {
  const found = pod.status?.conditions?.find(({ type, status }) =>
    onPodConditions.some((pattern) => pattern.type === type && (pattern.status ?? 'True') === status),
  );
  return found && `Pod ${keyOf(pod)} has condition ${found.type}`;
}

/** Names the first rule of the successPolicy that is met; undefined if none is. */
export function metSuccessRule(
  policy: SuccessPolicy | undefined,
  completions: number,
  succeeded: IndexSet,
): string | undefined {
  const index = (policy?.rules ?? []).findIndex(({ succeededIndexes, succeededCount = Infinity }) => {
    if (succeededIndexes === undefined) return succeeded.size >= succeededCount;
    const wanted = IndexSet.parse(succeededIndexes, completions);
    const met = succeeded.overlap(wanted);
    return wanted.size > 0 && (met === wanted.size || met >= succeededCount);
  });
  return index < 0 ? undefined : `Matched rules at index ${index}`;
}
