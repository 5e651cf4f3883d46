import type { Random } from '../../base/random.ts';
import type { DiskFile } from '../../raft/runtime/disk/disk.ts';
import type { ProcessLifetime } from './event-queue.ts';
import { systemError } from './system-error.ts';
import { sectorBytes, type SimFile } from './sim-file.ts';
import type { DiskOperation } from './types.ts';

/** The latencies and faults of the disk that holds a file. `SimDisk` implements it. */
interface Device {
  readonly syncsWrites: boolean;
  readonly random: Random;
  pass(life: ProcessLifetime, operation: DiskOperation, effect?: () => void): Promise<void>;
  failBy(kind: 'write' | 'sync' | 'read', operation: string, path: string): void;
  admitWrite(bytes: number, path: string): number;
}

/** A file that a process has open. A write reaches the page cache at once, but the call returns later. */
export class OpenFile implements DiskFile {
  readonly writeSynced: DiskFile['writeSynced'];
  readonly #disk: Device;
  readonly #life: ProcessLifetime;
  readonly #path: string;
  readonly #file: SimFile;
  #open = true;

  constructor(disk: Device, life: ProcessLifetime, path: string, file: SimFile) {
    this.#disk = disk;
    this.#life = life;
    this.#path = path;
    this.#file = file;
    this.writeSynced = disk.syncsWrites ? (bytes, position) => this.#writeSynced(bytes, position) : undefined;
  }

  async write(bytes: Uint8Array, position: number): Promise<number> {
    this.#check('write');
    const [bytesWritten, error] = this.#write(new Uint8Array(bytes), position);
    await this.#disk.pass(this.#life, 'write');
    if (error !== undefined) throw error;
    return bytesWritten;
  }

  async appendFile(bytes: Uint8Array): Promise<void> {
    this.#check('write');
    const copy = new Uint8Array(bytes);
    for (let at = 0; at < copy.length;) {
      const [written, error] = this.#write(copy.subarray(at), this.#file.size);
      await this.#disk.pass(this.#life, 'write');
      if (error !== undefined) throw error;
      at += written;
    }
  }

  async read(buffer: Uint8Array, offset: number, length: number, position: number): Promise<{ bytesRead: number }> {
    this.#check('read');
    await this.#disk.pass(this.#life, 'read');
    this.#disk.failBy('read', 'read', this.#path);
    const found = this.#file.content.subarray(position, position + length);
    buffer.set(found, offset);
    return { bytesRead: found.length };
  }

  async truncate(size: number): Promise<void> {
    this.#check('truncate');
    this.#file.truncate(size);
    await this.#disk.pass(this.#life, 'write');
  }

  datasync(): Promise<void> {
    this.#check('fdatasync');
    return this.#sync('fdatasync', 0);
  }

  sync(): Promise<void> {
    return this.datasync();
  }

  async close(): Promise<void> {
    this.#open = false;
    await this.#disk.pass(this.#life, 'name');
  }

  async #writeSynced(bytes: Uint8Array, position: number): Promise<number> {
    this.#check('write');
    const from = this.#file.made;
    const [bytesWritten, error] = this.#write(new Uint8Array(bytes), position);
    await (error === undefined ? this.#sync('write', from) : this.#disk.pass(this.#life, 'write'));
    if (error !== undefined) throw error;
    return bytesWritten;
  }

  /** Makes the file's changes durable, from change number `from` up to the latest one. */
  async #sync(operation: string, from: number): Promise<void> {
    const file = this.#file;
    const mark = file.made;
    let failure: unknown;
    await this.#disk.pass(this.#life, 'sync', () => {
      try {
        this.#disk.failBy('sync', operation, this.#path);
        file.synced(mark, from);
      } catch (error) {
        failure = error;
        file.syncFailed(mark, this.#disk.random, from);
      }
    });
    if (failure !== undefined) throw failure;
  }

  /** Writes `bytes` without copying them, so the caller must not change them later. */
  #write(bytes: Uint8Array, position: number): [written: number, error?: unknown] {
    let written: number;
    try {
      written = wholeSectors(position, this.#disk.admitWrite(bytes.length, this.#path), bytes.length);
    } catch (error) {
      return [0, error];
    }
    this.#file.write(position, bytes.subarray(0, written));
    return [written];
  }

  #check(operation: string): void {
    if (!this.#open) throw systemError('EBADF', operation, this.#path);
  }
}

/**
 * Rounds the length of a partial write down to a sector boundary, as real systems do. The write-ahead log relies on
 * that: it treats a half-written sector as corruption.
 */
function wholeSectors(position: number, written: number, asked: number): number {
  if (written === asked) return asked;
  const end = position + written;
  const whole = end - (end % sectorBytes) - position;
  return whole > 0 ? whole : asked;
}
