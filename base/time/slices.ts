/** Splits long work on the event loop into slices, with other work in between. */
import { systemClock, type Clock } from '../clock.ts';

const sliceMs = 10;

/** Resolves in the next turn of the event loop, after everything that is ready now. */
export const nextTurn = (clock: Pick<Clock, 'soon'> = systemClock): Promise<void> =>
  new Promise((resolve) => clock.soon(resolve));

type SliceClock = Pick<Clock, 'monotonicMs' | 'soon'>;

/** The time budget of all tasks in one turn of the event loop. If many tasks share it, their slices get shorter. */
const allSlicesMs = 40;
let pausedTasks = 0;
const nextSliceMs = (): number => Math.min(sliceMs, allSlicesMs / (pausedTasks + 1));

export class Slices {
  readonly #clock: SliceClock;
  #endMs: number;

  constructor(clock: SliceClock = systemClock) {
    this.#clock = clock;
    this.#endMs = clock.monotonicMs() + nextSliceMs();
  }

  /** True if the slice has used up its time. The caller should then `await next()`. */
  get isOver(): boolean {
    return this.#clock.monotonicMs() >= this.#endMs;
  }

  /** Resolves in the next turn of the event loop, with a new slice. */
  async next(): Promise<void> {
    pausedTasks++;
    await nextTurn(this.#clock);
    pausedTasks--;
    this.#endMs = this.#clock.monotonicMs() + nextSliceMs();
  }
}

/**
 * Starts one piece of work per turn of the event loop. Otherwise, many writes that arrive together would all run before
 * any other client gets a response. That delay is worst while V8 has not optimized the code yet.
 */
export class OnePerTurn {
  readonly #clock: Pick<Clock, 'soon'>;
  #last = Promise.resolve();

  constructor(clock: Pick<Clock, 'soon'> = systemClock) {
    this.#clock = clock;
  }

  next(): Promise<void> {
    this.#last = this.#last.then(() => new Promise((begin) => this.#clock.soon(begin)));
    return this.#last;
  }
}

const heavyWork = new OnePerTurn();

/**
 * Lets only one waiting caller continue per turn of the event loop. Await it before each piece of work on a large
 * object, such as parsing 1 MB of JSON. Several such pieces in one turn would delay heartbeats and responses.
 */
export const waitForExclusiveTurn = (): Promise<void> => heavyWork.next();

/**
 * Starts tasks for about 10 ms per turn of the event loop, and defers the rest to later turns. Controllers send
 * hundreds of writes at once, which would otherwise delay all other responses.
 */
export class SharedTurns {
  readonly #clock: SliceClock;
  readonly #waiting: (() => void)[] = [];
  /** when this turn's time budget ends; undefined until work starts in this turn */
  #endMs: number | undefined;
  #isBeginning = false;

  constructor(clock: SliceClock = systemClock) {
    this.#clock = clock;
  }

  /** Returns a promise that resolves when the work may start, or undefined if it can start at once. */
  begin(): Promise<void> | undefined {
    if (this.#endMs === undefined) this.#open();
    else if (this.#isBeginning || this.#waiting.length > 0 || this.#isOver) {
      return new Promise((begin) => this.#waiting.push(begin));
    }
    this.#awaitWork();
    return undefined;
  }

  get #isOver(): boolean {
    return this.#clock.monotonicMs() >= (this.#endMs ?? 0);
  }

  #open(): void {
    this.#endMs = this.#clock.monotonicMs() + sliceMs;
    this.#clock.soon(() => {
      this.#endMs = undefined;
      if (this.#waiting.length === 0) return;
      this.#open();
      if (!this.#isBeginning) this.#beginNext();
    });
  }

  #beginNext(): void {
    this.#waiting.shift()?.();
    this.#awaitWork();
  }

  /** Yields to the work that has just started. Then starts the next waiting work, if this turn has time left. */
  #awaitWork(): void {
    this.#isBeginning = true;
    queueMicrotask(() =>
      queueMicrotask(() => {
        this.#isBeginning = false;
        if (this.#waiting.length > 0 && !this.#isOver) this.#beginNext();
      }),
    );
  }
}
