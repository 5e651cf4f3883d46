/** The minimum and maximum in milliseconds. The seed picks a value in this range. */
export type TimeRange = readonly [number, number];

export interface Placed {
  /** `file:line` */
  readonly place: string;
}

/** A fault's settings in a scenario. */
export interface FaultSettings extends Placed {
  /** `leader`, `follower`, the name of a replica or node, or a label selector of pods; absent: the seed chooses */
  readonly target?: string;
  readonly namespace?: string;
  /** the number of pods, by default 1 */
  readonly count?: number | 'all';
  /** the fault's start time, counted from the start of the run */
  readonly atMs?: number;
  readonly durationMs?: TimeRange;
  readonly weight: number;
  /**
   * true if the fault only accompanies the scenario's main faults. It is never the first fault of a run. If no main
   * fault takes effect in a run, the run's verdict is "incomplete"
   */
  readonly isExtra: boolean;
}

/** The random choices for a fault, drawn in advance. Its target is picked later, from the live replicas and pods. */
export interface FaultDraw {
  readonly number: number;
  readonly entry: FaultSettings;
  /** true if the fault should hit the leader. Applies only to replica faults for which the scenario names no target */
  readonly prefersLeader: boolean;
  /** a number in [0, 1) that chooses among the possible targets */
  readonly pick: number;
  /** a number in [0, 1) that sets how severe the fault is; some faults ignore it */
  readonly strength: number;
  readonly gapMs: number;
  readonly durationMs: number;
  /** true if the fault starts `gapMs` after the previous fault started, even if that one has not ended */
  readonly overlaps: boolean;
}
