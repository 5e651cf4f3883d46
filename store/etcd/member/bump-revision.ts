import { join } from 'node:path';
import { systemClock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import { decodeConfChange } from '../../../raft/core/conf-change-codec.ts';
import type { Entry } from '../../../raft/core/types.ts';
import { appendToOfflineLog } from '../../../raft/runtime/log/offline-log.ts';
import type { Backend } from '../../backend/backend.ts';
import { LevelBackend } from '../../backend/level-backend.ts';
import { jsonValue, metaKey, namedKey } from '../state-machine/records.ts';
import { noListener } from '../state-machine/state-machine-listener.ts';
import { StoreStateMachine } from '../state-machine/store-state-machine.ts';
import { lockRaftDir } from '../../../raft/runtime/disk/raft-dir-lock.ts';
import { assert } from '../../../base/assert.ts';
import { readLockedSurvivor } from './survivor.ts';

/** Resolves with the names of the alarms that are raised afterwards. */
async function applyDurably(backend: Backend, entries: readonly Entry[], log: Log): Promise<string[]> {
  const options = { backend, listener: noListener, clock: systemClock, log, initialMembers: new Map() };
  const stateMachine = await StoreStateMachine.open(options);
  try {
    for (const entry of entries) {
      if (entry.type === 'conf-change') stateMachine.applyConfChange(entry.index, decodeConfChange(entry.data));
      else await stateMachine.apply([entry]);
    }
    await stateMachine.sync();
    return [...stateMachine.state.alarms];
  } finally {
    await stateMachine.stop();
  }
}

/**
 * Raises the revision of a stopped member after `forceNewCluster`, and compacts all earlier revisions. Otherwise new
 * writes would reuse the revisions of lost ones, and a client that resumes a watch would miss them. Clears all alarms.
 *
 * No log entry describes this change, so we also cut the whole log: new members then receive a snapshot. Each step
 * leaves a valid data directory, so you can repeat an interrupted call.
 */
export async function bumpRevision(dataDir: string, revision: number, log: Log): Promise<void> {
  const raftDir = join(dataDir, 'raft');
  const lock = await lockRaftDir(raftDir);
  let backend: LevelBackend | undefined;
  try {
    const { memberId, clusterId, confState, lastRevision, log: offline } = await readLockedSurvivor(dataDir, log);
    assert(
      confState.voters.length + confState.learners.length === 1,
      'only the sole member of a cluster may change its state outside the log',
    );
    assert(revision >= lastRevision, 'the revision never decreases');
    const owner = { nodeId: memberId, clusterId };
    const end = { index: offline.lastIndex + 1, term: offline.lastTerm };
    // the log ignores a second cut at the same index, so cut at a new, empty entry
    const empty: Entry = { type: 'normal', ...end, data: new Uint8Array(0) };
    await appendToOfflineLog(
      raftDir,
      owner,
      { entries: [empty], hardState: { ...offline.hardState, commit: end.index } },
      log,
    );
    backend = await LevelBackend.open(join(dataDir, 'store'), log);
    const alarms = await applyDurably(backend, [...offline.entries, empty], log);
    await appendToOfflineLog(
      raftDir,
      owner,
      { entries: [], mark: { kind: 'cut', ...end, confState, logStart: end } },
      log,
    );
    await backend.write([
      { key: metaKey, value: jsonValue({ revision, compactRevision: revision }) },
      // no other member is left to differ from, and NOSPACE returns if the compacted store is still full
      ...alarms.map((name) => ({ key: namedKey('a', name), value: undefined })),
    ]);
    await backend.sync();
  } finally {
    await backend?.close();
    await lock.release();
  }
}
