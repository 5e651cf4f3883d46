import type { Entry } from '../../../raft/core/types.ts';
import type { ApplyObserver } from './apply-context.ts';
import type { StoreState } from './store-state.ts';
import type { StoreSink } from '../../mvcc/types.ts';
import { fromConfChange, applyChange } from './member-change.ts';
import { decodeConfChange } from '../../../raft/core/conf-change-codec.ts';
import { entryCodec } from './command.ts';
import { idToHex } from '../options/member-ids.ts';
import { applyCommand } from './apply.ts';

export const noSink: StoreSink = { putRecord() {}, dropRecord() {}, putLease() {}, dropLease() {} };
export const noObserver: ApplyObserver = {
  ranTxn() {},
  leaseStarted() {},
  leaseEnded() {},
  alarmChanged() {},
  memberChanged() {},
  auth() {},
};

/** Replays an entry offline and in memory, as a running member would apply it. */
export function applyEntry(state: StoreState, { type, index, term, data }: Entry): void {
  if (index <= state.appliedIndex) return;
  state.appliedIndex = index;
  if (data.length === 0) return;
  if (type === 'conf-change') {
    const change = fromConfChange(decodeConfChange(data));
    if (change !== undefined) applyChange(state, change);
    return;
  }
  const { session, sequence, commands } = entryCodec.decode(data);
  if (!state.sessions.admit(idToHex(session), sequence, index)) return;
  for (const bytes of commands) applyCommand({ state, observer: noObserver, term, index }, bytes);
}
