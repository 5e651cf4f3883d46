import { assert } from '../../../base/assert.ts';
import { WaitingWriters } from '../../http2/waiting-writers.ts';

/** the high-water mark: writers should wait while at least this many bytes are unread */
const highBytes = 256 * 1024;
/** about what a waiting message takes in memory besides its data; without it, empty messages would have no limit */
const overheadBytes = 100;

/**
 * Buffers the messages of a stream until its reader takes them.
 * The queue has no limit of its own. The writer must be limited by a flow-control window, or must respect `hasRoom` and
 * `drained`.
 */
export class MessageQueue<T> implements AsyncIterable<T>, AsyncIterator<T, undefined> {
  readonly #onTaken: () => void;
  #items: { readonly message: T; readonly bytes: number }[] = [];
  #bytes = 0;
  #waiting: ((result: IteratorResult<T, undefined>) => void) | undefined;
  #take: ((message: T) => void) | undefined;
  #ended = false;
  readonly #writers = new WaitingWriters();

  /** Calls `onTaken` when the reader takes a buffered message. */
  constructor(onTaken: () => void = () => {}) {
    this.#onTaken = onTaken;
  }

  /** The number of waiting messages. */
  get size(): number {
    return this.#items.length;
  }

  /** The memory that the waiting messages take. */
  get bytes(): number {
    return this.#bytes + this.size * overheadBytes;
  }

  /** False if writers should wait for `drained`. */
  get hasRoom(): boolean {
    return this.#ended || this.bytes < highBytes;
  }

  drained(): Promise<void> {
    return this.hasRoom ? Promise.resolve() : this.#writers.wait();
  }

  push(message: T, bytes: number): void {
    if (this.#ended) return;
    if (this.#take !== undefined) return this.#take(message);
    const waiting = this.#waiting;
    if (waiting === undefined) {
      this.#items.push({ message, bytes });
      this.#bytes += bytes;
      return;
    }
    this.#waiting = undefined;
    waiting({ done: false, value: message });
  }

  /** Ends the queue. The reader still gets the buffered messages. */
  end(): void {
    this.#ended = true;
    this.#waiting?.({ done: true, value: undefined });
    this.#waiting = undefined;
    this.#writers.release();
  }

  /** Reads all messages without a promise for each: from now on, `push` calls `take`, and throws if `take` throws. */
  async consume(take: (message: T) => void): Promise<void> {
    assert(this.#items.length === 0, 'the reader starts before the first message');
    this.#take = take;
    await this.next();
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  next(): Promise<IteratorResult<T, undefined>> {
    const item = this.#items.shift();
    if (item !== undefined) {
      this.#bytes -= item.bytes;
      if (this.hasRoom) this.#writers.release();
      this.#onTaken();
      return Promise.resolve({ done: false, value: item.message });
    }
    if (this.#ended) return Promise.resolve({ done: true, value: undefined });
    return new Promise((resolve) => (this.#waiting = resolve));
  }

  /** Called if the reader leaves its `for await` loop early. Drops all buffered and later messages. */
  return(): Promise<IteratorResult<T, undefined>> {
    this.#items = [];
    this.#bytes = 0;
    this.end();
    this.#onTaken();
    return Promise.resolve({ done: true, value: undefined });
  }
}
