import type { Lease, TxnResult } from '../../mvcc/types.ts';
import type { StoreState } from './store-state.ts';

/**
 * Effects of an auth command. The kind 'records' means that the auth store may have changes to persist. The other kinds
 * concern the tokens that each member keeps in memory.
 */
export type AuthEvent =
  | { readonly kind: 'records' }
  | { readonly kind: 'token'; readonly user: string; readonly token: string }
  /** drops the user's tokens, because the user was deleted or the password has changed */
  | { readonly kind: 'forget'; readonly user: string }
  | { readonly kind: 'disabled' };

/** Is notified when a command runs a transaction, or changes leases, alarms, members or authentication. */
export interface ApplyObserver {
  ranTxn(result: TxnResult): void;
  leaseStarted(lease: Lease): void;
  leaseEnded(id: bigint): void;
  alarmChanged(name: string, active: boolean): void;
  memberChanged(id: string): void;
  auth(event: AuthEvent): void;
}

export interface ApplyContext {
  /** a command that deletes more keys than this may leave the rest to `MvccStore.writeStep` */
  readonly stepKeys?: number;
  readonly state: StoreState;
  readonly observer: ApplyObserver;
  /** the term of the log entry */
  readonly term: number;
  readonly index: number;
}
