export interface BodyReader {
  /** called when the reader has consumed a chunk */
  readonly taken: () => void;
  /** called when the reader stops early */
  readonly left: () => void;
}

/** The body of a response, which arrives in chunks and has one reader. */
export class AnswerBody implements AsyncIterableIterator<Uint8Array, void, void> {
  /** the total size of the unread chunks */
  backlogBytes = 0;
  readonly #parts: Buffer[] = [];
  readonly #reader: BodyReader;
  #isOver = false;
  #failure: Error | undefined;
  #wake: (() => void) | undefined;

  constructor(reader: BodyReader) {
    this.#reader = reader;
  }

  add(part: Buffer): void {
    this.#parts.push(part);
    this.backlogBytes += part.length;
    this.#wake?.();
  }

  /** Ends the body. If `failure` is set, the reader gets that error after the last chunk. */
  end(failure?: Error): void {
    this.#isOver = true;
    this.#failure = failure;
    this.#wake?.();
  }

  async next(): Promise<IteratorResult<Uint8Array, void>> {
    while (this.#parts.length === 0) {
      if (this.#failure !== undefined) throw this.#failure;
      if (this.#isOver) return { done: true, value: undefined };
      await new Promise<void>((resolve) => (this.#wake = resolve));
    }
    const value = this.#parts.shift()!;
    this.backlogBytes -= value.length;
    this.#reader.taken();
    return { done: false, value };
  }

  return(): Promise<IteratorResult<Uint8Array, void>> {
    this.#parts.length = 0;
    this.backlogBytes = 0;
    if (!this.#isOver) this.#reader.left();
    this.#isOver = true;
    return Promise.resolve({ done: true, value: undefined });
  }

  [Symbol.asyncIterator](): this {
    return this;
  }
}
