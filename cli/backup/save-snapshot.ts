import { createHash } from 'node:crypto';
import { open, rename, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { newPartOf } from '../../base/files/part-file.ts';
import { syncDirectory } from '../../base/files/sync-directory.ts';
import { isRefused } from '../../base/net/is-refused.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import { callError, StoreConnection, type StoreAddress } from './store-connection.ts';

export interface Saved {
  readonly endpoint: string;
  /** the version of etcd's storage, or '' if the server does not send it */
  readonly version: string;
  readonly bytes: number;
}

export interface SaveOptions {
  readonly address: StoreAddress;
  readonly file: string;
  /** the temporary path of the file until it is complete; by default a new `.part` file next to it */
  readonly part?: string;
  /** if true, the snapshot must come from a member that has all acknowledged writes */
  readonly upToDate?: boolean;
  /** checks the file before it is renamed; rejects if it is damaged */
  readonly check?: (part: string) => Promise<void>;
  readonly signal: AbortSignal;
}

const hashBytes = 32;

const writeFailures: Readonly<Record<string, string>> = {
  ENOSPC: 'no space left on its file system',
  EDQUOT: 'the disk quota is used up',
  ENOENT: 'the directory does not exist',
  EISDIR: 'it is a directory; name a file',
  EACCES: 'permission denied',
  EROFS: 'its file system is read-only',
};

/** An error of the local disk. It ends the backup, because trying another endpoint would not help. */
class WriteError extends UserError {
  constructor(file: string, cause: unknown) {
    const { code = '', message } = cause as NodeJS.ErrnoException;
    super(`${file} cannot be written: ${writeFailures[code] ?? message}`, 1, { cause });
  }
}

async function onDisk<T>(file: string, action: () => Promise<T>): Promise<T> {
  try {
    return await action();
  } catch (error) {
    throw new WriteError(file, error);
  }
}

/** Writes the snapshot to the file and checks the SHA-256 at its end. Resolves when the file is durable. */
async function receive(
  connection: StoreConnection,
  { file, signal }: SaveOptions,
  part: string,
): Promise<Omit<Saved, 'endpoint'>> {
  const handle = await onDisk(file, () => open(part, 'w', 0o600));
  try {
    const hash = createHash('sha256');
    let version = '';
    let bytes = 0;
    // keep the last 32 bytes out of the hash, because they are the expected SHA-256
    let tail: Uint8Array = new Uint8Array(0);
    for await (const message of connection.snapshot(signal)) {
      version = message.version;
      bytes += message.blob.length;
      const all = tail.length === 0 ? message.blob : Buffer.concat([tail, message.blob]);
      const content = Math.max(0, all.length - hashBytes);
      hash.update(all.subarray(0, content));
      tail = all.slice(content);
      await onDisk(file, () => handle.writeFile(message.blob));
    }
    if (bytes % 512 !== hashBytes || !hash.digest().equals(tail)) {
      throw new Error(`the snapshot is incomplete: its checksum is missing after ${bytes} bytes`);
    }
    await onDisk(file, () => handle.sync());
    return { version, bytes };
  } finally {
    await handle.close();
  }
}

async function saveFrom(endpoint: string, options: SaveOptions, part: string): Promise<Saved> {
  const { address, file, upToDate = false, check } = options;
  const connection = new StoreConnection(endpoint, address);
  try {
    await connection.authenticate();
    if (upToDate) await connection.confirmUpToDate();
    const received = await receive(connection, options, part);
    await check?.(part);
    await onDisk(file, async () => {
      await rename(part, file);
      await syncDirectory(dirname(file));
    });
    return { endpoint, ...received };
  } catch (error) {
    throw error instanceof WriteError ? error : callError(endpoint, error);
  } finally {
    connection.close();
  }
}

/**
 * Tries the endpoints in order until one delivers a snapshot.
 * The file gets its final name only when it is complete and durable.
 */
export async function saveSnapshot(options: SaveOptions): Promise<Saved> {
  const { address, file, part = newPartOf(file) } = options;
  const failures: unknown[] = [];
  try {
    for (const endpoint of address.endpoints) {
      try {
        return await saveFrom(endpoint, options, part);
      } catch (error) {
        if (error instanceof WriteError || options.signal.aborted) throw error;
        failures.push(error);
      }
    }
    if (address.isLocal === true && failures.every(isRefused)) {
      throw new UserError('no replica is running; start them with `kuorum up`');
    }
    const lines = failures.map(messageOf);
    if (options.upToDate === true && lines.some((line) => line.endsWith('no leader')))
      lines.push('`kuorum snapshot save FILE` works without a leader, but its file may lack the newest writes');
    throw new UserError(lines.join('\n  '));
  } finally {
    await rm(part, { force: true }).catch(() => {});
  }
}
