import type { Pod } from '../../api/types/core-v1.ts';
import type { FilterPlugin, ScorePlugin } from './framework.ts';
import { filterPlugins, scorePlugins } from './plugins/index.ts';

/** How many candidate nodes preemption compares: the fraction `candidatesShare` of all, at least `candidatesMin`. */
export interface PreemptionBounds {
  readonly candidatesMin: number;
  readonly candidatesShare: number;
}

/** The scheduling settings for all pods with a given `spec.schedulerName`. */
export interface Profile {
  readonly schedulerName: string;
  readonly filters: readonly FilterPlugin[];
  readonly scores: readonly ScorePlugin[];
  /** undefined if pods must not preempt others */
  readonly preemption: PreemptionBounds | undefined;
  /** filtering stops once this percentage of all nodes is found feasible; 0 for Kubernetes' default */
  readonly percentageOfNodesToScore: number;
  /** the timeouts for binding the pod's volumes and for preparing its devices; undefined for Kubernetes' defaults */
  readonly volumesBoundMs?: number | undefined;
  readonly devicesBoundMs?: number | undefined;
}

export const defaultSchedulerName = 'default-scheduler';
export const profileNameOf = ({ spec }: Pod): string => spec?.schedulerName ?? defaultSchedulerName;
export const defaultPreemption: PreemptionBounds = { candidatesMin: 100, candidatesShare: 0.1 };

export const defaultProfile = (schedulerName = defaultSchedulerName): Profile => ({
  schedulerName,
  filters: filterPlugins,
  scores: scorePlugins,
  preemption: defaultPreemption,
  percentageOfNodesToScore: 0,
});
