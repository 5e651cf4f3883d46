import { podLimits, podRequests } from '../../../api/pods/pod-resources.ts';
import { qosClassOf } from '../../../api/pods/qos-class.ts';
import type { Pod } from '../../../api/types/core-v1.ts';

/** The limits of a cgroup, including its descendants. Absent values mean no limit. */
export interface CgroupLimits {
  /** the relative CPU weight under contention; 1024 means one CPU */
  readonly cpuShares?: number;
  /** the CPU limit in millicores */
  readonly cpuMillis?: number;
  readonly memoryBytes?: number;
  readonly pids?: number;
}

const cpuSharesMin = 2;
const cpuSharesMax = 262_144;
const weightMax = 10_000;
export const cpuPeriodMicroseconds = 100_000;
const quotaMicrosecondsMin = 1000;

export const sharesOf = (cpuMillis: number): number =>
  Math.min(cpuSharesMax, Math.max(cpuSharesMin, Math.floor((cpuMillis * 1024) / 1000)));

/** Returns the CPU time that a limit allows in each period, in microseconds. */
export const quotaOf = (cpuMillis: number): number =>
  Math.max(quotaMicrosecondsMin, Math.floor((cpuMillis * cpuPeriodMicroseconds) / 1000));

/** Returns the limits of the pod's cgroup, which apply to all its containers together. */
export function podCgroupLimits(pod: Pod, pidsMax: number): CgroupLimits {
  const limits = podLimits(pod);
  const isLimited = qosClassOf(pod) !== 'BestEffort';
  return {
    cpuShares: isLimited ? sharesOf(podRequests(pod)['cpu'] ?? 0) : cpuSharesMin,
    ...(limits['cpu'] && { cpuMillis: limits['cpu'] }),
    // the kernel cannot parse an exponent, and a limit of 16Ei overflows its 64 bits
    ...(limits['memory'] && { memoryBytes: Math.min(limits['memory'], Number.MAX_SAFE_INTEGER) }),
    ...(pidsMax > 0 && { pids: pidsMax }),
  };
}

/** The kernel's files with their values, by cgroup controller. */
export type LimitFiles = Readonly<
  Record<'cpu' | 'memory' | 'pids', readonly (readonly [file: string, value: string])[]>
>;

const weightOf = (shares: number): number =>
  1 + Math.floor(((shares - cpuSharesMin) * (weightMax - 1)) / (cpuSharesMax - cpuSharesMin));

/**
 * Returns the cgroup files and values for the limits.
 * An absent limit is written as "unlimited", to clear any earlier limit. `isUnified` means cgroup v2.
 */
export function limitFiles(limits: CgroupLimits, isUnified: boolean): LimitFiles {
  const { cpuShares = cpuSharesMin, cpuMillis, memoryBytes, pids } = limits;
  const quota = cpuMillis && quotaOf(cpuMillis);
  const pidsFiles = [['pids.max', String(pids ?? 'max')]] as const;
  if (isUnified) {
    return {
      cpu: [
        ['cpu.weight', String(weightOf(cpuShares))],
        ['cpu.max', `${quota ?? 'max'} ${cpuPeriodMicroseconds}`],
      ],
      memory: [['memory.max', String(memoryBytes ?? 'max')]],
      pids: pidsFiles,
    };
  }
  return {
    cpu: [
      ['cpu.shares', String(cpuShares)],
      ['cpu.cfs_period_us', String(cpuPeriodMicroseconds)],
      ['cpu.cfs_quota_us', String(quota ?? -1)],
    ],
    memory: [['memory.limit_in_bytes', String(memoryBytes ?? -1)]],
    pids: pidsFiles,
  };
}
