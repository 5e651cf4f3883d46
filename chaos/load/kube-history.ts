/**
 * The history that Kubernetes API clients record while they write, read and watch ConfigMaps. Each write is conditional
 * on the resourceVersion that it is based on.
 */

/**
 * An object has one writer, which numbers its writes 1, 2, 3, ... and puts the number into the object.
 *
 *     1 create    2 update    3 delete    4 create          a read may show the last write that ended before the read,
 *                                                           or any later write that began before the read ended
 */
export interface KubeWrite {
  readonly object: string;
  readonly number: number;
  readonly kind: 'create' | 'update' | 'delete';
  readonly startMs: number;
  /** absent if the outcome is unknown */
  readonly endMs?: number;
  /** 'refused' means that the write certainly did not happen */
  readonly outcome: 'ok' | 'unknown' | 'refused';
  /** from the answer to a create or update */
  readonly resourceVersion?: number;
}

/** One object in the answer to a read. */
export interface KubeRead {
  readonly object: string;
  readonly startMs: number;
  readonly endMs: number;
  /** absent if the object did not exist */
  readonly number?: number;
  /** the object's resourceVersion, or the list's if `listed` is true */
  readonly resourceVersion: number;
  readonly listed: boolean;
}

/** An increment of a shared counter. The client reads n and writes n + 1, conditional on the version that it read. */
export interface KubeIncrement {
  readonly counter: string;
  readonly to: number;
  readonly outcome: 'ok' | 'unknown' | 'refused';
}

export interface KubeEvent {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED';
  /** when the event arrived */
  readonly endMs: number;
  readonly object: string;
  readonly number: number;
  readonly resourceVersion: number;
}

/** The events of one watcher, over all its connections. */
export interface KubeWatchLog {
  readonly name: string;
  /** the watcher must get all events after this resourceVersion, except those in `gaps` */
  readonly startVersion: number;
  readonly events: readonly KubeEvent[];
  /**
   * version ranges (from, to] that the watcher skipped by listing again, because the server no longer had that history
   */
  readonly gaps: readonly (readonly [from: number, to: number])[];
  /** the version up to which the watcher certainly has all events */
  readonly syncedVersion: number;
}

export interface KubeHistory {
  readonly writes: readonly KubeWrite[];
  readonly reads: readonly KubeRead[];
  readonly increments: readonly KubeIncrement[];
  /** the counters' values at the end */
  readonly counters: Readonly<Record<string, number>>;
  readonly watches: readonly KubeWatchLog[];
}
