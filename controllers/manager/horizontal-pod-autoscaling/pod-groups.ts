import { conditionOf } from '../../../api/meta/conditions.ts';
import { parseTime } from '../../../api/meta/time.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { asStored, type CorrectTime } from '../../../base/time/stored-times.ts';

/** A pod's usage, in milli-units. */
export interface Sample {
  readonly value: bigint;
  /** the end of the window over which the value is an average */
  readonly atMs: number;
  readonly windowMs: number;
}

/** by the pod's name */
export type Samples = ReadonlyMap<string, Sample>;

export interface ReadinessSettings {
  /** for this long after a pod starts, its CPU usage may be caused by startup */
  readonly cpuInitializationMs: number;
  /** a pod that became unready within this time after its start counts as never having been ready */
  readonly initialReadinessMs: number;
  readonly correct?: CorrectTime;
}

export interface PodGroups {
  /** the number of pods whose samples count */
  readonly ready: number;
  /** pods that wait for a node or are still starting */
  readonly unready: ReadonlySet<string>;
  /** pods without a sample */
  readonly missing: ReadonlySet<string>;
  /** deleted and failed pods */
  readonly ignored: ReadonlySet<string>;
}

const msOf = (time: string): number => parseTime(time).seconds * 1000;

/** True if the pod's CPU usage does not yet reflect its normal load. */
function isStarting(pod: Pod, sample: Sample, settings: ReadinessSettings, nowMs: number): boolean {
  const condition = conditionOf(pod, 'Ready');
  const startTime = pod.status?.startTime;
  if (condition === undefined || !startTime) return true;
  const correct = (time: string): number => (settings.correct ?? asStored)(pod.metadata?.uid ?? '', msOf(time));
  const startedMs = correct(startTime);
  const changedMs = condition.lastTransitionTime ? correct(condition.lastTransitionTime) : -Infinity;
  const isUnready = condition.status === 'False';
  if (startedMs + settings.cpuInitializationMs > nowMs) return isUnready || sample.atMs < changedMs + sample.windowMs;
  return isUnready && startedMs + settings.initialReadinessMs > changedMs;
}

/** Sorts the target's pods into ready, unready, missing and ignored. `isCpu` is true for a CPU metric. */
export function groupPods(
  pods: readonly Pod[],
  samples: Samples,
  isCpu: boolean,
  settings: ReadinessSettings,
  nowMs: number,
): PodGroups {
  const unready = new Set<string>();
  const missing = new Set<string>();
  const ignored = new Set<string>();
  let ready = 0;
  for (const pod of pods) {
    const name = pod.metadata?.name ?? '';
    const sample = samples.get(name);
    if (pod.metadata?.deletionTimestamp || pod.status?.phase === 'Failed') ignored.add(name);
    else if (pod.status?.phase === 'Pending') unready.add(name);
    else if (sample === undefined) missing.add(name);
    else if (isCpu && isStarting(pod, sample, settings, nowMs)) unready.add(name);
    else ready++;
  }
  return { ready, unready, missing, ignored };
}
