/** A future event. `action` is undefined if it was cancelled. */
export interface SimEvent {
  timeUs: number;
  /** breaks ties: the event that was scheduled first runs first */
  sequence: number;
  action: (() => void) | undefined;
  life: ProcessLifetime | undefined;
}

/**
 * One run of one process. Its events wait while the process is paused, and are dropped once the process has ended. So
 * the async functions of a crashed member never continue.
 */
export class ProcessLifetime {
  #alive = true;
  #paused = false;
  #waiting: SimEvent[] = [];
  /** the queue to which waiting events return when the process resumes */
  readonly #queue: EventQueue;

  constructor(queue: EventQueue) {
    this.#queue = queue;
  }

  get alive(): boolean {
    return this.#alive;
  }

  get paused(): boolean {
    return this.#paused;
  }

  end(): void {
    this.#alive = false;
    this.#waiting = [];
  }

  pause(): void {
    this.#paused = true;
  }

  /** Queues the events that became due during the pause to run next, in order. */
  resume(): void {
    this.#paused = false;
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const event of waiting) this.#queue.again(event, 0);
  }

  /** Returns true if the event may run now. During a pause, keeps the event for `resume`. */
  admits(event: SimEvent): boolean {
    if (!this.#alive) return false;
    if (!this.#paused) return true;
    this.#waiting.push(event);
    return false;
  }
}

/** Virtual time: a binary heap of future events, and a faster list for immediate ones. Times are whole microseconds. */
export class EventQueue {
  #heap: SimEvent[] = [];
  /** The immediate events. Those from `#nowHead` to `#nowTail` have not run yet; the array is reused. */
  readonly #now: SimEvent[] = [];
  #nowHead = 0;
  #nowTail = 0;
  #sequence = 0;
  #timeUs = 0;
  #run = 0;

  get timeUs(): number {
    return this.#timeUs;
  }

  /** The number of events that have run. */
  get eventsRun(): number {
    return this.#run;
  }

  /** Schedules an event. `delayUs` is rounded up; 0 means after all other immediate events. */
  add(delayUs: number, life: ProcessLifetime | undefined, action: () => void): SimEvent {
    const event: SimEvent = { timeUs: 0, sequence: 0, action, life };
    this.again(event, delayUs);
    return event;
  }

  /** Reschedules an event, which must not be in the queue. */
  again(event: SimEvent, delayUs: number): void {
    event.sequence = ++this.#sequence;
    if (delayUs <= 0) {
      event.timeUs = this.#timeUs;
      this.#now[this.#nowTail++] = event;
      return;
    }
    event.timeUs = this.#timeUs + Math.ceil(delayUs);
    this.#push(event);
  }

  /** Runs the next event if it is due by `untilUs`. If there is none, sets the time to `untilUs` and returns false. */
  step(untilUs: number): boolean {
    for (;;) {
      const event = this.#take(untilUs);
      if (event === undefined) {
        if (untilUs !== Infinity) this.#timeUs = Math.max(this.#timeUs, untilUs);
        return false;
      }
      const { action, life } = event;
      if (action === undefined || (life !== undefined && !life.admits(event))) continue;
      this.#run++;
      action();
      return true;
    }
  }

  #take(untilUs: number): SimEvent | undefined {
    // heap events that are due now run first, because they were scheduled before the immediate ones
    const first = this.#heap[0];
    if (this.#nowHead < this.#nowTail && (first === undefined || first.timeUs > this.#timeUs)) {
      const event = this.#now[this.#nowHead]!;
      if (++this.#nowHead === this.#nowTail) {
        this.#nowHead = 0;
        this.#nowTail = 0;
      }
      return event;
    }
    if (first === undefined || first.timeUs > untilUs) return undefined;
    this.#timeUs = first.timeUs;
    return this.#pop();
  }

  #push(event: SimEvent): void {
    const heap = this.#heap;
    let at = heap.length;
    heap.push(event);
    while (at > 0) {
      const parent = (at - 1) >> 1;
      const above = heap[parent]!;
      if (!isBefore(event, above)) break;
      heap[at] = above;
      at = parent;
    }
    heap[at] = event;
  }

  #pop(): SimEvent {
    const heap = this.#heap;
    const first = heap[0]!;
    const last = heap.pop()!;
    const size = heap.length;
    if (size === 0) return first;
    let at = 0;
    for (;;) {
      let child = 2 * at + 1;
      if (child >= size) break;
      if (child + 1 < size && isBefore(heap[child + 1]!, heap[child]!)) child++;
      if (!isBefore(heap[child]!, last)) break;
      heap[at] = heap[child]!;
      at = child;
    }
    heap[at] = last;
    return first;
  }
}

const isBefore = (a: SimEvent, b: SimEvent): boolean =>
  a.timeUs < b.timeUs || (a.timeUs === b.timeUs && a.sequence < b.sequence);
