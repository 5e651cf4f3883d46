import type { KubeClient } from '../../../client/types.ts';
import type { MachineTable, Machines } from '../../state/config/machine-table.ts';
import type { Layout, ReplicaPlace } from '../../state/layout/layout.ts';
import type { ChangeLease } from '../../members/change-lease.ts';
import type { ReportProgress } from '../../members/set-aside.ts';
import type { Start } from '../start/start-one.ts';
import type { Progress, StartOutcome } from '../start-outcome.ts';

/** Runs `work` under the cluster's lock, so that no other command on this machine changes the cluster meanwhile. */
export type WithLock = <T>(work: () => Promise<T>) => Promise<T>;

export interface RunOptions {
  readonly progress?: Progress;
  readonly say?: ReportProgress;
  /** called with a message for each membership change */
  readonly detail?: ReportProgress;
  /** aborting this signal ends the run before its next step */
  readonly signal?: AbortSignal;
  /** how long disruption budgets may hold up a drain */
  readonly drainTimeoutMs?: number | undefined;
  /** the name of this change, shown by commands on other machines while they wait for it */
  readonly what?: string;
  /** how long to wait for another machine's change to finish and release the change lease */
  readonly turnTimeoutMs?: number | undefined;
  /** the replicas that the change removes from a cluster of several machines */
  readonly leaving?: readonly ReplicaPlace[];
  /** takes the cluster's lock; absent if the caller already holds the lock */
  readonly withLock?: WithLock;
  /** changes the machine table in the store. Set only in the link process, which connects the machines */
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
  /** by replica name, the folder to which its old data was moved */
  readonly oldData: Map<string, string>;
  readonly lease: ChangeLease;
  readonly withLock: WithLock;
  /** returns the admin client. It is created on first use, because the certificates may not exist earlier */
  readonly client: () => KubeClient;
  /** plans and performs the healing of damaged replicas */
  readonly heal: () => Promise<void>;
}

/** Tells the user that a step is done. */
export type Report = (name: string, what: string) => void;

/** `perform` returns this to end the run early, without an error. */
export const skipTheRest = Symbol('skip the rest');

/** Implements one kind of step. `perform` is idempotent, so a new plan can continue an interrupted one. */
export interface StepKind<Fields = object> {
  /** returns the step as `--dry-run` prints it */
  text(step: Fields): string;
  perform(step: Fields, run: Run, report: Report): unknown;
  /** true for membership steps, which need the change lease. If one fails during startup, the start continues */
  readonly changesMembers?: true;
}

export const list = (names: readonly string[]): string => names.join(', ');
