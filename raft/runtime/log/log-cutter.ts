import type { Log } from '../../../base/log.ts';
import type { LogIndex } from '../../core/types.ts';
import type { Applier } from '../applier.ts';
import type { LogWindow } from './log-window.ts';
import type { RaftNodeOptions } from '../types.ts';
import type { Wal } from '../wal/wal.ts';

/** The log is cut when it takes more memory than this, even if it has few entries. */
const logBytesMax = 64 * 1024 * 1024;
/** the same limit while a follower receives a snapshot and needs the entries after it */
const neededBytesMax = 512 * 1024 * 1024;

/**
 * Cuts the log up to entries that the state machine holds durably:
 *
 *     logStart ... mark ......... durable .. applied ... last
 *              \___ kept for slow followers ___/
 *
 * It first makes the new mark durable, then deletes the entries before it from memory and disk.
 */
export class LogCutter {
  readonly #wal: Wal;
  readonly #window: LogWindow;
  readonly #applier: Applier;
  readonly #limits: Pick<RaftNodeOptions, 'snapshotCount' | 'catchUpEntries'>;
  readonly #log: Log;
  readonly #onFailed: (error: Error) => void;
  readonly #neededFrom: () => LogIndex;
  readonly #startedAt: LogIndex;
  #cutting = false;
  #pauses = 0;
  #removing: Promise<void> = Promise.resolve();

  constructor(
    wal: Wal,
    window: LogWindow,
    applier: Applier,
    limits: Pick<RaftNodeOptions, 'snapshotCount' | 'catchUpEntries'>,
    log: Log,
    onFailed: (error: Error) => void,
    neededFrom: () => LogIndex,
  ) {
    this.#wal = wal;
    this.#window = window;
    this.#applier = applier;
    this.#limits = limits;
    this.#log = log;
    this.#onFailed = onFailed;
    this.#neededFrom = neededFrom;
    this.#startedAt = applier.applied;
  }

  stateDurable(durable: LogIndex): void {
    const index = Math.min(durable, this.#applier.applied);
    const { mark } = this.#wal;
    const due = index - mark.index >= this.#limits.snapshotCount || this.#window.bytes > logBytesMax;
    if (this.#cutting || this.#pauses > 0 || !due || index <= mark.index || index < this.#startedAt) return;
    if (index < this.#window.firstIndex() || index > this.#window.lastIndex()) return;
    this.#cut(index);
  }

  /** No older mark may follow that of a received snapshot, so do not cut until the machine has restored it. */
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

  #cut(index: LogIndex): void {
    const window = this.#window;
    const usual = index - this.#limits.catchUpEntries;
    const needed = this.#neededFrom();
    const bytesMax = needed < usual ? neededBytesMax : logBytesMax / 2;
    const start = window.cutKeeping(bytesMax, Math.max(window.firstIndex() - 1, Math.min(usual, needed)), index);
    const logStart = { index: start, term: window.term(start) };
    const confState = this.#applier.confStateAt(index);
    const mark = { kind: 'cut' as const, index, term: window.term(index), confState, logStart };
    this.#cutting = true;
    this.#wal.append({ mark, entries: [] }, true, () => {
      this.#cutting = false;
      if (start >= window.firstIndex()) window.compact(start);
      this.#applier.forgetBefore(index);
      this.#log.debug({ index, logStart: start }, 'cut the log');
      this.#removing = this.#removing.then(() => this.#wal.releaseTo(start)).catch(this.#onFailed);
    });
  }
}
