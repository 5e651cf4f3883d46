import { appendFileSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { assert } from '../../../base/assert.ts';
import { crc32c } from '../../../base/crypto/crc32c.ts';
import type { AppliedEntry } from '../../../raft/runtime/types.ts';
import { commandCodec, entryCodec } from '../state-machine/command.ts';
import type { StoreStateMachine } from '../state-machine/store-state-machine.ts';
import { idToHex } from '../options/member-ids.ts';
import { etcdLog, frameHeadBytes, recordsIn, recordType } from './real-etcd-log.ts';

/**
 * One of our log entries holds many commands, but an etcd entry holds one. So each of our entries becomes exactly this
 * many etcd entries, padded with empty ones. That gives a command the same index on all members.
 */
const commandsPerEntryMax = 32;
const nothing = new Uint8Array(0);

function requestOf(command: Uint8Array | undefined): Uint8Array {
  if (command === undefined) return nothing;
  const { put, deleteRange, txn, compact: compaction, leaseGrant, leaseRevoke } = commandCodec.decode(command);
  const revoke = leaseRevoke && { ID: leaseRevoke.id };
  return etcdLog.request.encode({ put, deleteRange, txn, compaction, leaseGrant, leaseRevoke: revoke });
}

/**
 * Writes each command that the state machine applies to `<dataDir>/member/wal` in etcd's format, because etcd's
 * robustness suite reads the history there. The file grows without a bound, so this is only for tests. Restoring a
 * snapshot leaves a gap in the file, which the suite fills from the other members' files.
 */
export function exportAsEtcdLog(stateMachine: StoreStateMachine, dataDir: string): void {
  const folder = join(dataDir, 'member', 'wal');
  const file = join(folder, '0000000000000000-0000000000000000.wal');
  mkdirSync(folder, { recursive: true });
  appendFileSync(file, nothing);
  let crc = [...recordsIn(readFileSync(file))].at(-1)?.crc ?? 0;

  const framesOf = (index: number, commands: readonly Uint8Array[]): Uint8Array[] => {
    assert(commands.length <= commandsPerEntryMax, `entry ${index} has too many commands for the export`);
    return Array.from({ length: commandsPerEntryMax }, (_, i) => {
      const Index = (index - 1) * commandsPerEntryMax + i + 1;
      const data = etcdLog.entry.encode({ Index, Data: requestOf(commands[i]) });
      crc = crc32c(data, crc);
      const record = etcdLog.record.encode({ type: recordType.entry, crc, data });
      const head = Buffer.alloc(frameHeadBytes);
      head.writeUInt32LE(record.length);
      return [head, record];
    }).flat();
  };

  const apply = stateMachine.apply.bind(stateMachine);
  const restore = stateMachine.restore.bind(stateMachine);
  let last = stateMachine.state.appliedIndex;
  stateMachine.restore = async (meta, chunks) => {
    await restore(meta, chunks);
    last = meta.index;
  };
  stateMachine.apply = (entries: readonly AppliedEntry[]) => {
    const frames: Uint8Array[][] = [];
    const inBatch = new Set<string>();
    for (const { index, data } of entries.filter((entry) => entry.index > last)) {
      // entries without commands never reach the state machine, so write empty etcd entries for their indexes
      while (++last < index) frames.push(framesOf(last, []));
      const { session, sequence, commands } = entryCodec.decode(data);
      const isRepeated =
        inBatch.has(`${session}/${sequence}`) || stateMachine.state.sessions.seen(idToHex(session), sequence);
      inBatch.add(`${session}/${sequence}`);
      frames.push(framesOf(index, isRepeated ? [] : commands));
    }
    appendFileSync(file, Buffer.concat(frames.flat()));
    return apply(entries);
  };
}
