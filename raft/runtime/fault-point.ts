/**
 * Places where a test can inject a fault into a member. Where etcd has the same failpoint, we use etcd's name. A fault
 * point costs nothing unless a hook is set.
 */
export const raftFaultPoints = [
  /** before a batch of records is written to the log */
  'raftBeforeSave',
  /** after the records are durable, but before they are acknowledged */
  'raftAfterSave',
  'walBeforeSync',
  'walAfterSync',
  /** before the file of a received snapshot is created, and after it is durable */
  'raftBeforeSaveSnap',
  'raftAfterSaveSnap',
  /** before and after a snapshot replaces the state machine's content */
  'raftBeforeApplySnap',
  'raftAfterApplySnap',
  /** before a snapshot is sent to a follower that is too far behind */
  'raftBeforeSendSnap',
  /** after old segments of the log are deleted */
  'raftAfterWALRelease',
] as const;

export type RaftFaultPoint = (typeof raftFaultPoints)[number];

/** A hook that the member awaits at each fault point. The member handles a rejection like a disk or network error. */
export type ReachFaultPoint<P extends string = RaftFaultPoint> = (point: P) => Promise<void> | undefined;
