import type { Log } from '../../base/log.ts';

/** The container features that this machine does not support, keyed by name. Each is logged once. */
export class MissingFeatures {
  readonly #log: Log;
  readonly #found = new Map<string, string>();

  constructor(log: Log) {
    this.#log = log;
  }

  add(name: string, message: string): void {
    if (this.#found.has(name)) return;
    this.#found.set(name, message);
    this.#log.warn({ limit: name }, message);
  }

  get all(): ReadonlyMap<string, string> {
    return this.#found;
  }
}
