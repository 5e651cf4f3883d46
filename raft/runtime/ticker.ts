import type { Clock } from '../../base/clock.ts';

/** Several ticks per heartbeat let randomized election timeouts differ, and speed up elections after a leader dies. */
export const ticksPerHeartbeat = 4;
/**
 * The timer's longest delay, as a fraction of `pauseMs`. We detect a process pause only by a late timer, so a pause
 * that ends before the timer is due goes unnoticed. Such a pause advances a follower's election timer by at most this
 * delay plus one heartbeat interval, which is too little to start an election.
 */
const restShareMax = 1 / 2;

/** All periodic work on this machine is aligned to multiples of this: see base/time/beat.ts. */
const sharedMs = 500;

/**
 * Returns the heartbeat interval of an idle Raft group: a multiple of `sharedMs`, at most half the election timeout.
 * Undefined if the election timeout is too short for that.
 */
export function idleHeartbeatMs(electionMs: number): number | undefined {
  const beatMs = Math.floor(electionMs / 2 / sharedMs) * sharedMs;
  return beatMs > 0 ? beatMs : undefined;
}

export interface TickerOptions {
  readonly clock: Clock;
  readonly tickMs: number;
  /** if the timer fires at least this late, the process was suspended */
  readonly pauseMs: number;
  readonly tick: () => void;
  readonly onPause: (ms: number) => void;
  /**
   * returns the number of ticks (at least 1) until the first tick that has an effect. Earlier ticks may be delayed and
   * run together with that one
   */
  readonly ticksAtRest: () => number;
  /** true while some work needs each tick on time; read after each tick */
  readonly isBusy: () => boolean;
  /**
   * The interval at which the process wakes up for other periodic work (the "beat"). An idle member runs its ticks at
   * those wake-ups. If it is undefined, the member uses only its own timer.
   */
  readonly beatMs?: number | undefined;
  readonly onBeat?: () => void;
}

/**
 * Runs Raft's ticks in batches. The timer fires only for a tick that has an effect, and runs all ticks up to that one.
 * `catchUp` runs the due ticks before each message, so the core sees ticks and messages in chronological order.
 *
 *     ticks      | | | | | | | | | | | |
 *     timer              x       x       x       a busy leader sends a heartbeat every four ticks
 *     beat       x                       x       an idle member needs no timer
 *
 * If the timer is slightly late, it runs the missed ticks, at most one heartbeat's worth. Ticks missed during a longer
 * pause (a suspended process or laptop) are dropped, so that the member hears from its peers before it campaigns.
 */
export class Ticker {
  readonly #options: TickerOptions;
  /** the time of the next tick */
  #dueMs: number;
  /** the time at which the ticker must wake up next */
  #timerMs = Infinity;
  /**
   * the time at which the pending timer fires; earlier than `#timerMs` if the wake-up was postponed
   * after the timer was set
   */
  #firesMs = Infinity;
  #cancel = (): void => {};
  readonly #stopBeat: () => void = () => {};
  /** the latest time at which the next periodic wake-up (see `beatMs`) happens */
  #nextBeatMs = Infinity;
  #wokeMs = -Infinity;
  #lateMaxMs = 0;
  #isRunning = false;
  #stopped = false;

  constructor(options: TickerOptions) {
    this.#options = options;
    const { clock, tickMs, beatMs } = options;
    this.#dueMs = clock.monotonicMs() + tickMs;
    if (beatMs !== undefined) this.#stopBeat = clock.every(beatMs, () => this.#beat(beatMs));
    this.#rest();
  }

  get lateMaxMs(): number {
    return this.#lateMaxMs;
  }

  stop(): void {
    this.#stopped = true;
    this.#cancel();
    this.#stopBeat();
  }

  /** True for one heartbeat interval after the process resumes from a pause, when stale messages may still arrive. */
  get hasJustSlept(): boolean {
    const { clock, pauseMs, tickMs } = this.#options;
    const nowMs = clock.monotonicMs();
    return nowMs - this.#timerMs >= pauseMs || nowMs - this.#wokeMs < ticksPerHeartbeat * tickMs;
  }

  /** Runs the ticks that are due. */
  catchUp(): void {
    if (this.#isRunning || this.#stopped || this.#options.clock.monotonicMs() < this.#dueMs) return;
    this.#run();
    this.#rest();
  }

  /**
   * Makes the timer fire earlier if a tick is now needed sooner. Call it after each event that may have changed the
   * Raft core's state.
   */
  look(): void {
    if (!this.#isRunning && !this.#stopped && this.#wantedMs() < this.#timerMs) this.#rest();
  }

  /** A timer that fires at most this early counts as on time, as waiting for the rest would cost another wake-up. */
  get #earlyMs(): number {
    return this.#options.tickMs / 4;
  }

  #wantedMs(): number {
    const { ticksAtRest, tickMs, pauseMs } = this.#options;
    const wantedMs = this.#dueMs + (ticksAtRest() - 1) * tickMs;
    if (this.#nextBeatMs < Infinity) return Math.min(wantedMs, this.#nextBeatMs);
    const ticksMax = Math.max(ticksPerHeartbeat, Math.floor((pauseMs * restShareMax) / tickMs));
    return Math.min(wantedMs, this.#dueMs + (ticksMax - 1) * tickMs);
  }

  #beat(periodMs: number): void {
    const { clock, onBeat } = this.#options;
    if (clock.monotonicMs() + this.#earlyMs >= this.#dueMs) this.#run();
    this.#nextBeatMs = clock.monotonicMs() + periodMs;
    onBeat?.();
    this.#rest();
  }

  #rest(): void {
    if (this.#stopped) return;
    this.#timerMs = this.#options.isBusy() ? this.#dueMs : this.#wantedMs();
    // Node.js wakes up even for a cleared timer. So if the pending timer is too early, let it fire, then set a new one.
    if (this.#timerMs < this.#firesMs) this.#setTimer();
  }

  /** Sets the timer to fire at `#timerMs`, unless the next beat wakes the ticker by then. */
  #setTimer(): void {
    const { clock } = this.#options;
    if (this.#timerMs >= this.#nextBeatMs) return;
    this.#cancel();
    this.#firesMs = this.#timerMs;
    this.#cancel = clock.after(Math.max(0, this.#firesMs - clock.monotonicMs()), () => {
      this.#firesMs = Infinity;
      if (clock.monotonicMs() + this.#earlyMs < this.#timerMs) {
        this.#setTimer();
        return;
      }
      this.#run();
      this.#rest();
    });
  }

  #run(): void {
    const { clock, tickMs, pauseMs, tick, onPause } = this.#options;
    const nowMs = clock.monotonicMs();
    const lateMs = nowMs - this.#timerMs;
    this.#lateMaxMs = Math.max(this.#lateMaxMs, lateMs);
    this.#isRunning = true;
    if (lateMs >= pauseMs) {
      onPause(lateMs);
      this.#wokeMs = nowMs;
      this.#dueMs = nowMs + tickMs;
      tick();
    } else {
      // run the due ticks, but if the timer is more than one heartbeat interval late, drop the excess ticks
      this.#dueMs += Math.max(0, lateMs - ticksPerHeartbeat * tickMs);
      for (; this.#dueMs <= nowMs + this.#earlyMs && !this.#stopped; this.#dueMs += tickMs) tick();
    }
    this.#isRunning = false;
  }
}
