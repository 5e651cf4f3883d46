import type { SimMember, Simulator } from '../simulator/types.ts';
import type { Recorder } from './recorder.ts';
import type { RunStats } from './stats.ts';

export interface WorkloadParts {
  readonly sim: Simulator;
  readonly recorder: Recorder;
  readonly stats: RunStats;
  /** the members that a client may try; removed ones are not among them */
  readonly places: () => readonly SimMember[];
}
