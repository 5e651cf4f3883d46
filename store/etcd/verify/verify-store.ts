import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { counted } from '../../../base/text/counted.ts';
import { isMissing } from '../../../base/files/is-missing.ts';
import { isAccessError } from '../../../raft/runtime/disk/disk-error.ts';
import { checkLevelFiles } from '../../backend/level-files/check-level-files.ts';
import { readStoreCopy } from '../../backend/store-copy.ts';
import { type Backend, BackendError } from '../../backend/backend.ts';
import type { Identity } from '../state-machine/identity.ts';
import {
  identityKey,
  metaKey,
  parseLease,
  prefixes,
  removedKey,
  emptyMeta,
  rangeOf,
  readJson,
  recordRange,
} from '../state-machine/records.ts';
import { type MetaRecord, type StoreState, loadState } from '../state-machine/store-state.ts';
import { noSink } from '../state-machine/apply-entry.ts';
import { Faults, type Fault } from './fault.ts';
import { RecordCheck } from './record-check.ts';

export interface StoreReport {
  readonly lines: readonly string[];
  readonly faults: readonly Fault[];
  readonly identity: Identity | undefined;
  /** the member knows that it was removed from its cluster */
  readonly removed?: boolean;
  /** undefined if the store cannot be loaded */
  readonly state: StoreState | undefined;
}

const leaseKeyBytes = 9;

async function checkRecords(directory: string, backend: Backend): Promise<{ records: number; faults: Fault[] }> {
  const check = new RecordCheck(directory, (await readJson<MetaRecord>(backend, metaKey)) ?? emptyMeta);
  const faults = new Faults();
  const leases = new Set<bigint>();
  for await (const batch of backend.entries(recordRange)) {
    for (const { key, value } of batch) check.add(key, value);
  }
  for await (const batch of backend.entries(rangeOf(prefixes.lease))) {
    for (const entry of batch) {
      if (entry.key.length === leaseKeyBytes) leases.add(parseLease(entry.key, entry.value).id);
      else faults.add({ file: directory, what: `a lease's key has ${entry.key.length} bytes` });
    }
  }
  return { records: check.records, faults: [...faults.list(directory), ...check.finish(leases)] };
}

async function checkContent(directory: string, backend: Backend): Promise<StoreReport> {
  const identity = await readJson<Identity>(backend, identityKey);
  const removed = (await backend.get(removedKey)) !== undefined;
  const { records, faults } = await checkRecords(directory, backend);
  let state: StoreState | undefined;
  try {
    state = await loadState(backend, noSink);
  } catch (error) {
    if (isAccessError(error)) throw error;
    const what = `it cannot be loaded: ${(error as Error).message}`;
    return { lines: [], faults: faults.length > 0 ? faults : [{ file: directory, what }], identity, state };
  }
  const { mvcc, appliedIndex, members } = state;
  const compacted = mvcc.compactRevision > 0 ? `compacted at ${mvcc.compactRevision}, ` : '';
  const lines = [
    ...(removed ? ['the member knows that it was removed from its cluster'] : []),
    `store: revision ${mvcc.revision}, ${compacted}${counted(mvcc.keyCount, 'key')} in ${counted(records, 'record')}, ${counted(mvcc.leases.size, 'lease')}, ` +
      `${counted(members.size, 'member')}; entries up to ${appliedIndex} applied`,
  ];
  const missingIdentity = identity === undefined ? [{ file: directory, what: 'the store has no member ID' }] : [];
  return { lines, faults: [...missingIdentity, ...faults], identity, removed, state };
}

/** Returns the folder of the active database. Its name is stored in the file `current`. */
function databaseOf(directory: string): string {
  const current = join(directory, 'current');
  const name = existsSync(current) ? readFileSync(current, 'utf8').trim() : 'db-1';
  return join(directory, name);
}

/** Reads the whole store of a stopped member without changing it. Rejects if the machine prevents that. */
export async function verifyStore(directory: string): Promise<StoreReport> {
  const database = databaseOf(directory);
  if (isMissing(join(database, 'CURRENT'))) {
    return {
      lines: [],
      faults: [{ file: database, what: 'there is no database' }],
      identity: undefined,
      state: undefined,
    };
  }
  const files = checkLevelFiles(database);
  const torn = files.torn.map(({ file, offset, what }) => `${file} at byte ${offset}: ${what}, as after a crash`);
  const lines = [`store: ${files.files} files, ${files.bytes} bytes, every checksum read`, ...torn];
  // do not open damaged files with LevelDB
  if (files.faults.length > 0) return { lines, faults: files.faults, identity: undefined, state: undefined };
  try {
    const content = await readStoreCopy(directory, (backend) => checkContent(directory, backend));
    return { ...content, lines: [...lines, ...content.lines] };
  } catch (error) {
    if (isAccessError(error) || (error instanceof BackendError && error.kind !== 'corrupt')) throw error;
    const what = (error as Error).message;
    return { lines, faults: [{ file: directory, what }], identity: undefined, state: undefined };
  }
}
