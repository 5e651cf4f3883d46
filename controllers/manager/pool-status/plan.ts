import { errorBytesMax } from '../../../api/kinds/resource/pool-status-validation.ts';
import type {
  Device,
  DeviceTaint,
  DeviceTaintRule,
  ResourceClaim,
  ResourceSlice,
} from '../../../api/types/resource-v1.ts';
import type {
  PoolStatus,
  ResourcePoolStatusRequest,
  ResourcePoolStatusRequestSpec,
  ResourcePoolStatusRequestStatus,
} from '../../../api/types/resource-v1alpha3.ts';
import { truncatedToBytes } from '../../../base/text/truncated.ts';
import { selects } from '../device-taint-eviction/plan.ts';
import { devicePools, type DevicePool } from './device-pool.ts';
import { partitionSummary } from './partition-summary.ts';
import { shareableSummary } from './shareable-summary.ts';

const answeredMs = 3_600_000;
const pendingMs = 24 * 3_600_000;
const poolsDefault = 100;

export interface Devices {
  readonly slices: readonly ResourceSlice[];
  readonly claims: readonly ResourceClaim[];
  readonly rules: readonly DeviceTaintRule[];
}

const keepsPodsAway = (taint: DeviceTaint | undefined): boolean =>
  taint?.effect === 'NoSchedule' || taint?.effect === 'NoExecute';

function statusOf(
  pool: DevicePool,
  rules: readonly DeviceTaintRule[],
  { defaultPartitionTypeAttribute }: ResourcePoolStatusRequestSpec,
): PoolStatus {
  const { driver, name, slices, inUse } = pool;
  const isUnavailable = ({ taints, name: device }: Device): boolean =>
    taints?.some(keepsPodsAway) === true ||
    rules.some((rule) => keepsPodsAway(rule.spec.taint) && selects(rule, { driver, pool: name, device }));
  const devices = slices.flatMap(({ spec }) => spec.devices ?? []);
  const unavailableDevices = devices.filter(isUnavailable).length;
  const partitions = partitionSummary(pool, defaultPartitionTypeAttribute);
  const shareable = shareableSummary(pool);
  const problem = [partitions, shareable].find((summary) => typeof summary === 'string');
  return {
    ...namesOf(pool),
    resourceSliceCount: slices.length,
    totalDevices: devices.length,
    allocatedDevices: inUse.size,
    availableDevices: Math.max(0, devices.length - inUse.size - unavailableDevices),
    unavailableDevices,
    ...(problem !== undefined && { validationError: truncatedToBytes(problem, errorBytesMax) }),
    ...(problem === undefined && typeof partitions === 'object' && { partitionSummary: partitions }),
    ...(typeof shareable === 'object' && { shareableSummary: shareable }),
  };
}

function namesOf({ driver, name, slices }: DevicePool): PoolStatus {
  const nodes = new Set(slices.map(({ spec }) => spec.nodeName ?? ''));
  const [nodeName] = nodes;
  return {
    driver,
    poolName: name,
    generation: slices[0]?.spec.pool.generation ?? 0,
    ...(nodes.size === 1 && nodeName && { nodeName }),
  };
}

/** True if the driver has not yet published all slices of the pool. */
const isIncomplete = ({ slices }: DevicePool): boolean =>
  slices.length < (slices[0]?.spec.pool.resourceSliceCount ?? 0);

const ended = (type: 'Complete' | 'Failed', message: string, now: string): ResourcePoolStatusRequestStatus => ({
  poolCount: 0,
  conditions: [
    {
      type,
      status: 'True',
      reason: type === 'Complete' ? 'CalculationComplete' : 'CalculationFailed',
      message,
      lastTransitionTime: now,
    },
  ],
});

export const failedStatus = (message: string, now: string): ResourcePoolStatusRequestStatus =>
  ended('Failed', message, now);

/**
 * Computes the status of a ResourcePoolStatusRequest. Returns undefined if a pool is incomplete; the request must then
 * wait. `now` is the time in RFC 3339.
 */
export function poolsStatus(
  spec: ResourcePoolStatusRequestSpec,
  { slices, claims, rules }: Devices,
  now: string,
): ResourcePoolStatusRequestStatus | undefined {
  const all = devicePools(spec.driver, slices, claims).filter(({ name }) => !spec.poolName || name === spec.poolName);
  const shown = all.slice(0, spec.limit ?? poolsDefault);
  if (shown.some(isIncomplete)) return undefined;
  const pools = shown.map((pool) => statusOf(pool, rules, spec));
  const bad = pools.filter(({ validationError }) => validationError !== undefined).length;
  const message = `Calculated status for ${pools.length} pools${bad > 0 ? ` (${bad} incomplete)` : ''}`;
  return { ...ended('Complete', message, now), poolCount: all.length, ...(pools.length > 0 && { pools }) };
}

/**
 * Returns when to delete a request: an hour after it completed or failed, or a day after its creation if it has no
 * status.
 */
export function endMsOf({ metadata, status }: ResourcePoolStatusRequest): number {
  const createdMs = Date.parse(metadata?.creationTimestamp ?? '');
  if (status === undefined) return createdMs + pendingMs;
  const end = status.conditions?.find(({ type }) => type === 'Complete' || type === 'Failed');
  return (end ? Date.parse(end.lastTransitionTime) : createdMs) + answeredMs;
}
