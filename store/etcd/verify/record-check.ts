import { keyName } from '../../mvcc/key-name.ts';
import type { NewRecord } from '../../mvcc/types.ts';
import { parseRecord } from '../state-machine/records.ts';
import type { MetaRecord } from '../state-machine/store-state.ts';
import { Faults, type Fault } from './fault.ts';

const keyBytes = 13;

interface LastValue {
  readonly createRevision: number;
  readonly version: number;
  readonly lease: bigint;
}

/**
 * Checks the store's key-value records. There must be no gaps in the revisions after the last compaction, or in a key's
 * versions. No record may be newer than the store's revision, and each key's lease must exist.
 */
export class RecordCheck {
  readonly #directory: string;
  readonly #meta: MetaRecord;
  readonly #faults = new Faults();
  readonly #last = new Map<string, LastValue>();
  #revision = 0;
  #sub = -1;
  #records = 0;

  constructor(directory: string, meta: MetaRecord) {
    this.#directory = directory;
    this.#meta = meta;
  }

  get records(): number {
    return this.#records;
  }

  /** Adds a record. Records must come in the order of their backend keys, that is, by revision. */
  add(key: Uint8Array, value: Uint8Array): void {
    this.#records++;
    if (key.length !== keyBytes) {
      this.#fault(`a record's key has ${key.length} bytes`);
      return;
    }
    let record: NewRecord;
    const revision = Number(Buffer.from(key).readBigUInt64BE(1));
    try {
      record = parseRecord(key, value);
    } catch (error) {
      this.#fault(`the record of revision ${revision} cannot be read: ${(error as Error).message}`);
      return;
    }
    this.#checkPlace(record, revision);
    this.#checkKey(record);
  }

  /** Returns all inconsistencies found. `leases` are the ids of the leases in the store. */
  finish(leases: ReadonlySet<bigint>): Fault[] {
    const { revision, compactRevision } = this.#meta;
    const last = Math.max(this.#revision, compactRevision, 1);
    if (last !== revision) this.#fault(`the store is at revision ${revision}, but its last record is at ${last}`);
    for (const [name, { version, lease }] of this.#last) {
      if (version > 0 && lease !== 0n && !leases.has(lease)) {
        this.#fault(`${JSON.stringify(name)} is attached to lease ${lease}, which does not exist`);
      }
    }
    return this.#faults.list(this.#directory);
  }

  #fault(what: string): void {
    this.#faults.add({ file: this.#directory, what });
  }

  #checkPlace({ key, modRevision, sub }: NewRecord, revision: number): void {
    const { compactRevision } = this.#meta;
    if (modRevision !== revision) this.#fault(`the record of revision ${revision} has mod revision ${modRevision}`);
    if (key.length === 0) this.#fault(`the record of revision ${revision} has no key`);
    // look for gaps only after the compaction revision, because compaction removes earlier records.
    // Even the compaction revision itself may have a gap, because etcd may have dropped a tombstone there
    if (revision > compactRevision) {
      const from = Math.max(this.#revision, compactRevision, 1);
      if (revision > from + 1) this.#fault(`revisions ${from + 1} to ${revision - 1} are missing`);
      const expected = revision === this.#revision ? this.#sub + 1 : 0;
      if (sub !== expected) this.#fault(`change ${expected} of revision ${revision} is missing`);
    }
    this.#revision = revision;
    this.#sub = sub;
  }

  #checkKey({ key, createRevision, modRevision, version, lease }: NewRecord): void {
    const name = keyName(key);
    const before = this.#last.get(name);
    this.#last.set(name, { createRevision, version, lease });
    const fault = (what: string): void => this.#fault(`${JSON.stringify(name)} at revision ${modRevision} ${what}`);
    const existed = before !== undefined && before.version > 0;
    if (version === 0) {
      if (!existed && modRevision > this.#meta.compactRevision) fault('is deleted, but did not exist');
      return;
    }
    if (existed ? version !== before.version + 1 : modRevision > this.#meta.compactRevision && version !== 1) {
      fault(`has version ${version}, but its previous version is ${before?.version ?? 0}`);
    }
    const created = existed ? before.createRevision : version === 1 ? modRevision : createRevision;
    if (createRevision !== created || createRevision > modRevision)
      fault(`has the wrong create revision ${createRevision}`);
  }
}
