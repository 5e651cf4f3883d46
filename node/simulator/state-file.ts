import { mkdir, readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { undefinedIfMissing } from '../../base/files/is-missing.ts';
import type { Clock } from '../../base/clock.ts';
import { writeWhole } from '../../base/files/write-whole.ts';
import { silentLog } from '../../base/log.ts';
import { PeriodicTask } from '../../base/time/periodic-task.ts';

const writeDelayMsMin = 50;
const writeDelayMsMax = 1000;
/** The delay is this many times the duration of the last serialization, which limits its share of the CPU time. */
const writeDelayFactor = 10;

/**
 * A JSON file that persists in-memory state. Each write replaces the whole file atomically. A write follows a change
 * after 50 ms, or up to a second if the state is large. A killed process loses the changes of that time.
 */
export class StateFile<T> {
  readonly #path: string;
  readonly #clock: Clock;
  readonly #snapshot: () => T;
  readonly #writes: PeriodicTask;
  #delayMs = writeDelayMsMin;
  #hasFolder = false;
  #cancel: (() => void) | undefined;
  #writing: Promise<void> = Promise.resolve();

  constructor(path: string, clock: Clock, snapshot: () => T, failed: (error: unknown) => void) {
    this.#path = path;
    this.#clock = clock;
    this.#snapshot = snapshot;
    const options = { clock, log: silentLog, periodMs: undefined, what: 'write the state' };
    this.#writes = new PeriodicTask(options, () => this.#replace().catch(failed));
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
    this.#cancel ??= this.#clock.after(this.#delayMs, () => this.#write());
  }

  /** Writes pending changes at once, and waits for all writes. */
  async flush(): Promise<void> {
    if (this.#cancel !== undefined) this.#write();
    await this.#writing;
  }

  #write(): void {
    this.#cancel?.();
    this.#cancel = undefined;
    this.#writing = this.#writes.now();
  }

  async #replace(): Promise<void> {
    // only the first write makes the folder, so that a last write does not bring back a moved or deleted cluster
    if (!this.#hasFolder) await mkdir(dirname(this.#path), { recursive: true });
    this.#hasFolder = true;
    const startMs = this.#clock.monotonicMs();
    const text = JSON.stringify(this.#snapshot());
    const delayMs = (this.#clock.monotonicMs() - startMs) * writeDelayFactor;
    this.#delayMs = Math.min(Math.max(delayMs, writeDelayMsMin), writeDelayMsMax);
    await writeWhole(this.#path, text, { isDurable: false });
  }
}
