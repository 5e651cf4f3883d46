/**
 * An ordered, durable map from bytes to bytes for a store member. All implementations must pass the
 * tests in testing/conformance.ts.
 */
export interface Backend {
  /** Atomic, even in a crash. If a write survives a crash, all earlier ones do too. */
  write(ops: readonly WriteOp[]): Promise<void>;
  /** Resolves once everything written before the call is on the disk. */
  sync(): Promise<void>;
  get(key: Uint8Array): Promise<Uint8Array | undefined>;
  /** yields the entries in key order and in batches, as they were at the time of the call */
  entries(range?: EntryRange): AsyncIterable<readonly BackendEntry[]>;
  /** Visits all entries in order, faster than `entries` does. Absent if the backend has no faster way. */
  scan?: ((visit: VisitEntry) => Promise<void>) | undefined;
  /** a view that later writes do not change; close it after use */
  snapshot(): BackendSnapshot;
  /**
   * Atomically and durably replaces everything with `entries` (in any order, each key once). Readers see the old
   * content until the replacement is complete. After an error or a crash, the old content stays.
   */
  replace(entries: AsyncIterable<readonly BackendEntry[]>): Promise<void>;
  /**
   * frees the space of overwritten data, without blocking reads and writes; absent if the backend needs no such step
   */
  compact?(): Promise<void>;
  /** the space on disk, including overwritten data that is not cleaned up yet */
  sizeBytes(): Promise<number>;
  close(): Promise<void>;
}

export interface BackendEntry {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** The bytes are valid only during the call. */
export type VisitEntry = (key: Uint8Array, value: Uint8Array) => void;

/** Visits all entries of any backend in order. */
export async function visitEntries(backend: Pick<Backend, 'entries'>, visit: VisitEntry): Promise<void> {
  for await (const batch of backend.entries()) for (const { key, value } of batch) visit(key, value);
}

/** A put, or a deletion if `value` is undefined. */
export interface WriteOp {
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
}

/** keys in [gte, lt) */
export interface EntryRange {
  readonly gte?: Uint8Array;
  readonly lt?: Uint8Array;
}

export interface BackendSnapshot {
  get(key: Uint8Array): Promise<Uint8Array | undefined>;
  entries(range?: EntryRange): AsyncIterable<readonly BackendEntry[]>;
  close(): Promise<void>;
}

/** The data on disk is unusable; the message says what to do. */
export class BackendError extends Error {
  override name = 'BackendError';
  readonly kind: 'in-use' | 'corrupt' | 'newer-format' | 'unusable';
  constructor(kind: BackendError['kind'], message: string, options?: ErrorOptions) {
    super(message, options);
    this.kind = kind;
  }
}
