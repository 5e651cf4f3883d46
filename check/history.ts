/**
 * The observations of a cluster's clients, and the cluster's own record of its changes.
 * All checkers in this folder read them.
 *
 * It is plain JSON. The simulator and the chaos runs write it, the checkers read it, and a failing run can be
 * saved in a file (one `History` as JSON) and checked again.
 *
 *     client 1  |--- put a=1 ---|ok, revision 2
 *     client 2        |---- range a ----|ok, revision 2: a=1
 *     client 3  |--- put b=2 ------------------------- ... no answer: `unknown`, it may or may not be in revision 3
 */

/**
 * A simulation step, or microseconds on one monotonic clock for all clients. Operation `a` ended before `b`
 * began only if `a.return < b.call`. Equal times count as concurrent, so a simulator should never reuse a time.
 */
export type Time = number;

/**
 * Keys and values are strings with one character per byte (ASCII or `latin1`), so they sort like their bytes. A range
 * is `[key, rangeEnd)`. If `rangeEnd` is absent or '', it is `key` alone; if `'\0'`, it is all keys from `key` on.
 */
export type Key = string;

/** A lease id in decimal: JSON would lose digits of a 64-bit number. */
export type LeaseName = string;
export const noLease: LeaseName = '0';

export interface Kv {
  readonly key: Key;
  readonly value: string;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly lease: LeaseName;
}

// Requests

export interface PutRequest {
  readonly kind: 'put';
  readonly key: Key;
  readonly value: string;
  readonly lease?: LeaseName;
  readonly prevKv?: boolean;
  readonly ignoreValue?: boolean;
  readonly ignoreLease?: boolean;
}

/** A get is a range without `rangeEnd`. */
export interface RangeRequest {
  readonly kind: 'range';
  readonly key: Key;
  readonly rangeEnd?: Key;
  readonly limit?: number;
  /** Read at this revision; 0 or none: the newest. */
  readonly revision?: number;
  /** A serializable read may be stale, so the check accepts any past state that the answering member may have had. */
  readonly serializable?: boolean;
  readonly countOnly?: boolean;
  readonly keysOnly?: boolean;
}

export interface DeleteRequest {
  readonly kind: 'delete';
  readonly key: Key;
  readonly rangeEnd?: Key;
  readonly prevKv?: boolean;
}

export type CompareTarget = 'value' | 'version' | 'create' | 'mod' | 'lease';
export interface Compare {
  readonly key: Key;
  readonly rangeEnd?: Key;
  readonly target: CompareTarget;
  readonly result: '=' | '!=' | '<' | '>';
  /** a string for value and lease, a number for the other targets */
  readonly operand: string | number;
}
export type TxnStep = PutRequest | RangeRequest | DeleteRequest | TxnRequest;
export interface TxnRequest {
  readonly kind: 'txn';
  readonly compare: readonly Compare[];
  readonly success: readonly TxnStep[];
  readonly failure: readonly TxnStep[];
}

export interface LeaseGrantRequest {
  readonly kind: 'lease-grant';
  /** '0' lets the server choose. */
  readonly lease: LeaseName;
  readonly ttlSeconds: number;
}
export interface LeaseRevokeRequest {
  readonly kind: 'lease-revoke';
  readonly lease: LeaseName;
}
export interface LeaseKeepAliveRequest {
  readonly kind: 'lease-keep-alive';
  readonly lease: LeaseName;
}
export interface CompactRequest {
  readonly kind: 'compact';
  readonly revision: number;
}

export type Request =
  | PutRequest
  | RangeRequest
  | DeleteRequest
  | TxnRequest
  | LeaseGrantRequest
  | LeaseRevokeRequest
  | LeaseKeepAliveRequest
  | CompactRequest;

export const isWrite = (request: Request): request is PutRequest | DeleteRequest | TxnRequest =>
  request.kind === 'put' || request.kind === 'delete' || request.kind === 'txn';

export const isSerializable = (request: Request): boolean => request.kind === 'range' && request.serializable === true;

// Responses. `revision` comes from the header: the store's revision when the operation took effect.

export interface PutResult {
  readonly kind: 'put';
  readonly prevKv?: Kv;
}
export interface RangeResult {
  readonly kind: 'range';
  /** Empty with countOnly; values are '' with keysOnly. */
  readonly kvs: readonly Kv[];
  readonly count: number;
  readonly more?: boolean;
}
export interface DeleteResult {
  readonly kind: 'delete';
  readonly deleted: number;
  readonly prevKvs?: readonly Kv[];
}
export interface TxnResult {
  readonly kind: 'txn';
  readonly succeeded: boolean;
  /** one response for each step of the branch taken */
  readonly responses: readonly TxnStepResult[];
}
export type TxnStepResult = PutResult | RangeResult | DeleteResult | TxnResult;
export interface LeaseGrantResult {
  readonly kind: 'lease-grant';
  readonly lease: LeaseName;
  readonly ttlSeconds: number;
}
export interface LeaseRevokeResult {
  readonly kind: 'lease-revoke';
}
export interface LeaseKeepAliveResult {
  readonly kind: 'lease-keep-alive';
  /** 0 if the lease does not exist (any more) */
  readonly ttlSeconds: number;
}
export interface CompactResult {
  readonly kind: 'compact';
}
export type Result =
  | PutResult
  | RangeResult
  | DeleteResult
  | TxnResult
  | LeaseGrantResult
  | LeaseRevokeResult
  | LeaseKeepAliveResult
  | CompactResult;
