import { constants, fdatasync, write } from 'node:fs';
import { mkdir, open, readdir, readFile, rename, unlink, type FileHandle } from 'node:fs/promises';
import { syncDirectory } from '../../../base/files/sync-directory.ts';
import { lockRaftDir } from './raft-dir-lock.ts';
import type { DataDirLock } from './data-dir-lock.ts';

/** The part of Node's FileHandle that the log and the snapshot files need. */
export interface DiskFile {
  /** returns the number of bytes written, which may be less than asked */
  write(bytes: Uint8Array, position: number): Promise<number>;
  /** like `write`, but these bytes are on disk when it resolves. Undefined if the platform cannot do that */
  readonly writeSynced?: DiskFile['write'] | undefined;
  /** appends all of `bytes` to the file */
  appendFile(bytes: Uint8Array): Promise<void>;
  read(buffer: Uint8Array, offset: number, length: number, position: number): Promise<{ bytesRead: number }>;
  truncate(size: number): Promise<void>;
  /** content and size are on the disk when it resolves */
  datasync(): Promise<void>;
  sync(): Promise<void>;
  close(): Promise<void>;
}

/** The files of one machine. A simulated disk loses unsynced data in a crash. */
export interface Disk {
  /** 'w' creates the file or empties it */
  open(file: string, flags: 'r' | 'r+' | 'w'): Promise<DiskFile>;
  readFile(file: string): Promise<Buffer>;
  /** returns the names in no particular order; rejects if the directory does not exist */
  readdir(dir: string): Promise<string[]>;
  /** also creates its parents; an existing directory is not an error */
  mkdir(dir: string): Promise<void>;
  rename(from: string, to: string): Promise<void>;
  unlink(file: string): Promise<void>;
  /** syncs `dir` itself, so that the creation, renaming and removal of its files are durable */
  syncDir(dir: string): Promise<void>;
  /** creates the data directory if it is missing, and locks it for this process */
  lock(dir: string): Promise<DataDirLock>;
}

/**
 * Writes log entries through the raw file descriptor, because a FileHandle's methods have several times the overhead.
 */
class SystemFile implements DiskFile {
  readonly writeSynced: DiskFile['writeSynced'];
  readonly #handle: FileHandle;
  readonly #synced: FileHandle | undefined;

  /** `synced` is the same file opened with O_DSYNC, so that a single system call both writes and syncs */
  constructor(handle: FileHandle, synced: FileHandle | undefined) {
    this.#handle = handle;
    this.#synced = synced;
    this.writeSynced = synced && ((bytes, position) => writeTo(synced, bytes, position));
  }

  write(bytes: Uint8Array, position: number): Promise<number> {
    return writeTo(this.#handle, bytes, position);
  }

  datasync(): Promise<void> {
    return new Promise((resolve, reject) => {
      fdatasync(this.#handle.fd, (error) => {
        if (error) reject(error);
        else resolve();
      });
    });
  }

  appendFile(bytes: Uint8Array): Promise<void> {
    return this.#handle.appendFile(bytes);
  }

  read(buffer: Uint8Array, offset: number, length: number, position: number): Promise<{ bytesRead: number }> {
    return this.#handle.read(buffer, offset, length, position);
  }

  truncate(size: number): Promise<void> {
    return this.#handle.truncate(size);
  }

  sync(): Promise<void> {
    return this.#handle.sync();
  }

  async close(): Promise<void> {
    await this.#synced?.close();
    await this.#handle.close();
  }
}

function writeTo({ fd }: FileHandle, bytes: Uint8Array, position: number): Promise<number> {
  return new Promise((resolve, reject) => {
    write(fd, bytes, 0, bytes.length, position, (error, written) => {
      if (error) reject(error);
      else resolve(written);
    });
  });
}

/** Only on Linux is an O_DSYNC write as durable as a sync. On macOS the data may stay in the disk's cache. */
const syncsWrites = process.platform === 'linux';

async function openFile(file: string, flags: 'r' | 'r+' | 'w'): Promise<SystemFile> {
  const handle = await open(file, flags, 0o600);
  if (flags === 'r' || !syncsWrites) return new SystemFile(handle, undefined);
  try {
    return new SystemFile(handle, await open(file, constants.O_WRONLY | constants.O_DSYNC));
  } catch (error) {
    await handle.close();
    throw error;
  }
}

export const systemDisk: Disk = {
  open: openFile,
  readFile: (file) => readFile(file),
  readdir: (dir) => readdir(dir),
  mkdir: async (dir) => void (await mkdir(dir, { recursive: true, mode: 0o700 })),
  rename,
  unlink,
  syncDir: syncDirectory,
  lock: lockRaftDir,
};
