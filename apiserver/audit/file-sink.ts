import {
  closeSync,
  createReadStream,
  createWriteStream,
  existsSync,
  fstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  writeSync,
} from 'node:fs';
import { basename, dirname, extname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { machineTimeMs, systemClock, type Clock } from '../../base/clock.ts';
import { openLogFile } from '../../base/files/reopen-deleted.ts';
import type { Log } from '../../base/log.ts';
import type { AuditSink } from './audit-record.ts';

export interface FileSinkOptions {
  /** `-` for standard output */
  readonly path: string;
  /** the size at which the file is rotated; 0 for no limit */
  readonly bytesMax: number;
  /** the maximum number of rotated files to keep; 0 for all */
  readonly backupsMax: number;
  /** how long to keep rotated files; 0 for no limit */
  readonly ageMsMax: number;
  readonly compress: boolean;
  readonly log?: Log;
  readonly clock?: Clock;
}

const standardOutput = 1;
const newline = 0x0a;
const lockMsMax = 60_000;
/** the maximum number of 1 ms waits for a full pipe; after that, writes fail at once until the pipe has room */
const pipeWaitsMax = 1_000;

/** Appends lines to a file. A full file is rotated to a name such as `audit-2026-01-02T03-04-05.678.log`. */
export class FileSink implements AuditSink {
  readonly #options: FileSinkOptions;
  readonly #clock: Clock;
  #fd: number;
  /** true if a failed write has left an incomplete line at the end of the file */
  #isInsideLine = false;
  /** true if the last write failed; only the first of consecutive failures is logged */
  #isFailing = false;
  /** the number of waits since the last successful write */
  #pipeWaits = 0;
  #compressing: Promise<void> = Promise.resolve();

  /** Throws if the file cannot be opened. */
  constructor(options: FileSinkOptions) {
    this.#options = options;
    this.#clock = options.clock ?? systemClock;
    this.#fd = options.path === '-' ? standardOutput : openSync(options.path, 'a', 0o600);
  }

  /** Reopens the path if its file was rotated or deleted, and returns the size. A cluster's replicas share the path. */
  #followPath(): number {
    const { path } = this.#options;
    const found = statSync(path, { throwIfNoEntry: false });
    if (found?.ino === fstatSync(this.#fd).ino) return found.size;
    const old = this.#fd;
    this.#fd = openLogFile(path);
    closeSync(old);
    this.#isInsideLine = false;
    return found?.size ?? 0;
  }

  /** Writes synchronously, so the event is in the file when this returns. Throws if the write fails. */
  append(event: string): void {
    const { bytesMax, path } = this.#options;
    const isFull = (): boolean => {
      const bytes = path === '-' ? 0 : this.#followPath();
      return bytesMax > 0 && bytes > 0 && bytes + Buffer.byteLength(event) >= bytesMax;
    };
    // check again under the lock, because another replica may have just rotated the file
    if (isFull()) unlessLocked(`${path}.lock`, () => isFull() && this.#rotate());
    const line = Buffer.from(`${this.#isInsideLine ? '\n' : ''}${event}\n`);
    // a write to a full disk or pipe may be partial
    for (let at = 0; at < line.length;) {
      at += this.#writeSome(line, at);
      this.#isInsideLine = line[at - 1] !== newline;
    }
  }

  /** Returns the number of bytes written. Waits for a full pipe, because Node makes standard output non-blocking. */
  #writeSome(line: Buffer, at: number): number {
    for (;;) {
      try {
        const written = writeSync(this.#fd, line, at);
        this.#pipeWaits = 0;
        return written;
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'EAGAIN' || this.#pipeWaits >= pipeWaitsMax) throw error;
        this.#pipeWaits++;
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1);
      }
    }
  }

  /** Like `append`, but logs a failure and returns false. */
  write(event: string): boolean {
    const { path, log } = this.#options;
    try {
      this.append(event);
      this.#isFailing = false;
      return true;
    } catch (error) {
      if (!this.#isFailing) log?.error({ path, err: error }, 'cannot write the audit log');
      this.#isFailing = true;
      return false; // if this was a RequestReceived event, `auditStage` fails the request
    }
  }

  /** If the rotation fails, the next write tries again. */
  #rotate(): void {
    const { path, compress } = this.#options;
    const extension = extname(path);
    const stamp = new Date(this.#clock.nowMs()).toISOString().slice(0, -1).replaceAll(':', '-');
    const rotatedPath = join(dirname(path), `${basename(path, extension)}-${stamp}${extension}`);
    if (existsSync(rotatedPath)) return;
    renameSync(path, rotatedPath);
    this.#followPath();
    this.#removeOld();
    if (compress && existsSync(rotatedPath))
      this.#compressing = this.#compressing.then(() => compressed(rotatedPath)).catch(() => {});
  }

  #removeOld(): void {
    const { path, backupsMax, ageMsMax } = this.#options;
    const extension = extname(path);
    const folder = dirname(path);
    const begin = `${basename(path, extension)}-`;
    const stamped = /^(\d{4}-\d\d-\d\dT)(\d\d)-(\d\d)-(\d\d\.\d{3})/;
    // count a backup once, although it exists both with and without `.gz` while it is being compressed
    const backups = new Set(readdirSync(folder).map((name) => name.replace(/\.gz$/, '')));
    const old = [...backups]
      .filter((name) => name.startsWith(begin) && stamped.test(name.slice(begin.length)))
      .sort()
      .reverse();
    const oldest = this.#clock.nowMs() - ageMsMax;
    for (const [index, name] of old.entries()) {
      const atMs = Date.parse(name.slice(begin.length).replace(stamped, '$1$2:$3:$4Z').slice(0, 24));
      const isTooOld = ageMsMax > 0 && atMs < oldest;
      if ((backupsMax > 0 && index >= backupsMax) || isTooOld) {
        for (const file of [name, `${name}.gz`]) rmSync(join(folder, file), { force: true });
      }
    }
  }

  async close(): Promise<void> {
    await this.#compressing;
    if (this.#fd !== standardOutput) closeSync(this.#fd);
  }
}

/** Runs `work` unless another process holds the lock. Removes a lock that a killed process has left. */
function unlessLocked(lock: string, work: () => unknown): void {
  try {
    mkdirSync(lock);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    const held = statSync(lock, { throwIfNoEntry: false });
    if (held && Math.abs(machineTimeMs(systemClock) - held.mtimeMs) > lockMsMax)
      rmSync(lock, { recursive: true, force: true });
    return;
  }
  try {
    work();
  } finally {
    rmSync(lock, { recursive: true, force: true });
  }
}

async function compressed(path: string): Promise<void> {
  await pipeline(createReadStream(path), createGzip(), createWriteStream(`${path}.gz`, { mode: 0o600 }));
  rmSync(path, { force: true });
}
