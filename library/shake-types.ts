/** Options for `shake()`, matching the flags of `kuorum shake`. Times are strings such as `30s` or `5m`. */
export interface ShakeOptions {
  /** The folder that contains the steps of the test scenario. */
  readonly steps: string;
  /** The operator's program and its arguments. */
  readonly command: readonly string[];
  /** Environment variables for the operator, in addition to those of this process. */
  readonly env?: Readonly<Record<string, string>>;
  /**
   * The time limit for the whole test. The first fault-free run always finishes, even if it exceeds the limit. Default:
   * no limit, so all test cases run.
   */
  readonly time?: string;
  /** Runs only these cases (a case injects one fault). Each item is a case's id, or a prefix such as `crash:2`. */
  readonly plans?: readonly string[];
  /** The number of cases that run in parallel. */
  readonly jobs?: number;
  /** A file that lists the fields to ignore when a run's objects are compared with those of the fault-free runs. */
  readonly ignore?: string;
  /**
   * `NAMESPACE/NAME` of the operator's ServiceAccount, or `none` to give the operator full permissions. Default: the
   * ServiceAccount that the steps define.
   */
  readonly serviceAccount?: string;
  /** The built-in controllers that the cluster runs, such as `*,-job`. */
  readonly controllers?: string;
  /** A step ends after this long without activity. Default: `4s`. */
  readonly settle?: string;
  /** How long a wrong state must last to be reported. Default: `20s`, or `65s` while a failed write awaits a retry. */
  readonly patience?: string;
  /** The folder for recordings. Default: a temporary one. */
  readonly recordings?: string;
  /** The file to which the results are written as JUnit XML. */
  readonly junit?: string;
  /** Aborting this signal ends the run, and `shake()` returns the results so far. */
  readonly signal?: AbortSignal;
}

export interface ShakeFinding {
  /** Such as `After a crash that follows the creation of Secret shop, ConfigMap shop is never created.` */
  readonly text: string;
  /** The step after which the state is wrong. */
  readonly step: string;
  /** All differences from the runs without a fault. */
  readonly differences: readonly string[];
  /** The ids of all cases with this symptom. The other fields describe the first of these cases. */
  readonly plans: readonly string[];
  /** The path of the run's recording, which `kuorum replay` opens. */
  readonly recording: string;
  /** The command that repeats the case. */
  readonly repeat: string;
}

export interface ShakePlan {
  readonly id: string;
  readonly text: string;
  /**
   * `not reached`: in this run, the operator did not make the write that triggers the fault. `not run`: the time limit
   * was reached.
   */
  readonly outcome: 'passed' | 'failed' | 'not reached' | 'not run';
  /**
   * How long the case's first run took. Cases whose faults are in different steps can share a run, and its duration is
   * then divided among them.
   */
  readonly durationMs: number;
  /**
   * A difference that appeared in the case's first run, but is not a finding: no time was left for a second run (the
   * outcome is `not run`), or the second run did not show it.
   */
  readonly unconfirmed?: string;
}

export interface ShakeResult {
  /** The number of cases that did not run. If it is above 0, `findings` may be incomplete. */
  readonly notRun: number;
  /**
   * Problems that occur even when no fault is injected: failed requests, errors in the operator's output, steps without
   * an effect.
   */
  readonly warnings: readonly string[];
  readonly findings: readonly ShakeFinding[];
  /** The cases, in the order in which they began. */
  readonly plans: readonly ShakePlan[];
  readonly durationMs: number;
}

/**
 * Runs an operator with one fault at a time, and compares the results with those of fault-free runs.
 * If the test cannot be run at all, it rejects with an error that says why.
 * @example
 * const { findings } = await shake({ steps: 'test/scenario', command: ['node', 'operator.js'] });
 * assert.deepEqual(findings, []);
 */
export declare function shake(options: ShakeOptions): Promise<ShakeResult>;
