import { AssertionError } from '../../../base/assert.ts';
import { AuthStore, type AuthMeta } from '../../auth/auth-store.ts';
import { type Backend, BackendError, type VisitEntry, visitEntries } from '../../backend/backend.ts';
import { MvccStore } from '../../mvcc/mvcc-store.ts';
import { readMessage } from '../../mvcc/record-message.ts';
import type { Lease, StoreSink } from '../../mvcc/types.ts';
import { authKey, parseAuthRole, parseAuthUser } from './auth-records.ts';
import {
  indexKey,
  metaKey,
  nameOfKey,
  parseJson,
  parseLease,
  parseRecord,
  prefixes,
  recordRange,
  subOf,
  emptyMeta,
} from './records.ts';
import { Sessions, type SessionRecord } from './sessions.ts';
import type { MemberRecord } from '../options/member-record.ts';

/** The replicated state. */
export interface StoreState {
  readonly mvcc: MvccStore;
  readonly sessions: Sessions;
  /** keyed by member id, written as 16 hex digits */
  readonly members: Map<string, MemberRecord>;
  /** ids of removed members, which can never rejoin */
  readonly removed: Set<string>;
  /** `<member id>/<alarm>` */
  readonly alarms: Set<string>;
  readonly auth: AuthStore;
  appliedIndex: number;
}

export interface MetaRecord {
  readonly revision: number;
  readonly compactRevision: number;
}

/** the backend's key ranges for all but the MVCC records. They hold little data, and must be loaded first */
const smallRanges = [{ lt: recordRange.gte }, { gte: recordRange.lt }];

/** Loads a backend into memory. The backend must not change meanwhile. Throws BackendError if its records conflict. */
export async function loadState(backend: Pick<Backend, 'entries' | 'scan'>, sink: StoreSink): Promise<StoreState> {
  const sessions = new Sessions();
  const members = new Map<string, MemberRecord>();
  const removed = new Set<string>();
  const alarms = new Set<string>();
  const auth = new AuthStore();
  const leases: Pick<Lease, 'id' | 'ttl' | 'renewals'>[] = [];
  let index = 0;
  let meta = emptyMeta;
  const parsers: Record<string, (key: Uint8Array, value: Uint8Array) => void> = {
    [prefixes.lease]: (key, value) => leases.push(parseLease(key, value)),
    [prefixes.member]: (key, value) => members.set(nameOfKey(key), parseJson<MemberRecord>(value)),
    [prefixes.removed]: (key) => removed.add(nameOfKey(key)),
    [prefixes.alarm]: (key) => alarms.add(nameOfKey(key)),
    [prefixes.session]: (key, value) => sessions.load(nameOfKey(key), parseJson<SessionRecord>(value)),
    [prefixes.authUser]: (_, value) => auth.load(parseAuthUser(value)),
    [prefixes.authRole]: (_, value) => auth.load(parseAuthRole(value)),
    [prefixes.meta]: (key, value) => {
      if (Buffer.compare(key, indexKey) === 0) index = parseJson<number>(value);
      else if (Buffer.compare(key, metaKey) === 0) meta = parseJson<MetaRecord>(value);
      else if (Buffer.compare(key, authKey) === 0) auth.load({ kind: 'meta', value: parseJson<AuthMeta>(value) });
    },
  };
  for (const range of smallRanges) {
    for await (const batch of backend.entries(range)) {
      for (const { key, value } of batch) parsers[String.fromCharCode(key[0] ?? 0)]?.(key, value);
    }
  }
  const mvcc = new MvccStore(sink);
  mvcc.beginLoad({ ...meta, leases });
  const load: VisitEntry = (key, value) => {
    if (key[0] === recordRange.gte[0]) mvcc.loadRecord(readMessage(value, subOf(key)) ?? parseRecord(key, value));
  };
  try {
    // scan the whole backend: nearly all entries are MVCC records, and a full scan is faster than a range read
    await (backend.scan?.(load) ?? visitEntries(backend, load));
    mvcc.endLoad();
  } catch (error) {
    if (!(error instanceof AssertionError)) throw error;
    const cause = 'as when files of different backups are mixed. Run `kuorum verify` for details';
    throw new BackendError('corrupt', `the store's records do not fit together, ${cause}`, { cause: error });
  }
  return { mvcc, sessions, members, removed, alarms, auth, appliedIndex: index };
}
