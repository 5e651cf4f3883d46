import type { TxnRequest } from '../../../wire/proto/etcd-types.ts';
import type { KeyName } from '../../mvcc/key-name.ts';
import type { MvccStore } from '../../mvcc/mvcc-store.ts';
import { findAnchors, type Anchor } from './anchors.ts';
import type { Expected } from './expected-changes.ts';
import { changesSameKeys, differenceFrom, expectedOf, type Write } from './write-effects.ts';

/**
 * Matches the entries of a Raft log to the revisions that they created. The log's start revision is unknown.
 *
 *     log     17 put a=1     18 txn: if b is at 40, put b=2     19 delete c     20 put a=3
 *     store   41 a=1         (the comparison failed)            42 c is gone    43 a=3
 *
 * The store can read every revision since its last compaction. So we can replay each command on the preceding
 * revision, and the result must equal the store's next revision. We search for the start revision from which the whole
 * replay matches the store.
 */
export interface Explanation {
  /** the number of writes at the log's start whose revisions the store has compacted */
  readonly skipped: number;
  /** the number of revisions that match the log */
  readonly revisions: number;
  readonly keys: ReadonlySet<KeyName>;
  readonly faults: readonly string[];
}

interface Attempt extends Explanation {
  /**
   * the number of faults, plus the number of anchors (writes whose revision is known) to which this attempt assigns a
   * different revision. The correct start has the lowest value
   */
  readonly doubts: number;
}

/** the highest `Attempt.doubts` of an acceptable start. It is high, because one damaged block may cause many faults */
const doubtsAccepted = 64;
/**
 * how many anchors to try. One is not enough: an anchor may be wrong if a value is damaged, or if a transaction took
 * its other branch
 */
const anchorsTried = 16;
/** the maximum number of no-op writes before an anchor */
const idleWritesMax = 256;
/** how many later writes we examine when we search for the write that created a revision */
const laterWrites = 16;
/** the maximum number of replayed commands in all attempts, so that a hopeless search ends */
const stepsMax = 500_000;

/** True if either branch of the transaction contains a write, at any depth. */
export const writes = ({ success, failure }: TxnRequest): boolean =>
  [...success, ...failure].some(
    ({ requestPut, requestDeleteRange, requestTxn }) =>
      requestPut !== undefined || requestDeleteRange !== undefined || (requestTxn !== undefined && writes(requestTxn)),
  );

/** A candidate start for the replay: after the log's first `skipped` writes, the store is at `revision`. */
interface Start {
  readonly skipped: number;
  readonly revision: number;
}

export class HistoryExplainer {
  readonly #mvcc: MvccStore;
  readonly #writes: readonly Write[];
  /** the known revision of each anchor, by its position in `#writes` */
  readonly #anchors = new Map<number, number>();
  #stepsLeft = stepsMax;

  constructor(mvcc: MvccStore, writesOfLog: readonly Write[]) {
    this.#mvcc = mvcc;
    this.#writes = writesOfLog;
  }

  /** True if there were too many starts to try, so the result is unknown. */
  get gaveUp(): boolean {
    return this.#stepsLeft <= 0;
  }

  /** Returns undefined if no start makes the log match the store's revisions. */
  explain(): Explanation | undefined {
    const anchors = findAnchors(this.#mvcc, this.#writes);
    for (const { place, revision } of anchors) this.#anchors.set(place, revision);
    let best: Attempt | undefined;
    let doubtsMax = Math.min(doubtsAccepted, Math.ceil(this.#writes.length / 4));
    for (const anchor of anchors.slice(0, anchorsTried)) {
      for (const place of this.#startsFor(anchor)) {
        const found = this.#from(place, doubtsMax);
        if (found !== undefined) {
          best = found;
          doubtsMax = found.doubts - 1;
        }
        if (doubtsMax < 0 || this.gaveUp) return best;
      }
    }
    return best ?? this.#withoutAnchors(doubtsMax);
  }

  /**
   * The fallback if no anchor leads to a start. A log has no anchors if each value that it writes was deleted, or
   * equals an older one.
   */
  #withoutAnchors(doubtsMax: number): Explanation | undefined {
    for (const place of this.#allStarts()) {
      const found = this.#from(place, doubtsMax);
      if (found?.faults.length === 0) return found;
      if (this.gaveUp) return undefined;
    }
    return undefined;
  }

  /** Yields the starts that fit the anchor, allowing a limited number of no-op writes before it. */
  *#startsFor({ place, revision }: Anchor): Generator<Start> {
    const older = revision - 1 - this.#first;
    for (let idle = 0; idle <= Math.min(place, idleWritesMax); idle++) {
      const skipped = place - older - idle;
      if (skipped >= 0) yield { skipped, revision: this.#first };
      if (revision - 1 - (place - idle) >= this.#first) yield { skipped: 0, revision: revision - 1 - (place - idle) };
    }
  }

  /** Yields all possible starts, beginning with those that skip the fewest writes. */
  *#allStarts(): Generator<Start> {
    const { revision } = this.#mvcc;
    const behind = this.#writes.length - (revision - this.#first);
    for (let skipped = 0; skipped <= behind; skipped++) yield { skipped, revision: this.#first };
    for (let r = Math.max(this.#first + 1, revision - this.#writes.length); r <= revision; r++) {
      yield { skipped: 0, revision: r };
    }
  }

  /** the first readable revision */
  get #first(): number {
    return Math.max(1, this.#mvcc.compactRevision);
  }

  #from({ skipped, revision: begin }: Start, doubtsMax: number): Attempt | undefined {
    const { revision: last } = this.#mvcc;
    const faults: string[] = [];
    const keys = new Set<KeyName>();
    let revision = begin;
    let doubts = 0;
    for (let i = skipped; i < this.#writes.length; i++) {
      if (last - revision > this.#writes.length - i || this.#stepsLeft-- <= 0) return undefined;
      const write = this.#writes[i]!;
      const expected = expectedOf(this.#mvcc, write, revision);
      const anchor = this.#anchors.get(i);
      const isElsewhere = anchor !== undefined && (expected.length === 0 || anchor !== revision + 1);
      if (write.certain && isElsewhere) doubts++;
      if (doubts > doubtsMax) return undefined;
      if (expected.length === 0) continue;
      const difference = differenceFrom(this.#mvcc, write, expected, revision + 1);
      if (difference !== undefined && !write.certain && this.#wasRefused(i, expected, revision)) continue;
      if (difference === undefined) for (const { name } of expected) keys.add(name);
      else {
        faults.push(difference);
        if (++doubts > doubtsMax) return undefined;
      }
      if (revision < last) revision++;
    }
    if (revision !== last) return undefined;
    return { skipped, revisions: last - begin - faults.length, keys, faults, doubts };
  }

  /**
   * True if the store may have refused this write. We rule that out only if the next revision changes exactly the
   * write's keys, and no later write could have created that revision.
   */
  #wasRefused(place: number, expected: readonly Expected[], revision: number): boolean {
    if (!changesSameKeys(this.#mvcc, revision + 1, expected)) return true;
    return this.#writes.slice(place + 1, place + 1 + laterWrites).some((write) => {
      this.#stepsLeft--;
      const later = expectedOf(this.#mvcc, write, revision);
      return later.length > 0 && differenceFrom(this.#mvcc, write, later, revision + 1) === undefined;
    });
  }
}
