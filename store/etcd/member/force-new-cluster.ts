import { join } from 'node:path';
import type { Log } from '../../../base/log.ts';
import { randomId64, systemRandom } from '../../../base/random.ts';
import { encodeConfChange } from '../../../raft/core/conf-change-codec.ts';
import type { ConfChange, ConfState, Entry } from '../../../raft/core/types.ts';
import { lockRaftDir } from '../../../raft/runtime/disk/raft-dir-lock.ts';
import { appendToOfflineLog } from '../../../raft/runtime/log/offline-log.ts';
import { LevelBackend } from '../../backend/level-backend.ts';
import { idToHex } from '../options/member-ids.ts';
import { type MemberChange, toConfChange } from '../state-machine/member-change.ts';
import { removedKey } from '../state-machine/records.ts';
import { readLockedSurvivor, type Survivor } from './survivor.ts';

const leaveJoint: ConfChange = { transition: 'auto', changes: [], data: new Uint8Array(0) };

/** Returns the membership changes that leave only member `id`. As in a running cluster, each affects one member. */
function changesTo(id: string, { voters, votersOutgoing, learners, learnersNext }: ConfState): MemberChange[] {
  const others = [...new Set([...voters, ...votersOutgoing, ...learners, ...learnersNext])].filter((m) => m !== id);
  const promoted: MemberChange[] = voters.includes(id) ? [] : [{ kind: 'promote', id }];
  return [...promoted, ...others.map((other): MemberChange => ({ kind: 'remove', id: other }))];
}

/** Returns the Raft log entries that make the surviving member the only one; none if it already is. */
export function entriesForNewCluster(survivor: Survivor, term: number, session: bigint): Entry[] {
  const { memberId, confState, members, log } = survivor;
  const known = [...confState.voters, ...confState.votersOutgoing, ...confState.learners, ...confState.learnersNext];
  if (!known.includes(memberId) && !members.has(memberId)) {
    throw new Error(`${survivor.dataDir}: member ${memberId} is not among the members in its own log`);
  }
  const steps: ConfChange[] = confState.votersOutgoing.length > 0 ? [leaveJoint] : [];
  for (const [i, change] of changesTo(memberId, confState).entries()) {
    steps.push(toConfChange({ ...change, session: idToHex(session), sequence: i + 1 }));
  }
  return steps.map((change, i) => ({
    type: 'conf-change',
    term,
    index: log.lastIndex + 1 + i,
    data: encodeConfChange(change),
  }));
}

async function forgetRemoval(dataDir: string): Promise<void> {
  const backend = await LevelBackend.open(join(dataDir, 'store'));
  try {
    await backend.write([{ key: removedKey, value: undefined }]);
    await backend.sync();
  } finally {
    await backend.close();
  }
}

/**
 * Makes a stopped member the only one of its cluster: marks its whole log as committed, and removes the other members
 * permanently. The new term exceeds `termAbove`: set that to the highest term of the other surviving members, so that
 * their data cannot count as newer. `check` may throw to refuse the member before anything has changed.
 */
export async function forceNewCluster(
  dataDir: string,
  log: Log,
  termAbove = 0,
  check?: (survivor: Survivor) => void,
): Promise<Survivor> {
  const raftDir = join(dataDir, 'raft');
  const lock = await lockRaftDir(raftDir);
  try {
    const survivor = await readLockedSurvivor(dataDir, log);
    check?.(survivor);
    const { memberId, clusterId, log: offline } = survivor;
    const term = Math.max(offline.hardState.term, offline.lastTerm, termAbove) + 1;
    const entries = entriesForNewCluster(survivor, term, randomId64(systemRandom));
    const last = entries.at(-1);
    const commit = last?.index ?? offline.lastIndex;
    if (last !== undefined || offline.hardState.commit < commit) {
      const hardState = { term, vote: memberId, commit };
      await appendToOfflineLog(raftDir, { nodeId: memberId, clusterId }, { entries, hardState }, log);
      const removed = [...survivor.members.keys()].filter((id) => id !== memberId);
      log.warn({ member: memberId, removed, index: commit, term }, 'this is now the only member of its cluster');
    }
    if (survivor.isRejected) await forgetRemoval(dataDir);
    return survivor;
  } finally {
    await lock.release();
  }
}
