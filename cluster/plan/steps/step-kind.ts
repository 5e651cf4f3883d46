import type { KubeClient } from '../../../client/types.ts';
import type { MachineTable, Machines } from '../../state/config/machine-table.ts';
import type { Layout } from '../../state/layout/layout.ts';
import type { ChangeLease } from '../../members/change-lease.ts';
import type { ReportProgress } from '../../members/set-aside.ts';
import type { Start } from '../start/start-one.ts';
import type { Progress, StartOutcome } from '../start-outcome.ts';

/** Runs `work` under the cluster's lock, so that no other command on this machine changes the cluster meanwhile. */
export type WithLock = <T>(work: () => Promise<T>) => Promise<T>;

export interface RunOptions {
  readonly progress?: Progress;
  readonly say?: ReportProgress;
  /** gets a line for each change of a member */
  readonly detail?: ReportProgress;
  /** ends the run before its next step */
  readonly signal?: AbortSignal;
  /** how long disruption budgets may hold up a drain */
  readonly drainTimeoutMs?: number | undefined;
  /** the name of this change, shown by commands on other machines while they wait for it */
  readonly what?: string;
  /** how long to wait for a change on another machine */
  readonly turnTimeoutMs?: number | undefined;
  /** takes the cluster's lock; set by a caller that does not already hold it */
  readonly withLock?: WithLock;
  /** applies a change to the table in the store. Only a link can do that */
  readonly changeTable?: (change?: (table: MachineTable) => MachineTable) => Promise<Machines>;
}

/** The shared state of the steps of one run. */
export interface Run {
  readonly layout: Layout;
  readonly isNew: boolean;
  readonly progress: Progress;
  readonly say: ReportProgress;
  readonly options: RunOptions;
  readonly outcome: StartOutcome;
  readonly starts: Map<string, Start>;
  /** the folders with the former data of replicas */
  readonly oldData: Map<string, string>;
  readonly lease: ChangeLease;
  readonly withLock: WithLock;
  /** connects at its first use, when the certificates exist */
  readonly client: () => KubeClient;
  /** plans and performs the healing of damaged replicas */
  readonly heal: () => Promise<void>;
}

/** Tells the user that a step is done. */
export type Report = (name: string, what: string) => void;

/** The result of an action that ends the run without an error. */
export const skipTheRest = Symbol('skip the rest');

/** A kind of step with these fields. Each action is idempotent, so a new plan can continue an interrupted one. */
export interface StepKind<Fields = object> {
  /** returns the step as `--dry-run` prints it */
  text(step: Fields): string;
  perform(step: Fields, run: Run, report: Report): unknown;
  /** true if the step needs the lease. If such a step fails during a start, the cluster keeps running as it is */
  readonly changesMembers?: true;
}

export const list = (names: readonly string[]): string => names.join(', ');
