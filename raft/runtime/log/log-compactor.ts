import type { Clock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import type { LogIndex } from '../../core/types.ts';
import type { Applier } from '../applier.ts';
import type { LogWindow } from './log-window.ts';
import type { RaftNodeOptions } from '../types.ts';
import type { Wal } from '../wal/wal.ts';

/** The log is compacted when it takes more memory than this, even if it has few entries. */
const logBytesMax = 64 * 1024 * 1024;
/** The memory limit while a follower receives a snapshot. It is higher, as the follower needs all later entries. */
const neededBytesMax = 512 * 1024 * 1024;
/**
 * When a period of this length ends, the entries from before it expire: they may be dropped. So each entry stays for
 * one to two periods. Followers rarely lag by more than one period.
 */
const freshMs = 20_000;
/**
 * The log keeps this many bytes of its newest entries, even if they have expired. Expired entries trigger a compaction
 * only when the log exceeds twice this size.
 */
const oldBytesMax = 2 * 1024 * 1024;

export interface CompactorParts {
  readonly wal: Wal;
  readonly window: LogWindow;
  readonly applier: Applier;
  readonly limits: Pick<RaftNodeOptions, 'snapshotCount' | 'catchUpEntries'>;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly log: Log;
  readonly onFailed: (error: Error) => void;
  /** returns an index; followers that are receiving a snapshot will need all entries after it */
  readonly neededFrom: () => LogIndex;
}

/**
 * Compacts the log. It drops only entries that the state machine has applied and persisted:
 *
 *     logStart ... mark ......... durable .. applied ... last
 *              \___ kept for slow followers ___/
 *
 * A mark is a log record with two indexes: the last entry that the state machine has persisted, and the log's start. We
 * sync the new mark first, then delete the entries up to its `logStart` from memory and disk.
 */
export class LogCompactor {
  readonly #wal: Wal;
  readonly #window: LogWindow;
  readonly #applier: Applier;
  readonly #parts: CompactorParts;
  readonly #startedAt: LogIndex;
  /** when the current period began, and the durable index at that time */
  #period = { ms: -Infinity, index: 0 };
  #compacting = false;
  #pauses = 0;
  #removing: Promise<void> = Promise.resolve();

  constructor(parts: CompactorParts) {
    this.#parts = parts;
    this.#wal = parts.wal;
    this.#window = parts.window;
    this.#applier = parts.applier;
    this.#startedAt = parts.applier.applied;
  }

  stateDurable(durable: LogIndex): void {
    const index = Math.min(durable, this.#applier.applied);
    const { mark } = this.#wal;
    const expired = this.#maybeEndPeriod(index);
    const isLong = index - mark.index >= this.#parts.limits.snapshotCount || this.#window.bytes > logBytesMax;
    const due = isLong || (expired > 0 && this.#window.bytes > 2 * oldBytesMax);
    if (this.#compacting || this.#pauses > 0 || !due || index <= mark.index || index < this.#startedAt) return;
    if (index < this.#window.firstIndex() || index > this.#window.lastIndex()) return;
    this.#compact(index, expired);
  }

  /**
   * If the current period is over, starts a new one and returns the index up to which entries have expired. Otherwise
   * returns 0.
   */
  #maybeEndPeriod(index: LogIndex): LogIndex {
    const ms = this.#parts.clock.monotonicMs();
    const ended = this.#period;
    if (ms - ended.ms < freshMs) return 0;
    this.#period = { ms, index };
    return ended.index;
  }

  /**
   * Suspends compaction while the state machine restores a received snapshot. Otherwise a compaction could append a
   * mark with a lower index after the snapshot's mark.
   */
  pause(): void {
    this.#pauses++;
  }

  resume(): void {
    this.#pauses--;
  }

  /** Resolves when all deletions have finished. */
  stop(): Promise<void> {
    return this.#removing;
  }

  #compact(index: LogIndex, expired: LogIndex): void {
    const window = this.#window;
    const { limits, neededFrom, log, onFailed } = this.#parts;
    const usual = Math.max(
      index - limits.catchUpEntries,
      window.cutKeeping(oldBytesMax, window.firstIndex() - 1, expired),
    );
    const needed = neededFrom();
    const bytesMax = needed < usual ? neededBytesMax : logBytesMax / 2;
    const start = window.cutKeeping(bytesMax, Math.max(window.firstIndex() - 1, Math.min(usual, needed)), index);
    const logStart = { index: start, term: window.term(start) };
    const confState = this.#applier.confStateAt(index);
    const mark = { kind: 'cut' as const, index, term: window.term(index), confState, logStart };
    this.#compacting = true;
    this.#wal.append({ mark, entries: [] }, true, () => {
      this.#compacting = false;
      if (start >= window.firstIndex()) window.compact(start);
      this.#applier.forgetBefore(index);
      log.debug({ index, logStart: start }, 'cut the log');
      this.#removing = this.#removing.then(() => this.#wal.releaseTo(start)).catch(onFailed);
    });
  }
}
