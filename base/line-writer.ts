import { write, writeSync } from 'node:fs';
import { systemClock } from './clock.ts';
import { pollUntil } from './time/poll-until.ts';
import { reopenDeleted } from './files/reopen-deleted.ts';

/** the maximum number of buffered characters; further lines are dropped */
export const waitingCharsMax = 4 * 1024 * 1024;
const busyMs = 10;
/** the maximum number of consecutive write attempts at process exit while the pipe is full */
const lastBusyTriesMax = 100;

const isBusy = (error: unknown): boolean => (error as NodeJS.ErrnoException).code === 'EAGAIN';

/**
 * Writes lines to a file or a pipe in the background. If the disk is full, lines are buffered for the next attempt, and
 * dropped once the buffer is full. A full disk therefore neither blocks the process nor keeps it from exiting. (pino's
 * own destination retries forever at exit.)
 */
export class LineWriter {
  /** the file's path. If it is set, a new file replaces a deleted one */
  path: string | undefined;
  #fd: number;
  #lines: string[] = [];
  #chars = 0;
  /** the bytes that are being written now */
  #chunk: Uint8Array = new Uint8Array();
  #isWriting = false;
  /** true while a call of `fs.write` is pending. Unlike `#isWriting`, it is false during the pause before a retry */
  #isUnderWay = false;

  constructor(fd: number) {
    this.#fd = fd;
  }

  write(line: string): void {
    if (this.#chars + line.length <= waitingCharsMax) {
      this.#lines.push(line);
      this.#chars += line.length;
    }
    if (!this.#isWriting) this.#writeNext();
  }

  /** Resolves once the lines are written, or writing has failed, or `timeoutMs` has passed. */
  async flush(timeoutMs: number): Promise<void> {
    await pollUntil(() => !this.#isWriting, timeoutMs, 1);
  }

  /**
   * Writes all lines synchronously, for use at process exit.
   * Gives up if writing is impossible.
   */
  flushSync(): void {
    // skip the chunk that is already being written, because the operating system completes that write
    if (this.#isUnderWay) this.#chunk = new Uint8Array();
    for (let tries = 0; this.#fill() && tries < lastBusyTriesMax;) {
      try {
        this.#chunk = this.#chunk.subarray(writeSync(this.#fd, this.#chunk));
        tries = 0;
      } catch (error) {
        if (!isBusy(error)) return;
        tries++;
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, busyMs);
      }
    }
  }

  /** Refills an empty `#chunk` from the buffered lines. Returns false if nothing is left to write. */
  #fill(): boolean {
    if (this.#chunk.length === 0 && this.#lines.length > 0) {
      this.#chunk = Buffer.from(this.#lines.join(''));
      this.#lines = [];
      this.#chars = 0;
      if (!this.#isUnderWay) this.#maybeReopen();
    }
    return this.#chunk.length > 0;
  }

  #maybeReopen(): void {
    try {
      if (this.path !== undefined) this.#fd = reopenDeleted(this.#fd, this.path);
    } catch {
      // these lines go to the deleted file, and the next write tries again
    }
  }

  #writeNext(): void {
    this.#isWriting = this.#fill();
    if (!this.#isWriting) return;
    this.#isUnderWay = true;
    write(this.#fd, this.#chunk, (error, written) => {
      this.#isUnderWay = false;
      if (error === null) {
        this.#chunk = this.#chunk.subarray(written);
        this.#writeNext();
      } else if (isBusy(error)) systemClock.after(busyMs, () => this.#writeNext());
      else this.#isWriting = false; // the next log line triggers another attempt
    });
  }
}
