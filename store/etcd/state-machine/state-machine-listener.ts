import type { Lease } from '../../mvcc/types.ts';
import type { AuthEvent } from './apply-context.ts';
import type { EntryIdentity } from './command.ts';
import type { ProposedChange } from './member-change.ts';

/** the outcome of one command */
export type Outcome = { readonly result: object } | { readonly error: unknown };

/** Is notified of applied entries, in log order. */
export interface StateMachineListener {
  /** an entry of `session` was applied, with an outcome for each command */
  applied(session: bigint, entry: EntryIdentity, outcomes: readonly Outcome[]): void;
  /** a duplicate of an already applied entry of `session` was skipped */
  repeated(session: bigint, entry: EntryIdentity): void;
  /** a batch of entries is applied, so new revisions are readable */
  batchDone(): void;
  leaseStarted(lease: Lease): void;
  leaseEnded(id: bigint): void;
  /** the members have changed: `change` was applied, or a member published its name and URLs */
  membersChanged(change?: ProposedChange): void;
  /** tokens were issued or revoked */
  auth?(event: AuthEvent): void;
  /** a snapshot has replaced the state */
  restored(): void;
  durable(index: number): void;
  /** the backend failed, so nothing can become durable */
  failed(error: Error): void;
}

export const noListener: StateMachineListener = {
  applied() {},
  repeated() {},
  batchDone() {},
  leaseStarted() {},
  leaseEnded() {},
  membersChanged() {},
  restored() {},
  durable() {},
  failed() {},
};
