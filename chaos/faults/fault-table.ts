import type { TimeRange } from './fault-settings.ts';
import { flippedLog, flippedSnapshot, lastingDamage, tornLog, tornSnapshot } from './corruption-faults.ts';
import { crashAt, failingDisk, fullDisk, slowDisk } from './disk-faults.ts';
import type { Inject } from './injector.ts';
import { compact, crashInCompaction, crashInDefragmentation, defragment } from './maintenance-faults.ts';
import { deaf, mute, noLink, partition, resetLinks, slowLink } from './network-faults.ts';
import { cutNode, killKubelet, pauseNode, powerCut } from './node-faults.ts';
import { overload } from './overload-fault.ts';
import { cutPods, killPods, pausePods } from './pod-faults.ts';
import { changeVersion, cutReplicaPower, jumpClock, kill, pause, replace, stop } from './process-faults.ts';

/**
 * - `own-cluster`: the chaos run started the cluster, with fault points and proxies between the replicas, and
 *   may damage its data
 * - `loop-disks`: the replicas' folders are on loop devices
 * - `other-version`: `--mix-with` provides a second version of Kuorum
 * - `containers`: pods are not simulated
 */
export type Need = 'own-cluster' | 'loop-disks' | 'other-version' | 'containers';

export interface FaultKind {
  readonly inject: Inject;
  /** the fault's targets: one replica, all replicas, a minority of them (two of five), a node, or pods */
  readonly hits: 'one' | 'all' | 'minority' | 'node' | 'pods';
  /** the range from which the fault's duration is drawn, unless the scenario sets one */
  readonly durationMs: TimeRange;
  /** what the fault requires of the cluster; absent if it can run in any cluster, including a user's own */
  readonly needs?: readonly Need[];
  /** the minimum number of replicas; default 1. With fewer, this fault is impossible or equals another kind of fault */
  readonly replicasMin?: number;
  /** the fault's label on the timeline, shown before the names of its targets; by default the fault's name */
  readonly verb?: string;
  /** true if the replica is only degraded, and so still counts toward the majority */
  readonly soft?: boolean;
  /** true if no other fault starts during this one. It also waits for active faults to end, unless it has an `at` */
  readonly alone?: boolean;
}

const own = { hits: 'one', needs: ['own-cluster'] } as const;
const ownOfThree = { ...own, replicasMin: 3 } as const;
const onLoopDisks = { inject: cutReplicaPower, needs: ['own-cluster', 'loop-disks'] } as const;

const faultKinds = {
  kill: { inject: kill, hits: 'one', durationMs: [300, 5000], verb: 'kill' },
  stop: { inject: stop, hits: 'one', durationMs: [300, 4000], verb: 'stop' },
  pause: { inject: pause, hits: 'one', durationMs: [300, 6000], verb: 'pause' },
  partition: { inject: partition, hits: 'one', durationMs: [1000, 8000], replicasMin: 3, verb: 'cut off' },
  'restart-all': { inject: kill, hits: 'all', alone: true, durationMs: [100, 1500], verb: 'kill' },

  'node-power-cut': { inject: powerCut, hits: 'node', durationMs: [500, 5000], verb: 'cut the power of' },
  'node-cut': { inject: cutNode, hits: 'node', durationMs: [500, 5000], verb: 'cut off' },
  'node-pause': { inject: pauseNode, hits: 'node', durationMs: [500, 5000], verb: 'pause' },
  'kubelet-kill': { inject: killKubelet, hits: 'node', durationMs: [300, 2000], verb: 'kill the kubelet of' },

  'pod-kill': { inject: killPods, hits: 'pods', durationMs: [0, 0] },
  'pod-pause': { inject: pausePods, hits: 'pods', durationMs: [5000, 15_000], needs: ['containers'] },
  'pod-cut': { inject: cutPods, hits: 'pods', durationMs: [5000, 15_000], needs: ['containers'] },

  deaf: { ...ownOfThree, inject: deaf, durationMs: [1000, 7000] },
  mute: { ...ownOfThree, inject: mute, durationMs: [1000, 7000] },
  split: { ...own, inject: partition, hits: 'minority', durationMs: [1000, 8000], replicasMin: 5 },
  'no-link': { ...ownOfThree, inject: noLink, durationMs: [1000, 8000] },
  'slow-link': { ...ownOfThree, inject: slowLink, durationMs: [1000, 8000], soft: true },
  'reset-links': { ...ownOfThree, inject: resetLinks, durationMs: [500, 4000] },

  'slow-disk': { ...own, inject: slowDisk, durationMs: [1000, 8000], soft: true },
  'failing-disk': { ...own, inject: failingDisk, durationMs: [500, 4000] },
  'full-disk': { ...own, inject: fullDisk, durationMs: [500, 4000] },
  'crash-at': { ...own, inject: crashAt, durationMs: [300, 4000] },
  'torn-log': { ...own, inject: tornLog, durationMs: [300, 1500] },
  'flipped-log': { ...own, inject: flippedLog, durationMs: [500, 3000] },
  'flipped-snapshot': { ...ownOfThree, inject: flippedSnapshot, durationMs: [500, 3000] },
  'torn-snapshot': { ...ownOfThree, inject: tornSnapshot, durationMs: [500, 3000] },
  damage: { ...ownOfThree, inject: lastingDamage, durationMs: [300, 2000], alone: true },
  replace: { ...ownOfThree, inject: replace, durationMs: [300, 3000] },
  'power-cut': { ...onLoopDisks, hits: 'one', durationMs: [300, 3000] },
  'power-cut-all': { ...onLoopDisks, hits: 'all', alone: true, durationMs: [300, 1500] },

  compact: { ...own, inject: compact, durationMs: [100, 500], soft: true },
  defrag: { ...own, inject: defragment, durationMs: [100, 500], soft: true },
  'crash-in-compact': { ...own, inject: crashInCompaction, durationMs: [300, 3000] },
  'crash-in-defrag': { ...own, inject: crashInDefragmentation, durationMs: [300, 3000] },
  overload: { ...own, inject: overload, hits: 'all', alone: true, durationMs: [2000, 8000] },
  'clock-jump': { ...own, inject: jumpClock, durationMs: [1000, 10_000], soft: true },
  'change-version': { ...own, inject: changeVersion, durationMs: [100, 2000], needs: ['own-cluster', 'other-version'] },
} as const satisfies Readonly<Record<string, FaultKind>>;

export type FaultName = keyof typeof faultKinds;
export const faultNames = Object.keys(faultKinds) as FaultName[];
export const faultKindOf = (name: FaultName): FaultKind => faultKinds[name];
