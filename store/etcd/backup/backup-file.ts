import { createHash } from 'node:crypto';
import { latin1Of } from '../../../base/text/latin1.ts';
import { createReadStream, statSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import type { KeyValue } from '../../../wire/proto/etcd-types.ts';
import { crc32c } from '../../../base/crypto/crc32c.ts';
import { BoltFile } from '../../bolt/bolt-file.ts';
import type { BoltEntry } from '../../bolt/format.ts';
import { BoltFileError } from '../../bolt/page-source.ts';
import { kvCodec } from '../state-machine/records.ts';
import { bucketName, decodeRevision, metaName, type EtcdRevision } from './backup-schema.ts';

/** The backup is unusable. The message names the file and, if possible, the location in it. */
class BackupError extends Error {
  override name = 'BackupError';
}

const gzipMagic = Buffer.from([0x1f, 0x8b]);
const hashBytes = 32;
const sectorBytes = 512;
const readBytes = 1024 * 1024;

/** True if the file ends with a SHA-256, as shown by its size: a whole number of sectors plus 32 bytes. */
const hasHash = (size: number): boolean => size % sectorBytes === hashBytes;
const databaseBytes = (size: number): number => (hasHash(size) ? size - hashBytes : size);

/** The facts that etcdutl prints about a snapshot, under the same names. */
export interface BackupStatus {
  /** CRC-32C of all bucket names, keys and values */
  readonly hash: number;
  readonly revision: number;
  /** the number of keys at that revision */
  readonly totalKey: number;
  /** the size in bytes, without the hash at the end */
  readonly totalSize: number;
  /** the version of etcd's storage, '' before 3.6 */
  readonly version: string;
}

/** One change of a key. */
export interface BackupRecord extends EtcdRevision {
  readonly kv: KeyValue;
  /** `kv` as encoded in the file; valid until the next record */
  readonly bytes: Uint8Array;
}

/**
 * A snapshot of etcd or Kuorum: a bbolt database, followed by its SHA-256 unless it was copied from a data directory.
 * `open` reads the whole file and refuses a damaged one. It blocks while it reads, so use it only in CLI commands.
 */
export class BackupFile {
  readonly file: string;
  /** the SHA-256 of the database in hex */
  readonly sha256: string;
  readonly #bolt: BoltFile;

  private constructor(bolt: BoltFile, sha256: string) {
    this.file = bolt.file;
    this.#bolt = bolt;
    this.sha256 = sha256;
  }

  /**
   * A file without a hash may be truncated, so it is refused unless `needsHash` or `checkHash` is false. Throws
   * BoltFileError or BackupError.
   */
  static async open(file: string, { needsHash = true, checkHash = true } = {}): Promise<BackupFile> {
    const { size } = statSync(file);
    if (size > 0 && gzipMagic.equals(await buffer(createReadStream(file, { end: gzipMagic.length - 1 })))) {
      throw new BackupError(
        `${file} is a gzip file. Unpack a backup with gunzip; open a recording with \`kuorum replay\``,
      );
    }
    if (!hasHash(size) && needsHash && checkHash) {
      throw new BackupError(
        `${file} has no SHA-256 at its end (${size} bytes): it is not a backup, is compressed, was cut off, or was copied from a data directory; ` +
          'if it was copied, pass --skip-hash-check to `kuorum restore` or `kuorum snapshot restore`',
      );
    }
    const { content, stored } = await hashOf(file, size);
    const bolt = BoltFile.open(file, databaseBytes);
    try {
      bolt.check();
      if (checkHash && stored !== undefined && stored !== content) {
        const text = `the SHA-256 here is ${stored}, but the data before it hashes to ${content}`;
        throw new BoltFileError(file, size - hashBytes, text);
      }
    } catch (error) {
      bolt.close();
      throw error;
    }
    return new BackupFile(bolt, content);
  }

  close(): void {
    this.#bolt.close();
  }

  entries(bucket: string): Generator<BoltEntry, void, undefined> {
    return this.#bolt.entries(bucket);
  }

  get(bucket: string, name: string): Buffer | undefined {
    const value = this.#bolt.get(bucket, name);
    return value && Buffer.from(value);
  }

  /** Yields all changes in order. Throws BackupError for a malformed record. */
  *records(): Generator<BackupRecord, void, undefined> {
    for (const entry of this.entries(bucketName.key)) {
      const record = this.#record(entry);
      if (record !== undefined) yield record;
    }
  }

  /** Returns undefined for the placeholder that etcdutl writes when it bumps the revision. */
  #record({ key, value }: BoltEntry): BackupRecord | undefined {
    const fault = (what: string, cause?: unknown): BackupError =>
      new BackupError(`${this.file}: the entry ${Buffer.from(key).toString('hex')} in the bucket "key" ${what}`, {
        cause,
      });
    const revision = decodeRevision(key);
    if (revision === undefined) throw fault('is not stored under a valid revision');
    if (value.length === 0) return undefined;
    let kv: KeyValue;
    try {
      kv = kvCodec.decode(value);
    } catch (error) {
      throw fault('cannot be decoded', error);
    }
    if (kv.key.length === 0) throw fault('has no key');
    if (!revision.tombstone && kv.modRevision !== revision.main)
      throw fault(`has the wrong revision ${kv.modRevision}`);
    return { ...revision, kv, bytes: value };
  }

  /** the revision of the last change or compaction; at least 1 */
  revision(): number {
    let last = Math.max(1, this.compactRevision());
    for (const { key } of this.entries(bucketName.key)) last = Math.max(last, decodeRevision(key)?.main ?? 0);
    return last;
  }

  /** the index of the last log entry that the database contains; 0 if none is recorded */
  consistentIndex(): number {
    const value = this.get(bucketName.meta, metaName.consistentIndex);
    return value?.length === 8 ? Number(value.readBigUInt64BE()) : 0;
  }

  /** -1 without a compaction */
  compactRevision(): number {
    const names = [metaName.finishedCompact, metaName.scheduledCompact];
    const revisions = names.map((name) => {
      const value = this.get(bucketName.meta, name);
      return value === undefined ? 0 : (decodeRevision(value)?.main ?? 0);
    });
    const highest = Math.max(...revisions);
    return highest > 0 ? highest : -1;
  }

  /** Reads the whole file again. */
  status(): BackupStatus {
    let hash = 0;
    let revision = 0;
    const keys = new Set<string>();
    for (const name of this.#bolt.bucketNames()) {
      hash = crc32c(Buffer.from(name), hash);
      for (const entry of this.entries(name)) {
        hash = crc32c(entry.value, crc32c(entry.key, hash));
        if (name !== bucketName.key) continue;
        const record = this.#record(entry);
        revision = record?.main ?? decodeRevision(entry.key)?.main ?? revision;
        if (record === undefined) continue;
        const { key } = record.kv;
        const text = latin1Of(key);
        if (record.tombstone) keys.delete(text);
        else keys.add(text);
      }
    }
    const version = this.get(bucketName.meta, metaName.storageVersion)?.toString() ?? '';
    return { hash, revision, totalKey: keys.size, totalSize: this.#bolt.bytes, version };
  }
}

async function hashOf(file: string, size: number): Promise<{ content: string; stored: string | undefined }> {
  const end = databaseBytes(size);
  const hash = createHash('sha256');
  const tail: Buffer[] = [];
  let at = 0;
  for await (const chunk of createReadStream(file, { highWaterMark: readBytes }) as AsyncIterable<Buffer>) {
    const content = Math.max(0, Math.min(chunk.length, end - at));
    hash.update(chunk.subarray(0, content));
    if (content < chunk.length) tail.push(chunk.subarray(content));
    at += chunk.length;
  }
  const stored = hasHash(size) ? Buffer.concat(tail).toString('hex') : undefined;
  return { content: hash.digest('hex'), stored };
}
