import type { Condition } from '../../../api/types/meta-v1.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import type { DeviceTaintRule, ResourceClaim, ResourceSlice } from '../../../api/types/resource-v1.ts';
import { devicesOf, evictionOf, selects, type DeviceView } from './plan.ts';

const conditionType = 'EvictionInProgress';

export interface RuleView extends DeviceView {
  /** pods with claims */
  readonly pods: readonly Pod[];
  readonly claims: readonly ResourceClaim[];
  readonly slices: readonly ResourceSlice[];
  /** the number of pods that the rule has evicted since this controller started */
  readonly evictedPods: number;
}

const counted = (count: number, one: string, many: string): string => `${count} ${count === 1 ? one : many}`;
const namespacesText = (pods: readonly Pod[]): string =>
  counted(new Set(pods.map(({ metadata }) => metadata?.namespace)).size, 'namespace', 'different namespaces');

const podsEvictedBy = (rule: DeviceTaintRule, view: RuleView): Pod[] =>
  view.pods.filter((pod) => evictionOf(pod, view)?.rules.has(rule.metadata?.uid ?? ''));

/** For a dry-run rule (effect None), describes what would happen if its effect were NoExecute. */
function forecast(rule: DeviceTaintRule, view: RuleView): string {
  const effective = { ...rule, spec: { ...rule.spec, taint: { ...rule.spec.taint!, effect: 'NoExecute' } } };
  const pools = Map.groupBy(view.slices, ({ spec }) => `${spec.driver}/${spec.pool.name}`);
  const published = [...pools.values()].flatMap((slices) => {
    const { driver = '', pool } = slices[0]?.spec ?? {};
    return devicesOf(slices).filter(({ name }) => selects(rule, { driver, pool: pool?.name ?? '', device: name }));
  });
  const allocated = view.claims
    .flatMap(({ status }) => status?.allocation?.devices?.results ?? [])
    .filter((result) => selects(rule, result));
  const pods = podsEvictedBy(rule, { ...view, rules: [effective] });
  return [
    `${counted(published.length, 'published device', 'published devices')} selected.`,
    `${counted(allocated.length, 'allocated device', 'allocated devices')} selected.`,
    `${counted(pods.length, 'pod', 'pods')} would be evicted in ${namespacesText(pods)} if the effect was NoExecute.`,
    'This information will not be updated again. Recreate the DeviceTaintRule to trigger an update.',
  ].join(' ');
}

function stateOf(rule: DeviceTaintRule, view: RuleView): Pick<Condition, 'status' | 'reason' | 'message'> {
  const effect = rule.spec.taint?.effect;
  if (effect === 'None') return { status: 'False', reason: 'NoEffect', message: forecast(rule, view) };
  if (effect !== 'NoExecute')
    return { status: 'False', reason: 'OtherEffect', message: 'Eviction only happens for the NoExecute effect.' };
  const pods = podsEvictedBy(rule, view);
  if (pods.length === 0)
    return { status: 'False', reason: view.evictedPods > 0 ? 'Completed' : 'NotStarted', message: '' };
  const message = `${counted(pods.length, 'pod needs', 'pods need')} to be evicted in ${namespacesText(pods)}.`;
  return { status: 'True', reason: 'PodsPendingEviction', message };
}

/** Returns a rule's status with the progress of its eviction; undefined if the status is already up to date. */
export function ruleStatus(rule: DeviceTaintRule, view: RuleView, now: string): DeviceTaintRule['status'] | undefined {
  const { status, reason, message } = stateOf(rule, view);
  const evicted = `${counted(view.evictedPods, 'pod', 'pods')} evicted since starting the controller.`;
  const next = {
    type: conditionType,
    status,
    reason,
    message: [message, view.evictedPods > 0 ? evicted : ''].filter((part) => part !== '').join(' '),
    observedGeneration: rule.metadata?.generation,
  };
  const conditions = rule.status?.conditions ?? [];
  const current = conditions.find(({ type }) => type === conditionType);
  const isSame =
    current !== undefined &&
    (['status', 'reason', 'message', 'observedGeneration'] as const).every((field) => current[field] === next[field]);
  if (isSame) return undefined;
  return { conditions: [...conditions.filter((other) => other !== current), { ...next, lastTransitionTime: now }] };
}
