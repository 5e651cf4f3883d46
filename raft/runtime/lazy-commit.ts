import type { Clock } from '../../base/clock.ts';
import type { HardState, RawNodeApi, Ready } from '../core/types.ts';
import type { Wal } from './wal/wal.ts';

/** how long a leader delays sending a new commit index, so that it can share a message with new entries */
const sendDelayMs = 2;
/** how long a new commit index may stay unwritten, so that it can share a WAL write with new entries */
const unwrittenMs = 1_000;

export interface LazyCommitHost {
  readonly raw: Pick<RawNodeApi, 'isCommitUntold' | 'tellCommit'>;
  readonly wal: Pick<Wal, 'append'>;
  readonly clock: Clock;
  /** runs `action`, which calls the core, and then processes the core's Ready if there is one */
  readonly enter: (action: () => void) => void;
}

/**
 * A new commit index is not urgent if no caller waits for it. It is sent to the followers and written to disk with the
 * next entries. Without new entries, it is sent after 2 ms and written after a second. Losing it in a crash is
 * harmless, because a restarted member learns it again.
 */
export class LazyCommit {
  readonly #host: LazyCommitHost;
  #unwritten: HardState | undefined;
  #unwrittenSinceMs = 0;
  /** when the commit index must be sent; Infinity if the followers have it */
  #sendAtMs = Infinity;
  #cancel: (() => void) | undefined;

  constructor(host: LazyCommitHost) {
    this.#host = host;
  }

  /** The hard state to write for a Ready; undefined if there is none, or if it can wait. */
  hardStateToWrite({ hardState, mustSync, entries, snapshot }: Ready): HardState | undefined {
    if (this.#unwritten === undefined) this.#unwrittenSinceMs = this.#host.clock.monotonicMs();
    this.#unwritten = hardState ?? this.#unwritten;
    if (!mustSync && entries.length === 0 && snapshot === undefined) return undefined;
    const due = this.#unwritten;
    this.#unwritten = undefined;
    return due;
  }

  onTick(): void {
    if (this.#unwritten !== undefined && this.#host.clock.monotonicMs() - this.#unwrittenSinceMs >= unwrittenMs)
      this.write();
  }

  write(): void {
    if (this.#unwritten === undefined) return;
    this.#host.wal.append({ entries: [], hardState: this.#unwritten }, false, () => {});
    this.#unwritten = undefined;
  }

  afterTurn(): void {
    if (!this.#host.raw.isCommitUntold) this.#sendAtMs = Infinity;
    else if (this.#sendAtMs === Infinity) {
      this.#sendAtMs = this.#host.clock.monotonicMs() + sendDelayMs;
      this.#cancel ??= this.#host.clock.after(sendDelayMs, () => this.#onTimer());
    }
  }

  /** New entries do not cancel the timer, because Node.js wakes up even for a cleared one. So it may fire early. */
  #onTimer(): void {
    const { raw, clock, enter } = this.#host;
    const leftMs = Math.round(this.#sendAtMs - clock.monotonicMs());
    this.#cancel = leftMs > 0 && leftMs < Infinity ? clock.after(leftMs, () => this.#onTimer()) : undefined;
    if (leftMs > 0) return;
    this.#sendAtMs = Infinity;
    enter(() => raw.tellCommit());
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }
}
