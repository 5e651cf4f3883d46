/**
 * The API server's interface to an etcd v3 store. `grpc-etcd-client.ts` connects to real members;
 * `../testing/memory-etcd.ts` is a store in memory for tests; `etcd-client.test.ts` tests both.
 *
 * Keys are strings (UTF-8 on the wire). Revisions are numbers: they stay far below 2^53. Lease ids are decimal strings.
 */
export interface KeyValue {
  readonly key: string;
  readonly value: Uint8Array;
  readonly createRevision: number;
  readonly modRevision: number;
  /** 1 when the key is created; each later put adds 1 */
  readonly version: number;
  /** '0' without a lease */
  readonly lease: string;
  /** the encryption provider and key name of the value; '' for plaintext; absent if the store does not encrypt */
  readonly form?: string;
  /** the reason why the value could not be decrypted */
  readonly unreadable?: string;
}

export interface RangeRequest {
  readonly key: string;
  /** the exclusive end of the range; without it, only the key itself */
  readonly rangeEnd?: string;
  readonly limit?: number;
  /** the revision to read; if absent or 0, the current one */
  readonly revision?: number;
  readonly countOnly?: boolean;
  readonly keysOnly?: boolean;
  /** allows the member to answer from its local data, which may be stale, without a quorum */
  readonly serializable?: boolean;
}

export interface RangeResponse {
  /** the store's revision at the time of the response */
  readonly revision: number;
  readonly kvs: readonly KeyValue[];
  /** the number of all matches, regardless of the limit */
  readonly count: number;
  readonly more: boolean;
}

/** A condition for a write: `key` must have this mod revision. 0 means that the key must not exist. */
export interface Guard {
  readonly key: string;
  readonly modRevision: number;
}

/** Requires that no key in [`key`, `rangeEnd`) was put after `revision`. */
export interface RangeGuard {
  readonly key: string;
  readonly rangeEnd: string;
  readonly revision: number;
}

export type Operation =
  | { readonly put: { readonly key: string; readonly value: Uint8Array; readonly lease?: string } }
  | { readonly delete: { readonly key: string } };

/**
 * If all guards hold, all operations happen at one revision. Otherwise nothing is written, and the result's `current`
 * holds the present values of the guarded keys.
 */
export interface GuardedWrite {
  readonly guards: readonly Guard[];
  /** unlike `guards`, this guard gets no entry in the result's `current` */
  readonly rangeGuard?: RangeGuard;
  /** there may be any number of operations, whereas the number of guards is limited */
  readonly operations: readonly Operation[];
  /** leaves out the values in `current` */
  readonly keysOnly?: boolean;
}

export interface GuardedWriteResult {
  readonly succeeded: boolean;
  readonly revision: number;
  /** if a guard failed, the current value of each guarded key, in the order of the guards */
  readonly current: readonly (KeyValue | undefined)[];
}

export interface StoreEvent {
  readonly type: 'put' | 'delete';
  /** for a delete event, only `key` and `modRevision` are set, and the value is empty */
  readonly kv: KeyValue;
}

export interface WatchObserver {
  /** Receives all events of one or more complete revisions, in order. `revision` is the newest of them. */
  events(events: readonly StoreEvent[], revision: number): void;
  /** Called when everything up to `revision` has been delivered. */
  progress(revision: number): void;
  /** Called when the watch ends for good, because its revision was compacted or the client was closed. */
  closed(error: EtcdError): void;
}

export interface StoreWatch {
  /** requests a call of the observer's `progress`; one call may answer several requests */
  requestProgress(): void;
  cancel(): void;
}

export interface MemberStatus {
  readonly version: string;
  readonly leader: string;
}

export interface EtcdClient {
  /** reads keys; linearizable by default */
  range(request: RangeRequest): Promise<RangeResponse>;
  /** Throws EtcdError `unknown-outcome` if the write may have happened. It never retries such a write. */
  write(request: GuardedWrite): Promise<GuardedWriteResult>;
  /** Resumes automatically after lost connections, without missing or repeated events. */
  watch(prefix: string, startRevision: number, observer: WatchObserver): StoreWatch;
  leaseGrant(ttlSeconds: number): Promise<string>;
  /** renews a lease and returns the remaining seconds; 0 if the lease is gone */
  leaseKeepAlive(lease: string): Promise<number>;
  leaseRevoke(lease: string): Promise<void>;
  /** compacts the history before `revision`; does nothing if it is already compacted */
  compact(revision: number): Promise<void>;
  status(): Promise<MemberStatus>;
  /** false if this etcd version answers watch progress requests unreliably; see etcd-version.ts */
  progressIsOrdered(): Promise<boolean>;
  close(): Promise<void>;
  /** identifies the encryption key that a write to this key would use; absent if the store does not encrypt */
  formOf?(key: string): string;
}

export interface UnreadableValue {
  readonly key: string;
  readonly why: string;
}

/** Thrown when stored values cannot be decrypted or decoded. The values stay in the store unchanged. */
export class UnreadableError extends Error {
  override name = 'UnreadableError';
  readonly values: readonly UnreadableValue[];
  constructor(values: readonly [UnreadableValue, ...UnreadableValue[]]) {
    super(values[0].why);
    this.values = values;
  }
}

export type EtcdErrorKind =
  /** the requested revision is compacted */
  | 'compacted'
  | 'future-revision'
  /** no member is reachable, or none has a leader; nothing was written */
  | 'unavailable'
  /** the connection broke, or the time ran out, during a write */
  | 'unknown-outcome'
  | 'lease-not-found'
  | 'no-space'
  /** the store has the alarm CORRUPT, and refuses all writes */
  | 'corrupt'
  | 'too-large'
  /** our etcd user lacks a permission */
  | 'denied'
  /** we refuse to work with this store; the message says why */
  | 'unusable'
  | 'closed'
  | 'other';

export class EtcdError extends Error {
  override name = 'EtcdError';
  readonly kind: EtcdErrorKind;
  constructor(kind: EtcdErrorKind, message: string, options?: ErrorOptions) {
    super(message, options);
    this.kind = kind;
  }
}

/** Returns the range end for all keys with `prefix`, by incrementing its last byte. `prefix` must end with '/'. */
export const prefixEnd = (prefix: string): string =>
  prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1);

export const noLease = '0';
