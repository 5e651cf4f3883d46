import type { Violation } from '../../sim/check/index.ts';
import type { Span } from '../cluster/sampler.ts';
import type { FaultRecord } from '../faults/fault-runner.ts';
import type { Availability, FaultSummary, Outage, Throughput } from './availability.ts';

/** The content of `report.json`, from which the text and the picture are made. Times are milliseconds since the start of the load. */
export interface RunResult {
  readonly scenario: string;
  readonly seed: number;
  readonly replicas: number;
  readonly startedAt: string;
  readonly version: string;
  readonly machine: string;
  readonly durationMs: number;
  readonly command: string;
  readonly faults: readonly FaultRecord[];
  readonly faultSummary: readonly FaultSummary[];
  readonly etcd: Availability & Throughput;
  readonly kubernetes: Availability & Throughput;
  readonly spans: Readonly<Record<string, readonly Span[]>>;
  readonly leaderChanges: number;
  readonly checked: {
    readonly operations: number;
    readonly unknown: number;
    readonly revisions: number;
    readonly watches: number;
    readonly watchEvents: number;
    readonly kubeWrites: number;
    readonly kubeReads: number;
    readonly kubeIncrements: number;
    readonly kubeEvents: number;
    readonly kubeGaps: number;
    /** answers that were compared with a user's rights; absent without authentication */
    readonly authAnswers?: number;
    readonly checkMs: number;
  };
  /** the errors of failed calls, the most frequent first */
  readonly errors: readonly (readonly [text: string, count: number])[];
  readonly violations: readonly Violation[];
}

export type { Outage };
