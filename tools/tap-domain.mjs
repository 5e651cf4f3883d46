// Replaces the package async-hook-domain in compiled tests. tap uses it to find the test that caused an uncaught error.
// The package follows every promise with async hooks, which makes a server in a test's process much slower. Here, the
// innermost running test gets the error.
import { executionAsyncResource } from 'node:async_hooks';

/** in the order of creation, so a test comes before its subtests */
const domains = new Set();

export class Domain {
  /** tap creates a test's domain in the scope of an async resource that names the test. */
  test = executionAsyncResource().test;
  #fail;

  constructor(fail) {
    this.#fail = fail;
    domains.add(this);
  }

  onerror(error, origin) {
    this.#fail(error, origin);
  }

  destroy() {
    domains.delete(this);
  }
}

process.on('uncaughtException', (error, origin) => {
  if (process.listenerCount('uncaughtException') > 1) return; // a test expects the error
  const running = [...domains].findLast(({ test }) => test?.started);
  if (running === undefined) throw error;
  running.onerror(error, origin);
});
