/** The longest timer delay, 24 days. Node.js fires a timer with a longer delay immediately. */
export const delayMsMax = 2 ** 31 - 1;
/** The length of one beat. The period of every task is a whole number of beats. */
const beatMs = 100;
/**
 * Step sizes, in beats. A task uses the largest step that divides its period. Its first run is rounded up to a multiple
 * of that step, so that tasks fall on the same beats.
 */
const steps = [100, 50, 10, 5, 1];
/** Node.js counts a timer from the start of the current event loop iteration, so a timer may fire this much early. */
const earlyMs = 15;

/**
 * Runs all periodic work of the process at common instants, so that an idle process wakes up once for all of it:
 *
 *     every 500 ms      5   10   15   20   25   30
 *     every 2 s                       20
 *     every 1 s             10        20        30
 *     the timer fires   5   10   15   20   25   30      in beats
 *
 * Work with a period of whole seconds starts at a whole second, so its first run may be up to a second late.
 * If the period is a multiple of 5 s, that delay is up to 5 s; if it is a multiple of 10 s, up to 10 s.
 */
export class Beat {
  readonly #nowMs: () => number;
  /** the scheduled tasks, keyed by the beat at which they are due */
  readonly #due = new Map<number, Set<Periodic>>();
  #timer: NodeJS.Timeout | undefined;
  #timerAt = Infinity;
  /** the number of tasks that keep the process alive */
  #holding = 0;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  static suits(periodMs: number): boolean {
    return periodMs >= beatMs && periodMs % beatMs === 0;
  }

  /** the time at which the next task is due; Infinity if there is no task */
  get nextMs(): number {
    return Math.min(...this.#due.keys()) * beatMs;
  }

  /** Schedules a task, and returns a function that cancels it. With `holds`, the task keeps the process alive. */
  every(periodMs: number, action: () => void, holds = true): () => void {
    const work = { beats: periodMs / beatMs, action, at: 0 };
    if (holds) this.#holding++;
    const step = steps.find((beats) => work.beats % beats === 0) ?? 1;
    this.#add(work, Math.ceil((this.#nowMs() / beatMs + work.beats) / step) * step);
    return () => {
      const due = this.#due.get(work.at);
      due?.delete(work);
      if (due?.size === 0) this.#due.delete(work.at);
      if (holds && work.beats > 0) this.#holding--;
      work.beats = 0;
      if (this.#due.size === 0) this.#rest();
      this.#hold();
    };
  }

  /** Lets the timer keep the process alive only while there is a task with `holds`. */
  #hold(): void {
    if (this.#holding > 0) this.#timer?.ref();
    else this.#timer?.unref();
  }

  #add(work: Periodic, at: number): void {
    work.at = at;
    const due = this.#due.get(at);
    if (due) due.add(work);
    else this.#due.set(at, new Set([work]));
    if (at < this.#timerAt) this.#wakeAt(at);
    else this.#hold();
  }

  #wakeAt(at: number): void {
    clearTimeout(this.#timer);
    this.#timerAt = at;
    // let pending I/O be handled first; otherwise, after an event loop stall, tasks would see peers as unresponsive
    const fire = (): void => void setImmediate(() => this.#fire());
    this.#timer = setTimeout(fire, Math.min(delayMsMax, Math.max(1, Math.ceil(at * beatMs - this.#nowMs()))));
    this.#hold();
  }

  #rest(): void {
    clearTimeout(this.#timer);
    this.#timerAt = Infinity;
  }

  #fire(): void {
    this.#timerAt = Infinity;
    const now = Math.floor((this.#nowMs() + earlyMs) / beatMs);
    const due = [...this.#due].filter(([at]) => at <= now).sort(([a], [b]) => a - b);
    for (const [at, works] of due) {
      this.#due.delete(at);
      for (const work of works) this.#run(work, now);
    }
    const next = Math.min(...this.#due.keys());
    if (next < this.#timerAt) this.#wakeAt(next);
  }

  #run(work: Periodic, now: number): void {
    if (work.beats === 0) return; // an earlier task of this beat has cancelled it
    try {
      work.action();
    } catch (error) {
      // rethrow asynchronously, as if the task had its own timer, so that the other tasks still run
      setImmediate(() => {
        throw error;
      });
    }
    // skip missed runs
    if (work.beats > 0) this.#add(work, Math.max(work.at, now - ((now - work.at) % work.beats)) + work.beats);
  }
}

interface Periodic {
  /** the period in beats; 0 once it is cancelled */
  beats: number;
  readonly action: () => void;
  at: number;
}
