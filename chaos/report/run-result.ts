import type { Violation } from '../../check/index.ts';
import type { Span } from '../cluster/sampler.ts';
import type { FaultRecord } from '../faults/fault-record.ts';
import type { Availability, FaultSummary, Throughput } from './availability.ts';

/** A line of the timeline. */
export interface Entry {
  readonly atMs: number;
  readonly source: 'fault' | 'command' | 'workload';
  readonly text: string;
}

/** One thing that a run verifies, such as an expectation. It is a line of the verdict, and a test case in JUnit. */
export interface Check {
  readonly name: string;
  /** `file:line` of an expectation */
  readonly place?: string;
  readonly outcome: 'passed' | 'failed' | 'not tried';
  readonly problems: readonly string[];
  readonly measured?: string;
}

export const checkOf = (name: string, problems: readonly string[]): Check => ({
  name,
  outcome: problems.length === 0 ? 'passed' : 'failed',
  problems,
});

/**
 * The content of `report.json`, from which the summaries and the timeline chart are made.
 * Times are milliseconds since the start of the load.
 */
export interface ChaosResult extends Partial<ClientFigures> {
  readonly scenario: string;
  readonly seed: number;
  readonly replicas: number;
  readonly startedAt: string;
  readonly version: string;
  readonly machine: string;
  readonly durationMs: number;
  /** the user's command or, if the built-in clients generate the load, the command that repeats the run */
  readonly command: string;
  /** the exit code of the user's command */
  readonly exitCode?: number;
  readonly verdict: 'passed' | 'failed' | 'incomplete' | 'interrupted';
  readonly isInterrupted: boolean;
  readonly checks: readonly Check[];
  /** the problems of all checks */
  readonly problems: readonly string[];
  readonly faults: readonly FaultRecord[];
  readonly timeline: readonly Entry[];
  /** the file for `kuorum replay`, after a failure */
  readonly recording?: string;
}

/** What the built-in load clients observed. */
export interface ClientFigures {
  readonly durationMs: number;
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
    /** the number of responses that were checked against a user's permissions; absent without authentication */
    readonly authAnswers?: number;
    readonly checkMs: number;
  };
  /** the errors of failed calls, the most frequent first */
  readonly errors: readonly (readonly [text: string, count: number])[];
  readonly violations: readonly Violation[];
}

/** The result of a run in which the built-in clients generated the load. */
export type RunResult = ChaosResult & ClientFigures;

export const hasFigures = (result: ChaosResult): result is RunResult => result.checked !== undefined;
