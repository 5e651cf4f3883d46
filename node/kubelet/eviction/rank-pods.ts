import { podRequests } from '../../../api/pods/pod-resources.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { mirrorAnnotation } from '../../../api/validation/pod-annotations.ts';
import { isStatic } from '../static/manifest.ts';
import type { PodStats } from '../stats/summary-types.ts';
import { signals, type Signal } from './thresholds.ts';

export interface Candidate {
  readonly pod: Pod;
  readonly stats: PodStats | undefined;
}

/** Returns how much a pod uses of the resource that an eviction signal measures. Undefined if it is unknown. */
export function usageOf({ stats }: Candidate, signal: Signal): number | undefined {
  const { resource } = signals[signal];
  if (resource === 'memory') return stats?.memory?.workingSetBytes;
  if (resource === 'pids') return stats?.process_stats?.process_count;
  const disk = stats?.['ephemeral-storage'];
  return resource === 'inodes' ? disk?.inodesUsed : disk?.usedBytes;
}

/** Pods with at least this priority are never evicted, and neither are static pods and mirror pods. */
export const systemCriticalPriority = 2_000_000_000;
export const isCritical = ({ metadata, spec }: Pod): boolean =>
  (spec?.priority ?? 0) >= systemCriticalPriority ||
  metadata?.annotations?.[mirrorAnnotation] !== undefined ||
  isStatic({ metadata });

/** Sorts pods for eviction: those that exceed their requests first, then lowest priority, then largest excess. */
export function rankPods(candidates: readonly Candidate[], signal: Signal): Candidate[] {
  const { resource } = signals[signal];
  // a pod without any statistics goes first. One without a running container may only lack this figure
  const excess = (candidate: Candidate): number =>
    candidate.stats ? (usageOf(candidate, signal) ?? 0) - (podRequests(candidate.pod)[resource] ?? 0) : Infinity;
  const ranked = candidates
    .filter(({ pod }) => !isCritical(pod))
    .map((candidate) => ({ candidate, excess: excess(candidate), priority: candidate.pod.spec?.priority ?? 0 }));
  // pods that exceed their requests sort first. This does not apply to PIDs, which pods cannot request
  const exceeds = (over: number): number => (resource !== 'pids' && over > 0 ? 0 : 1);
  const byExcess = (a: number, b: number): number => (a === b ? 0 : b - a);
  return ranked
    .sort((a, b) => exceeds(a.excess) - exceeds(b.excess) || a.priority - b.priority || byExcess(a.excess, b.excess))
    .map(({ candidate }) => candidate);
}
