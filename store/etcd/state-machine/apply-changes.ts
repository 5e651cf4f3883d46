import type { Backend, WriteOp } from '../../backend/backend.ts';
import type { StoreSink } from '../../mvcc/types.ts';
import { applyCommand } from './apply.ts';
import { commandCodec, type LooseCommand } from './command.ts';
import { jsonValue, leaseKey, leaseValue, metaKey, recordKey } from './records.ts';
import { loadState, type MetaRecord } from './store-state.ts';
import { noObserver } from './apply-entry.ts';

export interface Applied {
  readonly meta: MetaRecord;
  /** the number of commands that changed something */
  readonly changes: number;
}

/** Applies commands, one after another, to the store of a stopped member. */
export async function applyChanges(backend: Backend, commands: readonly LooseCommand[]): Promise<Applied> {
  const ops: WriteOp[] = [];
  const stage = (key: Uint8Array, value?: Uint8Array): void => void ops.push({ key, value });
  const sink: StoreSink = {
    putRecord: (record, message) => stage(recordKey(record), message),
    dropRecord: (record) => stage(recordKey(record)),
    putLease: (lease) => stage(leaseKey(lease.id), leaseValue(lease)),
    dropLease: (id) => stage(leaseKey(id)),
  };
  const state = await loadState(backend, sink);
  const { mvcc } = state;
  let changes = 0;
  for (const command of commands) {
    const before = ops.length;
    applyCommand({ state, observer: noObserver, term: 0, index: 0 }, commandCodec.encode(command));
    if (ops.length > before) changes++;
  }
  const { revision, compactRevision } = mvcc;
  stage(metaKey, jsonValue({ revision, compactRevision }));
  await backend.write(ops);
  await backend.sync();
  return { meta: { revision, compactRevision }, changes };
}
