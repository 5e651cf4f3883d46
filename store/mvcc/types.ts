/**
 * Requests and results of the store.
 * They have the shapes of etcd's messages (wire/proto/etcd-types.ts), so they need no conversion.
 */
import type { LazyList } from '../../wire/proto/load.ts';

export interface KeyValue {
  readonly key: Uint8Array;
  /** the revision at which the key was last created */
  readonly createRevision: number;
  readonly modRevision: number;
  /** 1 after the creation, plus one for each later put; 0 for a tombstone */
  readonly version: number;
  readonly value: Uint8Array;
  /** 0n without a lease */
  readonly lease: bigint;
}

/** A stored key-value pair. `key` and `value` are views of the store's memory and never change. */
export interface StoredValue extends KeyValue {
  /** the sub-revision: the position of this change within its revision, from 0 */
  readonly sub: number;
  /** the record's hash, which contributes to the store's hash */
  readonly hash: number;
}

/** A record that is not in the store's memory yet. */
export type NewRecord = Omit<StoredValue, 'hash'>;
export type RecordNumbers = Omit<NewRecord, 'key' | 'value'>;

/** The key-value pairs of a response. */
export interface KeyValues extends LazyList<KeyValue>, Iterable<KeyValue> {
  /** the size of all keys and values */
  readonly contentBytes: number;
  slice(from: number, to: number): KeyValues;
  pick(indexes: readonly number[]): KeyValues;
  /** returns the stored field, even if the list omits values */
  field(index: number, name: SortField): number | Uint8Array;
}
export type SortField = 'version' | 'createRevision' | 'modRevision' | 'value';

export interface StoreEvent {
  /** 0 is a put; 1 is a delete, whose `kv` has only key and modRevision */
  readonly type: 0 | 1;
  readonly kv: StoredValue;
  /** the previous value; undefined if this event created the key, or if that value is compacted */
  readonly prevKv: StoredValue | undefined;
}

/** All changes of one revision, in order. */
export interface Commit {
  readonly revision: number;
  readonly events: readonly StoreEvent[];
}

export interface RangeRequest {
  readonly key: Uint8Array;
  /** empty: only `key`; a single zero byte: all keys from `key` on; otherwise the range [key, rangeEnd) */
  readonly rangeEnd?: Uint8Array;
  /** 0 means no limit */
  readonly limit?: number;
  /** 0 means the current revision */
  readonly revision?: number;
  readonly sortOrder?: number;
  readonly sortTarget?: number;
  readonly keysOnly?: boolean;
  readonly countOnly?: boolean;
  readonly minModRevision?: number;
  readonly maxModRevision?: number;
  readonly minCreateRevision?: number;
  readonly maxCreateRevision?: number;
  /** true if the caller does not need `count`, so the store can stop after `limit` + 1 keys */
  readonly uncounted?: boolean;
  /** true if the caller runs `sortAndLimit` on the result */
  readonly unsorted?: boolean;
}
/** the part of etcd's response header that the store knows */
export interface RevisionHeader {
  readonly revision: number;
}
export interface RangeResult {
  readonly header: RevisionHeader;
  readonly kvs: KeyValues;
  readonly more: boolean;
  readonly count: number;
}

export interface PutRequest {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly lease?: bigint;
  readonly prevKv?: boolean;
  readonly ignoreValue?: boolean;
  readonly ignoreLease?: boolean;
}
export interface PutResult {
  readonly header: RevisionHeader;
  readonly prevKv: KeyValue | undefined;
}

export interface DeleteRangeRequest {
  readonly key: Uint8Array;
  readonly rangeEnd?: Uint8Array;
  readonly prevKv?: boolean;
}
export interface DeleteRangeResult {
  readonly header: RevisionHeader;
  readonly deleted: number;
  readonly prevKvs: KeyValues;
}

/** 0 equal, 1 greater, 2 less, 3 not equal */
export type CompareResult = number;
export interface Compare {
  readonly result: CompareResult;
  /** 0 version, 1 create revision, 2 mod revision, 3 value, 4 lease */
  readonly target: number;
  readonly key: Uint8Array;
  readonly rangeEnd?: Uint8Array;
  readonly version?: number | undefined;
  readonly createRevision?: number | undefined;
  readonly modRevision?: number | undefined;
  readonly value?: Uint8Array | undefined;
  readonly lease?: bigint | undefined;
}
/** An operation in a transaction. At most one field is set; with none, the operation does nothing. */
export interface RequestOp {
  readonly requestRange?: RangeRequest | undefined;
  readonly requestPut?: PutRequest | undefined;
  readonly requestDeleteRange?: DeleteRangeRequest | undefined;
  readonly requestTxn?: TxnRequest | undefined;
}
export interface TxnRequest {
  readonly compare: readonly Compare[];
  readonly success: readonly RequestOp[];
  readonly failure: readonly RequestOp[];
}
export interface ResponseOp {
  readonly responseRange?: RangeResult;
  readonly responsePut?: PutResult;
  readonly responseDeleteRange?: DeleteRangeResult;
  readonly responseTxn?: TxnResult;
}
export interface TxnResult {
  /** only the outermost transaction has a revision here; nested ones have revision 0, as in etcd */
  readonly header: RevisionHeader;
  readonly succeeded: boolean;
  readonly responses: ResponseOp[];
}

export interface Lease {
  readonly id: bigint;
  /** seconds */
  readonly ttl: number;
  /** the number of renewals. An expiry command includes this number, and fails if the lease was renewed meanwhile */
  readonly renewals: number;
  /** the names (see key-name.ts) of the lease's keys */
  readonly keys: Set<string>;
}

/** Identifies a record. */
export type RecordId = Pick<StoredValue, 'modRevision' | 'sub'>;

/** Receives the data that must become durable. The store calls it for each write, in order, as it applies a change. */
export interface StoreSink {
  /** `message` is the encoded record, and never changes. The record's key and value belong to the request. */
  putRecord(record: NewRecord, message: Uint8Array): void;
  /** a compaction has removed the record */
  dropRecord(record: RecordId): void;
  putLease(lease: Lease): void;
  dropLease(id: bigint): void;
}

export type MvccErrorKind =
  | 'compacted'
  | 'future-revision'
  | 'lease-not-found'
  | 'lease-exists'
  | 'lease-ttl-too-large'
  | 'key-not-found';

/** Thrown when the store refuses a request. The request has changed nothing. */
export class MvccError extends Error {
  override name = 'MvccError';
  readonly kind: MvccErrorKind;
  constructor(kind: MvccErrorKind) {
    super(kind);
    this.kind = kind;
  }
}
