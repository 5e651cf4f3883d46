import { join } from 'node:path';
import type { RaftNodeOptions } from '../../../raft/runtime/types.ts';
import { type EtcdMemberOptions, memberDefaults } from '../options/member-options.ts';
import type { MemberIdentity } from '../peers/member-identity.ts';

/** Returns the options of a member's Raft node that come from its flags and its identity. */
export const raftSettingsOf = (
  options: EtcdMemberOptions,
  identity: MemberIdentity,
): Omit<RaftNodeOptions, 'peers' | 'stateMachine'> => ({
  id: identity.memberId,
  clusterId: identity.clusterId,
  dataDir: join(options.dataDir, 'raft'),
  listenPeerUrls: options.listenPeerUrls,
  advertisePeerUrls: options.initialAdvertisePeerUrls,
  initialMembers: [...identity.members].map(([id, { peerUrls }]) => ({ id, urls: peerUrls })),
  initialState: identity.initialState,
  ...(options.peerTls && { tls: options.peerTls }),
  heartbeatMs: options.heartbeatMs ?? memberDefaults.heartbeatMs,
  electionMs: options.electionMs ?? memberDefaults.electionMs,
  snapshotCount: options.snapshotCount ?? memberDefaults.snapshotCount,
  catchUpEntries: options.catchUpEntries ?? memberDefaults.catchUpEntries,
  ...(options.unsafeNoFsync && { unsafeNoFsync: true }),
  log: options.log.child({ part: 'raft' }),
});
