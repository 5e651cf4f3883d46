/**
 * Places where a test can inject a fault into a member. Names are etcd's if etcd has the same failpoint.
 * Without a hook they cost nothing.
 */
export const raftFaultPoints = [
  /** before a group of records is written to the log */
  'raftBeforeSave',
  /** written and durable, not acknowledged yet */
  'raftAfterSave',
  'walBeforeSync',
  'walAfterSync',
  /** a received snapshot, before its file is made and after it is durable */
  'raftBeforeSaveSnap',
  'raftAfterSaveSnap',
  /** around the replacement of the state machine's content */
  'raftBeforeApplySnap',
  'raftAfterApplySnap',
  /** before a snapshot is sent to a follower that is too far behind */
  'raftBeforeSendSnap',
  /** after old segments of the log are deleted */
  'raftAfterWALRelease',
] as const;

export type RaftFaultPoint = (typeof raftFaultPoints)[number];

/**
 * A hook that the member awaits at each fault point. The member handles a rejection like an error of the disk or the
 * network.
 */
export type ReachFaultPoint<P extends string = RaftFaultPoint> = (point: P) => Promise<void> | undefined;
