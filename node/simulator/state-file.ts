import { mkdir, readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { undefinedIfMissing } from '../../base/files/is-missing.ts';
import type { Clock } from '../../base/clock.ts';
import { writeWhole } from '../../base/files/write-whole.ts';

const writeDelayMs = 50;

/**
 * A small JSON file that persists in-memory state. Each write replaces the whole file atomically, at most every 50 ms.
 */
export class StateFile<T> {
  readonly #path: string;
  readonly #clock: Clock;
  readonly #snapshot: () => T;
  readonly #failed: (error: unknown) => void;
  #cancel: (() => void) | undefined;
  #writing: Promise<void> = Promise.resolve();

  constructor(path: string, clock: Clock, snapshot: () => T, failed: (error: unknown) => void) {
    this.#path = path;
    this.#clock = clock;
    this.#snapshot = snapshot;
    this.#failed = failed;
  }

  /** Returns undefined if there is no file. If it is not JSON, the error names the file. */
  static async load<T>(path: string): Promise<T | undefined> {
    const text = (await readFile(path, 'utf8').catch(undefinedIfMissing)) ?? '';
    // a power failure can leave the file empty or zero-filled. No container survives a power failure, so start without
    // state
    if (text === '' || text.includes('\0')) return undefined;
    try {
      return JSON.parse(text) as T;
    } catch (error) {
      throw new Error(`cannot read the runtime's state in ${path}; remove the file to start without any containers`, {
        cause: error,
      });
    }
  }

  changed(): void {
    this.#cancel ??= this.#clock.after(writeDelayMs, () => {
      this.#cancel = undefined;
      void this.#write();
    });
  }

  /** Writes pending changes at once, and waits for all writes. */
  async flush(): Promise<void> {
    if (this.#cancel !== undefined) {
      this.#cancel();
      this.#cancel = undefined;
      void this.#write();
    }
    await this.#writing;
  }

  #write(): Promise<void> {
    this.#writing = this.#replace(this.#writing);
    return this.#writing;
  }

  async #replace(previous: Promise<void>): Promise<void> {
    await previous;
    try {
      await mkdir(dirname(this.#path), { recursive: true });
      await writeWhole(this.#path, JSON.stringify(this.#snapshot()), { isDurable: false });
    } catch (error) {
      this.#failed(error);
    }
  }
}
