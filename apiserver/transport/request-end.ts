import type { Outlet } from './outlet.ts';

/** All requests share this abort reason, because creating an error with a stack trace per request is expensive. */
const requestIsOver = new DOMException('This operation was aborted', 'AbortError');

/** Tells handlers when a request has ended. The AbortSignal is created lazily, because most requests need none. */
export class RequestEnd {
  #isOver = false;
  #abort: AbortController | undefined;
  #resolve: (() => void) | undefined;
  #over: Promise<void> | undefined;

  constructor(outlet: Pick<Outlet, 'onceOver'>, onOver: () => void) {
    outlet.onceOver(() => {
      this.#isOver = true;
      this.#abort?.abort(requestIsOver);
      this.#resolve?.();
      onOver();
    });
  }

  get signal(): AbortSignal {
    if (this.#abort === undefined) {
      this.#abort = new AbortController();
      if (this.#isOver) this.#abort.abort(requestIsOver);
    }
    return this.#abort.signal;
  }

  get over(): Promise<void> {
    if (this.#isOver) return Promise.resolve();
    return (this.#over ??= new Promise((resolve) => {
      this.#resolve = resolve;
    }));
  }
}
