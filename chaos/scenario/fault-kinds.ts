/** A kind of fault with its possible targets, its duration, and its name in reports. */
export interface FaultKind {
  readonly text: string;
  /** one replica, all replicas, a minority of them (two of five), or a node with real containers */
  readonly hits: 'one' | 'all' | 'minority' | 'node';
  readonly durationMs: readonly [number, number];
  /** true if the process is down for a while. Such faults never hit more than a minority at once */
  readonly destructive?: boolean;
  /** true if the replica still works, only worse. Such a fault may overlap with one elsewhere */
  readonly soft?: boolean;
  /** true if it never overlaps with another fault, as those that hit all replicas */
  readonly alone?: boolean;
  /** true if it needs the replicas' folders on loop devices */
  readonly cutsPower?: boolean;
  /** the smallest cluster in which this fault is possible and differs from others; by default 1 */
  readonly replicasMin?: number;
}

export const faultKinds = {
  kill: { text: 'SIGKILL, started again later', hits: 'one', durationMs: [300, 5000], destructive: true },
  stop: { text: 'SIGTERM, started again later', hits: 'one', durationMs: [300, 4000], destructive: true },
  pause: { text: 'SIGSTOP: keeps its connections and answers nothing', hits: 'one', durationMs: [300, 6000] },
  'restart-all': { text: 'SIGKILL to every replica at once, all started again', hits: 'all', durationMs: [100, 1500] },
  partition: { text: 'cut off from its peers, both ways', hits: 'one', durationMs: [1000, 8000], replicasMin: 3 },
  deaf: { text: 'hears none of its peers, but they hear it', hits: 'one', durationMs: [1000, 7000], replicasMin: 3 },
  mute: { text: 'none of its peers hear it, but it hears them', hits: 'one', durationMs: [1000, 7000], replicasMin: 3 },
  split: {
    text: 'a minority cut off from the majority',
    hits: 'minority',
    durationMs: [1000, 8000],
    replicasMin: 5,
  },
  'no-link': {
    text: 'two replicas do not reach each other, all others do',
    hits: 'one',
    durationMs: [1000, 8000],
    replicasMin: 3,
  },
  'slow-link': {
    text: 'all it sends and receives is delayed',
    hits: 'one',
    durationMs: [1000, 8000],
    soft: true,
    replicasMin: 3,
  },
  'reset-links': {
    text: 'its connections to peers are reset again and again',
    hits: 'one',
    durationMs: [500, 4000],
    replicasMin: 3,
  },
  'slow-disk': { text: "the log's fdatasync takes long", hits: 'one', durationMs: [1000, 8000], soft: true },
  'failing-disk': {
    text: 'a write to the log fails with EIO',
    hits: 'one',
    durationMs: [500, 4000],
    destructive: true,
  },
  'full-disk': {
    text: 'a write to the log fails with ENOSPC',
    hits: 'one',
    durationMs: [500, 4000],
    destructive: true,
  },
  'crash-at': {
    text: 'dies between two steps of a write',
    hits: 'one',
    durationMs: [300, 4000],
    destructive: true,
  },
  compact: { text: 'the history is compacted', hits: 'one', durationMs: [100, 500], soft: true },
  defrag: { text: 'its database is defragmented', hits: 'one', durationMs: [100, 500], soft: true },
  'crash-in-compact': { text: 'dies during a compaction', hits: 'one', durationMs: [300, 3000], destructive: true },
  'crash-in-defrag': { text: 'dies during a defragmentation', hits: 'one', durationMs: [300, 3000], destructive: true },
  'power-cut': {
    text: 'its disk loses all that was not synced',
    hits: 'one',
    durationMs: [300, 3000],
    destructive: true,
    cutsPower: true,
  },
  'power-cut-all': {
    text: 'all disks lose all that was not synced',
    hits: 'all',
    durationMs: [300, 1500],
    cutsPower: true,
  },
  'change-version': {
    text: 'restarted with the other version',
    hits: 'one',
    durationMs: [100, 2000],
    destructive: true,
  },
  overload: { text: 'far more calls than the cluster can answer', hits: 'all', durationMs: [2000, 8000] },
  damage: {
    text: 'killed; its log stays corrupt, so it must join as a new member',
    hits: 'one',
    durationMs: [300, 2000],
    destructive: true,
    alone: true,
    replicasMin: 3,
  },
  'clock-jump': { text: 'its wall clock is off', hits: 'one', durationMs: [1000, 10_000], soft: true },
  replace: {
    text: 'killed and its disk lost: replaced by a new member, as `kuorum replace` does',
    replicasMin: 3,
    hits: 'one',
    durationMs: [300, 3000],
    destructive: true,
  },
  'torn-log': {
    text: 'killed; half a record stands at the end of its log',
    hits: 'one',
    durationMs: [300, 1500],
    destructive: true,
  },
  'flipped-log': {
    text: 'killed; a bit in the middle of its log is flipped',
    hits: 'one',
    durationMs: [500, 3000],
    destructive: true,
  },
  'flipped-snapshot': {
    text: 'killed; a bit of its snapshot is flipped',
    hits: 'one',
    durationMs: [500, 3000],
    destructive: true,
  },
  'torn-snapshot': {
    text: 'killed; its snapshot is cut short',
    hits: 'one',
    durationMs: [500, 3000],
    destructive: true,
  },
  'node-power-cut': {
    text: 'a node is gone with all its containers: its pods must serve from another one',
    hits: 'node',
    durationMs: [500, 5000],
    soft: true,
  },
  'node-cut': {
    text: 'a node is cut off from the network and the API: its pods must serve from another one',
    hits: 'node',
    durationMs: [500, 5000],
    soft: true,
  },
  'kubelet-kill': {
    text: "SIGKILL to a node's kubelet: its containers must keep running",
    hits: 'node',
    durationMs: [300, 2000],
    soft: true,
  },
  'node-pause': {
    text: 'SIGSTOP to a whole node, kubelet and containers',
    hits: 'node',
    durationMs: [1000, 25_000],
    soft: true,
  },
} as const satisfies Readonly<Record<string, FaultKind>>;

export type FaultName = keyof typeof faultKinds;
export const faultKindOf = (name: FaultName): FaultKind => faultKinds[name];
