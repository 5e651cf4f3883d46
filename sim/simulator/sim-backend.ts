import { latin1Of } from '../../base/text/latin1.ts';
import type { Backend, BackendEntry, BackendSnapshot, EntryRange, WriteOp } from '../../store/backend/backend.ts';
import type { ProcessLifetime } from './event-queue.ts';
import type { SimDisk } from './sim-disk.ts';

const bytesOf = (name: string): Uint8Array => new Uint8Array(Buffer.from(name, 'latin1'));
const entriesPerBatch = 256;

type Content = Map<string, Uint8Array>;
/** A flat list for undoing a write: key, previous value, key, previous value, ... */
type Undo = (string | Uint8Array | undefined)[];

async function* sortedEntries(content: Content, range: EntryRange = {}): AsyncIterable<readonly BackendEntry[]> {
  const from = range.gte === undefined ? '' : latin1Of(range.gte);
  const to = range.lt === undefined ? undefined : latin1Of(range.lt);
  const names: string[] = [];
  for (const name of content.keys()) if (name >= from && (to === undefined || name < to)) names.push(name);
  names.sort();
  for (let at = 0; at < names.length; at += entriesPerBatch) {
    yield await Promise.resolve(
      names.slice(at, at + entriesPerBatch).map((name) => ({ key: bytesOf(name), value: content.get(name)! })),
    );
  }
}

/**
 * The database of one simulated machine. It outlives the machine's processes. It gives LevelDB's guarantees, without
 * files: a power failure may lose the newest unsynced writes, but never a part of a write.
 */
export class BackendStore {
  readonly #disk: SimDisk;
  #content: Content = new Map();
  /** true if a snapshot shares the content, which must therefore not be modified in place */
  #shared = false;
  /** how to undo each unsynced write */
  #unsynced: Undo[] = [];
  /** the sequence number of `#unsynced[0]`; all earlier writes are synced or lost */
  #settled = 0;
  #bytes = 0;

  constructor(disk: SimDisk) {
    this.#disk = disk;
  }

  /** Returns a Backend through which one process accesses this database. */
  of(life: ProcessLifetime): Backend {
    const disk = this.#disk;
    return {
      write: async (ops) => {
        disk.admitWrite(1, 'store');
        this.#write(ops);
        await disk.pass(life, 'write');
      },
      sync: () => this.#sync(life),
      get: async (key) => {
        await disk.pass(life, 'read');
        return this.#content.get(latin1Of(key));
      },
      entries: (range) => sortedEntries(this.#share(), range),
      snapshot: () => this.#snapshot(),
      replace: (entries) => this.#replace(life, entries),
      sizeBytes: () => Promise.resolve(this.#bytes),
      close: () => disk.pass(life, 'name'),
    };
  }

  /** Simulates a power failure. `fate` says whether the unsynced writes are all lost, all kept, or partly kept. */
  lose(fate: 'lost' | 'kept' | 'some'): void {
    const writes = this.#unsynced.length;
    const kept = fate === 'kept' ? writes : fate === 'lost' ? 0 : this.#disk.random.below(writes + 1);
    const content = this.#own();
    for (let i = writes - 1; i >= kept; i--) {
      const undo = this.#unsynced[i]!;
      for (let j = undo.length - 2; j >= 0; j -= 2) {
        const name = undo[j] as string;
        this.#set(content, name, content.get(name), undo[j + 1] as Uint8Array | undefined);
      }
    }
    this.#settle(writes);
  }

  wipe(): void {
    this.#content = new Map();
    this.#bytes = 0;
    this.#settle(this.#unsynced.length);
  }

  #write(ops: readonly WriteOp[]): void {
    const content = this.#own();
    const undo: Undo = [];
    for (const { key, value } of ops) {
      const name = latin1Of(key);
      const before = content.get(name);
      undo.push(name, before);
      // store the value without copying it, because callers never change a value after writing it
      this.#set(content, name, before, value);
    }
    this.#unsynced.push(undo);
  }

  async #sync(life: ProcessLifetime): Promise<void> {
    const mark = this.#settled + this.#unsynced.length;
    await this.#disk.pass(life, 'sync');
    // after a failed sync, a power failure may still lose these writes
    this.#disk.failBy('sync', 'fdatasync', 'store');
    this.#settle(mark - this.#settled);
  }

  #snapshot(): BackendSnapshot {
    const content = this.#share();
    return {
      get: (key) => Promise.resolve(content.get(latin1Of(key))),
      entries: (range) => sortedEntries(content, range),
      close: () => Promise.resolve(),
    };
  }

  async #replace(life: ProcessLifetime, entries: AsyncIterable<readonly BackendEntry[]>): Promise<void> {
    const content: Content = new Map();
    let bytes = 0;
    for await (const batch of entries) {
      this.#disk.admitWrite(1, 'store');
      for (const { key, value } of batch) {
        content.set(latin1Of(key), new Uint8Array(value));
        bytes += key.length + value.length;
      }
      await this.#disk.pass(life, 'write');
    }
    await this.#disk.pass(life, 'sync', () => {
      this.#content = content;
      this.#shared = false;
      this.#bytes = bytes;
      this.#settle(this.#unsynced.length);
    });
  }

  #set(content: Content, name: string, before: Uint8Array | undefined, value: Uint8Array | undefined): void {
    if (before !== undefined) this.#bytes -= name.length + before.length;
    if (value === undefined) {
      content.delete(name);
      return;
    }
    content.set(name, value);
    this.#bytes += name.length + value.length;
  }

  #settle(writes: number): void {
    if (writes <= 0) return;
    this.#settled += writes;
    this.#unsynced.splice(0, writes);
  }

  #share(): Content {
    this.#shared = true;
    return this.#content;
  }

  #own(): Content {
    if (this.#shared) {
      this.#content = new Map(this.#content);
      this.#shared = false;
    }
    return this.#content;
  }
}
