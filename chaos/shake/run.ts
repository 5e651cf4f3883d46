/** Types that describe runs and their results. Step 0 is the operator's start; the user's steps count from 1. */
import type { KubeObject } from '../../client/types.ts';

export interface Named {
  readonly kind: string;
  readonly namespace: string;
  /** the object's name, with `*` in place of a generated suffix */
  readonly name: string;
}

/** A request of the operator that has changed something. */
export interface Write extends Named {
  readonly step: number;
  readonly verb: string;
  /** such as `statefulsets.apps` */
  readonly resource: string;
  readonly subresource: string;
  /** true if the request has a resourceVersion as a precondition, so it can fail with a conflict */
  readonly isConditional: boolean;
  /** the paths of the fields that the request changed; none if the object is new */
  readonly paths: readonly string[];
}

/**
 * The operator has created or deleted an object, or replaced a Secret's value. If it does so more often than in a run
 * without faults, it has a bug, even if the end state is right.
 */
export interface OperatorAction extends Named {
  readonly step: number;
  /** `rekeyed`: a value of a Secret is replaced */
  readonly what: 'created' | 'deleted' | 'rekeyed';
}

/** A past state that a lagging API server may show. */
export interface PastState {
  readonly step: number;
  /**
   * how many of this step's significant changes (`Change.isTurn`) to the watched kind the state includes; default: all
   */
  readonly turn?: number;
}

export type WriteFault = 'crash' | 'conflict' | 'throttled' | 'refused' | 'lost' | 'second-leader';

export type Fault =
  | { readonly type: WriteFault; readonly step: number; readonly write: string; readonly occurrence: number }
  | { readonly type: 'stale'; readonly step: number; readonly resource: string; readonly isFromStart: boolean }
  | { readonly type: 'old-state'; readonly step: number; readonly moment: PastState; readonly of?: Watched }
  | { readonly type: 'missed' | 'down'; readonly step: number; readonly lastStep: number };

export interface Watched {
  readonly resource: string;
  readonly kind: string;
  /** true if the operator lists the resource at resourceVersion 0, which allows a stale response */
  readonly allowsOld: boolean;
}

export interface StepOutcome {
  readonly objects: readonly KubeObject[];
  /** the fields that never stop changing, each as the id of its object and its path */
  readonly restless: readonly (readonly [id: string, path: string])[];
  /** for each kind that has changed, the number of its significant changes (`Change.isTurn`) */
  readonly turns: Readonly<Record<string, number>>;
  /** the total time in this step that the operator and the cluster were idle before the operator's first write */
  readonly reactionMs: number;
  /** the longest idle period in this step that was followed by a change */
  readonly pauseMs: number;
}

export interface Difference {
  /** equal for differences that are likely to have the same cause */
  readonly symptom: string;
  /** such as `ConfigMap shop is never created` */
  readonly text: string;
  /** true if the difference is permanent, so that waiting longer would not help */
  readonly isFinal: boolean;
  /** true if an object that clean runs create is missing. The search then does not look for late changes */
  readonly isBehind?: boolean;
}

export interface Run {
  /** the outcome of each step; undefined if a fault was still active at the step's end */
  readonly steps: readonly (StepOutcome | undefined)[];
  readonly writes: readonly Write[];
  readonly acts: readonly OperatorAction[];
  /** all objects that were created */
  readonly created: readonly Named[];
  readonly watched: readonly Watched[];
  /** such as `list /apis/policy/v1beta1/poddisruptionbudgets: 404 …`. Omits routine errors, such as conflicts */
  readonly failedRequests: readonly string[];
  /** the lines of the operator's output that report errors; set only in the clean runs that form the reference */
  readonly errorLines: readonly string[];
  readonly electsLeader: boolean;
  /** true if the operator listens on a fixed port */
  readonly listens: boolean;
  /** the indexes, in order, of the faults whose injection point the run has reached */
  readonly injected: readonly number[];
  readonly durationMs: number;
  /**
   * the step whose end state differs from the reference. A run with faults stops at the first such step. A run without
   * faults continues, and reports the last such step with the differences of all steps
   */
  readonly mismatch?: { readonly step: number; readonly differences: readonly Difference[] };
}
