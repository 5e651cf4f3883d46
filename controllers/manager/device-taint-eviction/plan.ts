import { newestSlices } from '../../../api/kinds/resource/newest-slices.ts';
import { claimsOfPod, isOwnedBy, isReservedFor } from '../../../api/pods/pod-resource-claims.ts';
import { tolerates } from '../../../api/pods/tolerations.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import type {
  Device,
  DeviceRequestAllocationResult,
  DeviceTaint,
  DeviceTaintRule,
  DeviceToleration,
  ResourceClaim,
  ResourceSlice,
} from '../../../api/types/resource-v1.ts';
import { asStored, type CorrectTime } from '../../../base/time/stored-times.ts';

export interface DeviceView {
  readonly claimNamed: (namespace: string | undefined, name: string) => ResourceClaim | undefined;
  /** the slices of a driver's pool */
  readonly slicesOf: (driver: string, pool: string) => readonly ResourceSlice[];
  readonly rules: readonly DeviceTaintRule[];
  readonly correct?: CorrectTime;
}

export interface Eviction {
  /** ms since 1970 */
  readonly dueMs: number;
  /** the uids of the DeviceTaintRules that cause the eviction; empty if only the driver has tainted the device */
  readonly rules: ReadonlySet<string>;
}

type NamedDevice = Pick<DeviceRequestAllocationResult, 'driver' | 'pool' | 'device'>;

/**
 * True if the device matches the rule's selector. A field that the selector omits matches any value.
 * A rule without a selector selects no device.
 */
export function selects({ spec }: DeviceTaintRule, { driver, pool, device }: NamedDevice): boolean {
  const selector = spec.deviceSelector;
  const fits = (wanted: string | undefined, name: string): boolean => wanted === undefined || wanted === name;
  return (
    selector !== undefined &&
    fits(selector.driver, driver) &&
    fits(selector.pool, pool) &&
    fits(selector.device, device)
  );
}

export const devicesOf = (pool: readonly ResourceSlice[]): Device[] =>
  newestSlices(pool).flatMap(({ spec }) => spec.devices ?? []);

/** Returns when a taint forces pods to stop using a device; undefined if the taint is tolerated forever. */
function dueMsOf(
  taint: DeviceTaint,
  tolerations: readonly DeviceToleration[] = [],
  correct = asStored,
): number | undefined {
  // `correct` turns a future time into now, but a user may schedule a taint. Correcting 0 gives only the clock's jumps
  const jumpsMs = correct(`${taint.key}@${taint.timeAdded}`, 0);
  const addedMs = (Date.parse(taint.timeAdded ?? '') || 0) + jumpsMs;
  const matching = tolerations.filter((toleration) => tolerates(toleration, taint));
  if (matching.length === 0) return addedMs;
  const seconds = Math.min(...matching.map(({ tolerationSeconds }) => tolerationSeconds ?? Infinity));
  const isForever = matching.some(({ tolerationSeconds }) => tolerationSeconds === undefined);
  return isForever ? undefined : addedMs + Math.max(0, seconds) * 1000;
}

/** Returns the earliest eviction that the taints of a claim's devices cause; undefined if they cause none. */
function evictionOfClaim({ status }: ResourceClaim, view: DeviceView): Eviction | undefined {
  const rules = new Set<string>();
  let dueMs = Infinity;
  for (const result of status?.allocation?.devices?.results ?? []) {
    const device = devicesOf(view.slicesOf(result.driver, result.pool)).find(({ name }) => name === result.device);
    const own = (device?.taints ?? []).map((taint) => ({ taint, rule: undefined }));
    const ruled = view.rules
      .filter((rule) => selects(rule, result))
      .map(({ spec, metadata }) => ({ taint: spec.taint, rule: metadata?.uid }));
    for (const { taint, rule } of [...own, ...ruled]) {
      const due = taint?.effect === 'NoExecute' ? dueMsOf(taint, result.tolerations, view.correct) : undefined;
      if (due === undefined) continue;
      dueMs = Math.min(dueMs, due);
      if (rule !== undefined) rules.add(rule);
    }
  }
  return dueMs === Infinity ? undefined : { dueMs, rules };
}

/** Returns when and why a pod must leave its node; undefined if it may stay. */
export function evictionOf(pod: Pod, view: DeviceView): Eviction | undefined {
  if (!pod.spec?.nodeName || pod.metadata?.deletionTimestamp) return undefined;
  const evictions = claimsOfPod(pod).flatMap(({ name, isOwn }) => {
    const claim = view.claimNamed(pod.metadata?.namespace, name);
    if (claim === undefined || !isReservedFor(claim, pod) || (isOwn && !isOwnedBy(claim, pod))) return [];
    return evictionOfClaim(claim, view) ?? [];
  });
  if (evictions.length === 0) return undefined;
  return {
    dueMs: Math.min(...evictions.map(({ dueMs }) => dueMs)),
    rules: new Set(evictions.flatMap(({ rules }) => [...rules])),
  };
}
