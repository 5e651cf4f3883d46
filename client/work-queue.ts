import { systemClock, type Clock } from '../base/clock.ts';
import { silentLog, type Log } from '../base/log.ts';
import { isWarningDue } from '../base/is-warning-due.ts';
import { backoffMs } from '../base/time/backoff-ms.ts';
import { isConflict, messageOf } from './api-errors.ts';

const workersDefault = 5;
/**
 * The first retry delay, as in client-go. Our maximum delay is shorter than client-go's 1000 s, which is too long for
 * interactive use.
 */
const baseDelayMsDefault = 5;
const maxDelayMsDefault = 60_000;
/** The longest timer delay, as setTimeout overflows at about 25 days. Processing a key early is harmless. */
const timerMsMax = 24 * 3600 * 1000;

/** Hooks for metrics; each is called synchronously. */
export interface WorkQueueMetrics {
  added?(queue: string, depth: number): void;
  started?(queue: string, waitedMs: number): void;
  finished?(queue: string, tookMs: number): void;
  retried?(queue: string): void;
}

export interface WorkQueueOptions {
  readonly name: string;
  readonly workers?: number;
  readonly baseDelayMs?: number;
  readonly maxDelayMs?: number;
  readonly clock?: Clock;
  readonly log?: Log;
  readonly metrics?: WorkQueueMetrics;
}

/** The result of a reconcile: nothing, or the delay until the next one. */
export type Requeue = { readonly requeueAfterMs: number } | void;

/** Handles a key. Errors are retried with backoff. */
export type Reconcile = (key: string, signal: AbortSignal) => Promise<Requeue>;

/**
 * A queue of keys. A key is queued at most once, and only one worker processes it at a time.
 * If a key is added while a worker has it, it is processed again afterwards.
 * The queue needs no size limit, because it holds at most one key per object.
 *
 *     add a, add b, add a        waiting: a b
 *     worker takes a             waiting: b      busy: a
 *     add a                      waiting: b      busy: a (dirty)
 *     worker finishes a          waiting: b a
 */
export class WorkQueue {
  readonly #options: WorkQueueOptions;
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #waiting = new Map<string, number>();
  /** the oldest waiting key comes next. A new iterator would have to skip all deleted entries */
  #oldest: MapIterator<[string, number]> | undefined;
  readonly #busy = new Set<string>();
  readonly #dirty = new Set<string>();
  readonly #delayed = new Map<string, { dueMs: number; cancel: () => void }>();
  readonly #failures = new Map<string, number>();
  readonly #abort = new AbortController();
  readonly #work = new Set<Promise<void>>();
  readonly #forgetClock: (() => void) | undefined;
  #reconcile: Reconcile | undefined;

  constructor(options: WorkQueueOptions) {
    this.#options = options;
    this.#clock = options.clock ?? systemClock;
    this.#log = (options.log ?? silentLog).child({ queue: options.name });
    this.#forgetClock = this.#clock.onAdvance?.(() => this.#addDelayed());
  }

  /** The number of keys that wait for a worker. */
  get depth(): number {
    return this.#waiting.size;
  }

  /** True if nothing waits, runs or is scheduled. */
  get isIdle(): boolean {
    return this.#waiting.size + this.#busy.size + this.#delayed.size === 0;
  }

  add(key: string): void {
    if (this.#abort.signal.aborted) return;
    if (this.#busy.has(key)) {
      this.#dirty.add(key);
      return;
    }
    if (this.#waiting.has(key)) return;
    this.#waiting.set(key, this.#clock.monotonicMs());
    this.#options.metrics?.added?.(this.#options.name, this.#waiting.size);
    this.#dispatch();
  }

  /** Adds the key after a delay. If the key is already scheduled, the earlier of the two times applies. */
  addAfter(key: string, delayMs: number): void {
    if (delayMs <= 0) {
      this.add(key);
      return;
    }
    if (this.#abort.signal.aborted) return;
    const bounded = Math.min(delayMs, timerMsMax);
    const dueMs = this.#clock.monotonicMs() + bounded;
    const earlier = this.#delayed.get(key);
    if (earlier && earlier.dueMs <= dueMs) return;
    earlier?.cancel();
    const cancel = this.#clock.after(bounded, () => {
      this.#delayed.delete(key);
      this.add(key);
    });
    this.#delayed.set(key, { dueMs, cancel });
  }

  addRateLimited(key: string): void {
    const failures = (this.#failures.get(key) ?? 0) + 1;
    this.#failures.set(key, failures);
    const { baseDelayMs = baseDelayMsDefault, maxDelayMs = maxDelayMsDefault } = this.#options;
    this.#options.metrics?.retried?.(this.#options.name);
    this.addAfter(key, backoffMs(failures, baseDelayMs, maxDelayMs));
  }

  forget(key: string): void {
    this.#failures.delete(key);
  }

  failuresOf(key: string): number {
    return this.#failures.get(key) ?? 0;
  }

  /** Starts the workers, which also handle keys that were added before. */
  start(reconcile: Reconcile): void {
    this.#reconcile = reconcile;
    this.#dispatch();
  }

  /** Drops waiting keys; resolves when all workers have finished. */
  async stop(): Promise<void> {
    this.#abort.abort(new Error(`the work queue ${this.#options.name} was stopped`));
    this.#forgetClock?.();
    this.#waiting.clear();
    this.#dirty.clear();
    for (const { cancel } of this.#delayed.values()) cancel();
    this.#delayed.clear();
    await Promise.all(this.#work);
  }

  /**
   * Called when a test advances the clock. Enqueues all delayed keys, because their delays may depend on the wall
   * clock. Processing a key early is harmless.
   */
  #addDelayed(): void {
    const delayed = [...this.#delayed];
    this.#delayed.clear();
    for (const [key, { cancel }] of delayed) {
      cancel();
      this.add(key);
    }
  }

  #dispatch(): void {
    const reconcile = this.#reconcile;
    if (!reconcile) return;
    const workers = this.#options.workers ?? workersDefault;
    while (this.#busy.size < workers) {
      const next = (this.#oldest ??= this.#waiting.entries()).next();
      if (next.done) {
        this.#oldest = undefined;
        return;
      }
      const [key, addedMs] = next.value;
      this.#waiting.delete(key);
      this.#busy.add(key);
      const work: Promise<void> = this.#process(key, addedMs, reconcile).finally(() => this.#work.delete(work));
      this.#work.add(work);
    }
  }

  async #process(key: string, addedMs: number, reconcile: Reconcile): Promise<void> {
    const { metrics, name } = this.#options;
    // Yield first, so that an event handler that calls `add` does not run the reconciler synchronously.
    await Promise.resolve();
    const startedMs = this.#clock.monotonicMs();
    metrics?.started?.(name, startedMs - addedMs);
    try {
      const again = await reconcile(key, this.#abort.signal);
      this.forget(key);
      if (again) this.addAfter(key, again.requeueAfterMs);
    } catch (error) {
      if (!this.#abort.signal.aborted) {
        // Conflicts are normal, because caches lag behind. Warn only about repeated failures.
        const failures = this.failuresOf(key) + 1;
        const level = !isConflict(error) && failures > 3 && isWarningDue(failures) ? 'warn' : 'debug';
        this.#log[level]({ key, error: messageOf(error), failures }, 'sync failed; retrying with backoff');
        this.addRateLimited(key);
      }
    } finally {
      metrics?.finished?.(name, this.#clock.monotonicMs() - startedMs);
      this.#busy.delete(key);
      if (this.#dirty.delete(key)) this.add(key);
      this.#dispatch();
    }
  }
}