export type Response = Result & { readonly revision: number };

/** Errors that depend on the store's state, and so tell us about that state. Other errors are `failed` or `unknown`. */
export type StateError =
  | 'compacted' // mvcc: required revision has been compacted
  | 'future-revision' // mvcc: required revision is a future revision
  | 'lease-not-found' // etcdserver: requested lease not found
  | 'lease-exists' // etcdserver: lease already exists
  | 'key-not-found'; // etcdserver: key not found (a put with ignoreValue or ignoreLease)

export type Outcome =
  | { readonly status: 'ok'; readonly response: Response }
  /** The store refused the request because of its state, and changed nothing. */
  | { readonly status: 'error'; readonly error: StateError }
  /**
   * The request will certainly never be applied, for example because it was not proposed.
   * It reveals nothing about the state.
   */
  | { readonly status: 'failed'; readonly reason?: string }
  /** The client got no answer, or an error such as a time-out. The request may still be applied. */
  | { readonly status: 'unknown'; readonly reason?: string };

export const isAnswered = ({ status }: Outcome): boolean => status === 'ok' || status === 'error';
export const mayBeApplied = ({ status }: Outcome): boolean => status === 'ok' || status === 'unknown';

export interface Operation {
  /** Unique in the history, and more than 0. */
  readonly id: number;
  /** A client does one operation at a time, except after an unknown outcome. */
  readonly client: number;
  /** the member that got the request */
  readonly member?: string;
  /**
   * changes each time the member restarts. Serializable reads with the same member and `session` must not go back in
   * time. Without `session`, that is not checked
   */
  readonly session?: number;
  /** When the client sent the request, and when it knew the outcome. `return` means nothing for an unknown outcome. */
  readonly call: Time;
  readonly return?: Time;
  readonly request: Request;
  readonly outcome: Outcome;
}

// Watches

export interface Event {
  readonly type: 'put' | 'delete';
  /** A delete sets only key and modRevision. It has value '', createRevision 0, version 0 and lease '0'. */
  readonly kv: Kv;
  readonly prevKv?: Kv;
}

export type WatchFilter = 'noput' | 'nodelete';
export interface WatchRequest {
  readonly key: Key;
  readonly rangeEnd?: Key;
  /** if 0 or absent, the watch starts after the header revision of its `created` response */
  readonly startRevision?: number;
  readonly filters?: readonly WatchFilter[];
  readonly prevKv?: boolean;
  readonly progressNotify?: boolean;
  readonly fragment?: boolean;
}

export interface WatchResponse {
  readonly time: Time;
  readonly kind: 'created' | 'events' | 'progress' | 'canceled';
  /** the revision in the header */
  readonly revision: number;
  /** at least one, if the kind is `events` */
  readonly events?: readonly Event[];
  /** the next response continues this one */
  readonly fragment?: boolean;
  /** not 0 if the watch was canceled because the requested history is gone */
  readonly compactRevision?: number;
  readonly reason?: string;
}

/**
 * One watch on one stream to one member.
 * If the stream breaks and the client continues, that is a new Watch whose `resumes` is this one's id.
 */
export interface Watch {
  /** unique in the history, unlike the id on the wire */
  readonly id: number;
  readonly client: number;
  readonly member?: string;
  readonly request: WatchRequest;
  readonly opened: Time;
  /** when the stream ended or the client cancelled; absent if it stayed open to the end */
  readonly closed?: Time;
  /** the id of the watch that this one continues, from the revision after the last one seen */
  readonly resumes?: number;
  readonly responses: readonly WatchResponse[];
}

// The cluster's own record of its changes

/** All events of one revision, in the order of the transaction that made it. */
export interface RevisionRecord {
  readonly revision: number;
  readonly events: readonly Event[];
  /** when a member first applied it, if known */
  readonly time?: Time;
  /** the lease whose expiry or revocation made this revision, if known */
  readonly leaseEnd?: LeaseName;
}

export interface MemberState {
  readonly member: string;
  readonly revision: number;
  readonly compactRevision: number;
  /** a hash of at least what HashKV covers. It must be equal on members with the same revision and compactRevision */
  readonly hash: string;
  readonly appliedIndex?: number;
}

/** A lock or election that a member granted to a client. */
export interface LockTaken {
  readonly name: string;
  readonly key: Key;
  /**
   * the revision of the response that granted the lock, or a later revision. If it is later, `created` must be set,
   * because the key may have been deleted by then
   */
  readonly revision: number;
  /** the key's create revision */
  readonly created?: number;
  readonly member: string;
}

export interface History {
  /** how many units of `Time` make one second. If absent, lease TTLs are not checked */
  readonly unitsPerSecond?: number;
  /** true if some compactions, such as the servers' own, are not recorded. The checks accept gaps that they cause */
  readonly compactedByOthers?: boolean;
  readonly operations: readonly Operation[];
  readonly watches?: readonly Watch[];
  readonly locks?: readonly LockTaken[];
  /**
   * All revisions after the empty store's revision 1, in ascending order and without gaps, as one member applied them.
   * They come from the replicated log, or from an uninterrupted watch on all keys.
   */
  readonly revisions: readonly RevisionRecord[];
  /** the final state of each member, after it has had time to recover from the faults and catch up */
  readonly members?: readonly MemberState[];
  /** when the last fault ended, for the liveness check */
  readonly faultsEndedAt?: Time;
  readonly endedAt?: Time;
}
