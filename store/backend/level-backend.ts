import { makeFolder } from '../../base/files/make-folder.ts';
import type { ClassicLevel } from 'classic-level';
import { Level } from 'level';
import { open, readdir, readFile, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { sleep } from '../../base/clock.ts';
import { silentLog, type Log } from '../../base/log.ts';
import { isMissing, undefinedIfMissing } from '../../base/files/is-missing.ts';
import { syncDirectory } from '../../base/files/sync-directory.ts';
import { writeWhole } from '../../base/files/write-whole.ts';
import { nextTurn } from '../../base/time/slices.ts';
import { OnePerKey } from '../../base/one-per-key.ts';
import { BackendError, visitEntries } from './backend.ts';
import type { Backend, BackendEntry, BackendSnapshot, EntryRange, VisitEntry, WriteOp } from './backend.ts';
import { damagedStore, openError } from './level-errors.ts';
import { cutAtGap } from './level-files/cut-at-gap.ts';
import { holdLiveTables } from './level-files/live-tables.ts';
import { filesInUse } from './level-files/manifest.ts';
import { mergeTables } from './level-files/merge-tables.ts';
import { tableFault } from './level-files/table.ts';

/** In Node.js, `Level` is `ClassicLevel`, but the types of `Level` lack the methods that only LevelDB has. */
type Db = ClassicLevel<Uint8Array, Uint8Array>;

/**
 * The native part of LevelDB's chained batch, which copies bytes immediately. We bypass the public methods: their
 * checks and conversions take four times as long as LevelDB itself, and byte arrays do not need them.
 */
interface RawBatch {
  _put(key: Uint8Array, value: Uint8Array): void;
  _del(key: Uint8Array): void;
  _write(options: object): Promise<void>;
  _clear(): void;
}
const rawBatch = (db: Db): RawBatch => db.batch() as unknown as RawBatch;

/** increase it when older programs can no longer read the data */
const formatVersion = 1;
const formatKey = new TextEncoder().encode('!format');

const writeBufferBytes = 16 * 1024 * 1024;
/** we sync and close LevelDB's current log at this size, before LevelDB would close it without a sync; see `#write` */
const logBytesMax = writeBufferBytes / 2;
/** an upper bound of LevelDB's memory overhead per entry, besides key and value */
const entryOverheadBytes = 128;
/** sorts before all keys */
const noKey = new Uint8Array(1);
/** sorts after all keys */
const lastKey = new Uint8Array([0xff, 0xff]);
/** larger than LevelDB's default of 4 KiB, because we mostly scan all entries, and rarely look up a single one */
const blockSize = 32 * 1024;
const readBatchEntries = 2000;
/** how much an iterator reads per call; the default of 16 KiB holds only about 45 entries */
const readBatchBytes = 1024 * 1024;
const replaceBatchBytes = 4 * 1024 * 1024;
const opsPerTurn = 5000;
const views = { keyEncoding: 'view', valueEncoding: 'view' } as const;

/** Throws if a table is damaged. LevelDB would not notice, and a compaction would give bad data valid checksums. */
async function refuseDamagedTables(location: string): Promise<void> {
  for (const file of filesInUse(location).tables) {
    // skip a table that another process has just deleted; `openDb` will fail anyway, as that process holds the lock
    const content = await readFile(file).catch(undefinedIfMissing);
    const fault = content && tableFault(content);
    if (fault !== undefined) throw damagedStore(location, `${file}, byte ${fault.offset}: ${fault.what}`);
  }
}

/** Throws if the database `name` is missing but table files exist. Opening it would start empty and delete them. */
async function refuseOrphanedTables(directory: string, name: string): Promise<void> {
  if (!isMissing(join(directory, name, 'CURRENT'))) return;
  for (const database of (await readdir(directory)).filter((file) => /^db-\d+$/.test(file))) {
    if (!(await readdir(join(directory, database))).some((file) => file.endsWith('.ldb'))) continue;
    const lost = database === name ? 'its file CURRENT is missing' : 'the file "current" does not name it';
    throw damagedStore(directory, `${database} has data, but ${lost}`);
  }
}

async function openDb(location: string): Promise<Db> {
  await makeFolder(location, 0o700); // its parent may be a mount point that others can read
  const options = { ...views, writeBufferSize: writeBufferBytes, blockSize };
  const db = new Level<Uint8Array, Uint8Array>(location, options) as unknown as Db;
  try {
    await db.open();
  } catch (error) {
    throw openError(location, error);
  }
  try {
    const found = await db.get(formatKey);
    if (found === undefined) await db.put(formatKey, new Uint8Array([formatVersion]));
    else if (found[0]! > formatVersion) {
      const text = `the store ${location} has format ${found[0]}, but this program reads only up to ${formatVersion}: use a newer version`;
      throw new BackendError('newer-format', text);
    }
  } catch (error) {
    await db.close();
    throw error instanceof BackendError ? error : openError(location, error);
  }
  return db;
}

async function syncFile(path: string): Promise<void> {
  const file = await open(path, 'r+').catch(undefinedIfMissing);
  // LevelDB has just replaced this log file with a table, which it has synced itself
  if (file === undefined) return;
  try {
    await file.datasync();
  } finally {
    await file.close();
  }
}

async function* read(
  db: Db,
  range: EntryRange,
  snapshot?: ReturnType<Db['snapshot']>,
): AsyncIterable<readonly BackendEntry[]> {
  const iterator = db.iterator<Uint8Array, Uint8Array>({
    ...views,
    ...range,
    highWaterMarkBytes: readBatchBytes,
    ...(snapshot && { snapshot }),
  });
  try {
    for (let batch = await iterator.nextv(readBatchEntries); batch.length > 0;) {
      // LevelDB's thread reads the next batch while the caller works on this one
      const next = iterator.nextv(readBatchEntries);
      next.catch(() => {}); // the `await` below throws the error, unless the caller stops reading
      yield batch.map((entry) => ({ key: entry[0], value: entry[1] })).filter(({ key }) => !isFormatKey(key));
      batch = await next;
    }
  } finally {
    await iterator.close();
  }
}

const isFormatKey = (key: Uint8Array): boolean => key[0] === formatKey[0] && Buffer.compare(key, formatKey) === 0;

async function fill(db: Db, entries: AsyncIterable<readonly BackendEntry[]>): Promise<void> {
  // we fill one batch while LevelDB's thread writes the other
  let filling = rawBatch(db);
  let writing = rawBatch(db);
  let written = Promise.resolve();
  let bytes = 0;
  const flush = async (): Promise<void> => {
    await written;
    writing._clear();
    [filling, writing] = [writing, filling];
    written = writing._write({});
    written.catch(() => {}); // the next `await written` throws the error
    bytes = 0;
  };
  try {
    for await (const batch of entries) {
      for (const { key, value } of batch) {
        filling._put(key, value);
        bytes += key.length + value.length;
        if (bytes > replaceBatchBytes) await flush();
      }
    }
    await flush();
  } finally {
    await written;
  }
}

/**
 * A backend on LevelDB. The file `current` names the active database, so that `replace` can build another
 * one beside it and switch by renaming that file.
 */
export class LevelBackend implements Backend {
  readonly #directory: string;
  #name: string;
  #db: Db;
  /** reused for each write, because a dropped batch keeps its memory until the next garbage collection */
  #batch: RawBatch;
  #lastWrite: Promise<void> = Promise.resolve();
  readonly #compactions = new OnePerKey();
  /** an upper bound of the current log's size */
  #logBytes = 0;
  #isWritten = false;

  private constructor(directory: string, name: string, db: Db) {
    this.#directory = directory;
    this.#name = name;
    this.#db = db;
    this.#batch = rawBatch(db);
  }

  static async open(directory: string, log: Log = silentLog): Promise<LevelBackend> {
    // As in etcd, only the owner may read the data. This call usually also creates the parent (the data directory).
    await makeFolder(directory, 0o700);
    const named = await readFile(join(directory, 'current'), 'utf8').catch(undefinedIfMissing);
    const name = named?.trim() ?? 'db-1';
    if (!/^db-\d+$/.test(name)) {
      throw new BackendError('corrupt', `${join(directory, 'current')} names no database: ${JSON.stringify(name)}`);
    }
    await refuseOrphanedTables(directory, name);
    await refuseDamagedTables(join(directory, name));
    const gap = await cutAtGap(join(directory, name));
    if (gap !== undefined)
      log.warn({ ...gap }, 'removed writes after a gap in the store, probably left by a power failure');
    const db = await openDb(join(directory, name));
    const backend = new LevelBackend(directory, name, db);
    if (named === undefined) await backend.#setCurrent(name);
    await backend.#removeOthers();
    return backend;
  }

  write(ops: readonly WriteOp[]): Promise<void> {
    this.#isWritten = true;
    return this.#enqueueWrite(() => this.#write(ops));
  }

  #enqueueWrite(write: () => Promise<void>): Promise<void> {
    const done = this.#lastWrite.then(write);
    this.#lastWrite = done.catch(() => {});
    return done;
  }

  /**
   * LevelDB closes a log without syncing it. After a power failure, the end of that log could be missing although the
   * next log exists. The store would then claim to have applied entries that it lost. So we close each log ourselves,
   * right after a sync.
   */
  async #write(ops: readonly WriteOp[]): Promise<void> {
    if (this.#logBytes > logBytesMax) {
      await this.sync();
      // with an empty key range, compaction does nothing but turn the current log into a table and start a new log
      await this.#db.compactRange(noKey, noKey, views);
      this.#logBytes = 0;
    }
    const batch = this.#batch;
    try {
      for (const [i, { key, value }] of ops.entries()) {
        if ((i + 1) % opsPerTurn === 0) await nextTurn();
        this.#logBytes += key.length + (value?.length ?? 0) + entryOverheadBytes;
        if (value === undefined) batch._del(key);
        else batch._put(key, value);
      }
      // a raw batch does not check this, and would crash the process
      if (this.#db.status !== 'open') throw new BackendError('unusable', `the store ${this.#directory} is closed`);
      await batch._write({});
    } finally {
      batch._clear();
    }
  }

  /**
   * LevelDB's own synced write covers only the current log. The previous log may still be unsynced if LevelDB has not
   * turned it into a table yet. So we sync all log files ourselves, which has the added benefit of not blocking writes.
   */
  async sync(): Promise<void> {
    const location = join(this.#directory, this.#name);
    await Promise.all((await this.#logs()).map((file) => syncFile(join(location, file))));
    await syncDirectory(location);
  }

  async #logs(): Promise<string[]> {
    return (await readdir(join(this.#directory, this.#name))).filter((file) => file.endsWith('.log'));
  }

  get(key: Uint8Array): Promise<Uint8Array | undefined> {
    return this.#db.get(key);
  }

  entries(range: EntryRange = {}): AsyncIterable<readonly BackendEntry[]> {
    return read(this.#db, range);
  }

  /** Reads the table files directly. Uses an iterator instead if there were writes, which the tables may lack. */
  async scan(visit: VisitEntry): Promise<void> {
    if (this.#isWritten) return visitEntries(this, visit);
    const tables = await holdLiveTables(this.#db);
    try {
      await mergeTables(tables.lists, (key, value) => {
        if (!isFormatKey(key)) visit(key, value);
      });
    } finally {
      await tables.release();
    }
  }

  snapshot(): BackendSnapshot {
    const db = this.#db;
    const snapshot = db.snapshot();
    return {
      get: (key) => db.get(key, { ...views, snapshot }),
      entries: (range = {}) => read(db, range, snapshot),
      close: () => snapshot.close(),
    };
  }

  async replace(entries: AsyncIterable<readonly BackendEntry[]>): Promise<void> {
    const name = `db-${Number(this.#name.slice(3)) + 1}`;
    const location = join(this.#directory, name);
    await rm(location, { recursive: true, force: true });
    let db = await openDb(location);
    try {
      await fill(db, entries);
      // sync all files while the database is closed; reopening it turns the logs into tables
      await db.close();
      await this.#syncAll(location);
      db = await openDb(location);
    } catch (error) {
      await db.close().catch(() => {});
      await rm(location, { recursive: true, force: true });
      throw error;
    }
    await this.#setCurrent(name).catch(async (error: unknown) => {
      await db.close(); // keep its files, because `current` may already name it
      throw error;
    });
    const old = this.#db;
    this.#db = db;
    this.#batch = rawBatch(db);
    this.#name = name;
    this.#logBytes = 0;
    this.#isWritten = false;
    await old.close();
    await this.#removeOthers();
  }

  /** Compactions run one at a time, because each blocks a thread of the pool that also writes the Raft log. */
  compact(): Promise<void> {
    return this.#compactions.run('', () => this.#compact());
  }

  /** A compaction starts by closing LevelDB's current log, so we sync first; see `#write`. */
  async #compact(): Promise<void> {
    let compacting: Promise<void> | undefined;
    await this.#enqueueWrite(async () => {
      await this.sync();
      const before = await this.#logs();
      const done = { already: false };
      compacting = this.#db.compactRange(noKey, lastKey, views).finally(() => (done.already = true));
      compacting.catch(() => {}); // the error is thrown below
      while (!done.already && (await this.#logs()).every((file) => before.includes(file))) await sleep(1);
      this.#logBytes = 0;
    });
    await compacting;
    // LevelDB reports a failed compaction only at the next write, so write now. Skip that if the log is full,
    // because LevelDB could then close it without a sync
    await this.#enqueueWrite(async () => {
      if (this.#logBytes <= logBytesMax) await this.#db.put(formatKey, Uint8Array.of(formatVersion));
    });
  }

  async sizeBytes(): Promise<number> {
    const location = join(this.#directory, this.#name);
    let size = 0;
    for (const file of await readdir(location)) {
      size += await stat(join(location, file)).then(
        (found) => found.size,
        () => 0, // deleted in the meantime
      );
    }
    return size;
  }

  close(): Promise<void> {
    return this.#db.close();
  }

  async #syncAll(location: string): Promise<void> {
    for (const file of await readdir(location)) await syncFile(join(location, file));
    await syncDirectory(location);
  }

  async #setCurrent(name: string): Promise<void> {
    await writeWhole(join(this.#directory, 'current'), `${name}\n`);
  }

  /** Deletes the inactive databases: the old one after `replace`, and any that a crash in `replace` left behind. */
  async #removeOthers(): Promise<void> {
    for (const file of await readdir(this.#directory)) {
      if (file === this.#name || !/^db-\d+$/.test(file)) continue;
      await rm(join(this.#directory, file), { recursive: true, force: true });
    }
  }
}
