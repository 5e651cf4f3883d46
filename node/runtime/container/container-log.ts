import { mkdir, open, type FileHandle } from 'node:fs/promises';
import { dirname } from 'node:path';
import { rfc3339Micro, type Clock } from '../../../base/clock.ts';

export type OutputName = 'stdout' | 'stderr';

/** Longer lines become several entries. containerd has the same limit. */
const entryBytesMax = 16 * 1024;
const newline = 10;
/** As in containerd, a line's end may be CRLF, which terminals write. */
const carriageReturn = 13;

/**
 * Splits the output of one stream into entries in CRI's log format: `<time> <stream> F|P <text>`.
 * F marks a full line, and P a partial one.
 */
class LogEntries {
  readonly #stream: OutputName;
  #rest = Buffer.alloc(0);

  constructor(stream: OutputName) {
    this.#stream = stream;
  }

  add(chunk: Buffer, time: string): Buffer[] {
    let text = this.#rest.length > 0 ? Buffer.concat([this.#rest, chunk]) : chunk;
    const made: Buffer[] = [];
    for (;;) {
      const end = text.indexOf(newline);
      if (end !== -1 && end <= entryBytesMax) {
        made.push(this.#entry(time, 'F', text.subarray(0, text[end - 1] === carriageReturn ? end - 1 : end)));
        text = text.subarray(end + 1);
      } else if (text.length > entryBytesMax) {
        made.push(this.#entry(time, 'P', text.subarray(0, entryBytesMax)));
        text = text.subarray(entryBytesMax);
      } else {
        this.#rest = Buffer.from(text);
        return made;
      }
    }
  }

  /** Returns an entry for the remaining output that has no final newline, if there is any. */
  end(time: string): Buffer[] {
    const rest = this.#rest;
    this.#rest = Buffer.alloc(0);
    return rest.length > 0 ? [this.#entry(time, 'P', rest)] : [];
  }

  #entry(time: string, tag: 'F' | 'P', text: Buffer): Buffer {
    return Buffer.concat([Buffer.from(`${time} ${this.#stream} ${tag} `), text, Buffer.from('\n')]);
  }
}

/** If the disk fills up, this removes the incomplete last line, to which the next entry would be joined. */
async function appendLines(file: FileHandle, lines: Buffer): Promise<void> {
  let written = 0;
  try {
    while (written < lines.length) written += (await file.write(lines, written)).bytesWritten;
  } catch (error) {
    const incomplete = written - lines.subarray(0, written).lastIndexOf(newline) - 1;
    if (incomplete > 0) await file.truncate((await file.stat()).size - incomplete);
    throw error;
  }
}

/** A container's log file. Writes are serialized. Awaiting them applies backpressure to the container. */
export class ContainerLog {
  readonly #path: string;
  readonly #clock: Clock;
  readonly #entries = { stdout: new LogEntries('stdout'), stderr: new LogEntries('stderr') };
  #file: FileHandle | undefined;
  #isClosed = false;
  #last: Promise<void> = Promise.resolve();

  /** If `path` is '', the output is discarded. */
  constructor(path: string, clock: Clock) {
    this.#path = path;
    this.#clock = clock;
  }

  write(stream: OutputName, chunk: Buffer): Promise<void> {
    return this.#append(this.#entries[stream].add(chunk, rfc3339Micro(this.#clock.nowMs())));
  }

  /** Creates the file, so that it exists even if the container writes nothing. */
  open(): Promise<void> {
    return this.#next(async () => {
      if (this.#path !== '') await this.#opened();
    });
  }

  /** Starts a new file at the same path, after the old one was renamed. */
  reopen(): Promise<void> {
    return this.#next(async () => {
      await this.#closeFile();
      if (this.#path !== '') await this.#opened();
    });
  }

  async close(): Promise<void> {
    const time = rfc3339Micro(this.#clock.nowMs());
    try {
      await this.#append([...this.#entries.stdout.end(time), ...this.#entries.stderr.end(time)]);
    } finally {
      this.#isClosed = true;
      await this.#next(() => this.#closeFile());
    }
  }

  #append(entries: readonly Buffer[]): Promise<void> {
    if (this.#path === '' || entries.length === 0) return this.#last.catch(() => {});
    return this.#next(async () => appendLines(await this.#opened(), Buffer.concat(entries)));
  }

  async #opened(): Promise<FileHandle> {
    if (this.#file !== undefined) return this.#file;
    await mkdir(dirname(this.#path), { recursive: true });
    this.#file = await open(this.#path, 'a', 0o640);
    return this.#file;
  }

  async #closeFile(): Promise<void> {
    const file = this.#file;
    this.#file = undefined;
    await file?.close();
  }

  /**
   * Runs a step after the earlier ones. A failed step rejects only its own promise; later steps still run.
   * After `close`, no step leaves the file open: a rotation can still arrive, and a leaked handle ends the process.
   */
  #next(step: () => Promise<void>): Promise<void> {
    this.#last = this.#last
      .catch(() => {})
      .then(step)
      .finally(() => (this.#isClosed ? this.#closeFile() : undefined));
    return this.#last;
  }
}
