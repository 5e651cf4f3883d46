import { faultKindOf } from './fault-kinds.ts';
import type { FaultName } from './fault-kinds.ts';

/** A scenario says how often each fault comes, relative to the others, and how often it hits the leader. */
export interface Scenario {
  readonly text: string;
  readonly weights: Readonly<Partial<Record<FaultName, number>>>;
  /** the chance that a fault of one replica hits the leader */
  readonly leaderChance: number;
  /** the chance that a fault starts before the end of the previous one */
  readonly overlapChance: number;
  /** the time from the end of a fault (or from its start if they overlap) to the next */
  readonly gapMs: readonly [number, number];
}

const processFaults = { kill: 10, stop: 3, pause: 6, 'crash-at': 4 } as const;
const networkFaults = {
  partition: 6,
  deaf: 4,
  mute: 4,
  split: 4,
  'no-link': 4,
  'slow-link': 3,
  'reset-links': 3,
} as const;
const diskFaults = { 'slow-disk': 4, 'failing-disk': 3, 'full-disk': 3 } as const;
const corruptionFaults = { 'torn-log': 2, 'flipped-log': 2, 'flipped-snapshot': 2, 'torn-snapshot': 2 } as const;
const maintenanceFaults = { compact: 2, defrag: 1, 'crash-in-compact': 3, 'crash-in-defrag': 3 } as const;

export const scenarios = {
  mixed: {
    text: 'all faults of replicas that need no root, sometimes two at a time',
    weights: {
      ...processFaults,
      ...networkFaults,
      ...diskFaults,
      ...corruptionFaults,
      ...maintenanceFaults,
      damage: 2,
      overload: 2,
      'clock-jump': 4,
      'restart-all': 2,
      replace: 2,
    },
    leaderChance: 0.5,
    overlapChance: 0.25,
    gapMs: [1000, 4000],
  },
  'kill-leader': {
    text: 'repeatedly kill the leader',
    weights: { kill: 1 },
    leaderChance: 1,
    overlapChance: 0,
    gapMs: [2000, 4000],
  },
  failover: {
    text: 'kill, stop, pause and cut off replicas, mostly the leader',
    weights: { kill: 4, stop: 1, pause: 2, partition: 2 },
    leaderChance: 0.8,
    overlapChance: 0,
    gapMs: [2000, 4000],
  },
  pause: {
    text: 'suspend replicas, so that they keep their connections but do not respond',
    weights: { pause: 1 },
    leaderChance: 0.7,
    overlapChance: 0.2,
    gapMs: [1500, 4000],
  },
  partition: {
    text: 'cut the network between replicas, in one or both directions',
    weights: networkFaults,
    leaderChance: 0.6,
    overlapChance: 0.3,
    gapMs: [1000, 4000],
  },
  disk: {
    text: 'make disks slow, failing or full',
    weights: { ...diskFaults, 'crash-at': 2 },
    leaderChance: 0.6,
    overlapChance: 0.2,
    gapMs: [1500, 4000],
  },
  corruption: {
    text: 'corrupt the log and the snapshots of a stopped replica',
    weights: { ...corruptionFaults, damage: 2 },
    leaderChance: 0.3,
    overlapChance: 0,
    gapMs: [1500, 3000],
  },
  maintenance: {
    text: 'compact and defragment, and crash in the middle of both',
    weights: maintenanceFaults,
    leaderChance: 0.5,
    overlapChance: 0.2,
    gapMs: [1000, 3000],
  },
  power: {
    text: 'cut the power of one replica or all, which then lose what they have not synced (Linux, as root)',
    weights: { 'power-cut': 3, 'power-cut-all': 3, compact: 1, defrag: 1, partition: 1 },
    leaderChance: 0.5,
    overlapChance: 0.3,
    gapMs: [1000, 3000],
  },
  overload: {
    text: 'send far more calls than the cluster can answer, and check that it recovers',
    weights: { overload: 3, compact: 1, kill: 1 },
    leaderChance: 0.5,
    overlapChance: 0,
    gapMs: [2000, 4000],
  },
  clock: {
    text: 'move the wall clock of a replica forward and back, by seconds or hours',
    weights: { 'clock-jump': 4, kill: 1 },
    leaderChance: 0.6,
    overlapChance: 0.4,
    gapMs: [1000, 3000],
  },
  replace: {
    text: 'delete the data of a replica and replace it with a new member',
    weights: { replace: 3, kill: 1 },
    leaderChance: 0.5,
    overlapChance: 0,
    gapMs: [2000, 4000],
  },
  'restart-all': {
    text: 'kill all replicas at once and restart them',
    weights: { 'restart-all': 3, kill: 1 },
    leaderChance: 1,
    overlapChance: 0,
    gapMs: [3000, 6000],
  },
  nodes: {
    text: 'cut the power and the network of nodes, kill their kubelets and suspend them, while real containers serve (Linux)',
    weights: { 'node-power-cut': 2, 'node-cut': 2, 'kubelet-kill': 2, 'node-pause': 1, kill: 1 },
    leaderChance: 0.5,
    overlapChance: 0,
    gapMs: [500, 2000],
  },
  calm: {
    text: 'inject no faults, as a baseline for the load',
    weights: {},
    leaderChance: 0,
    overlapChance: 0,
    gapMs: [1000, 1000],
  },
  short: {
    text: 'kill, pause and partition in quick succession, as `npm test` does',
    weights: { kill: 3, pause: 2, partition: 2, mute: 1 },
    leaderChance: 0.8,
    overlapChance: 0,
    gapMs: [600, 1200],
  },
} as const satisfies Readonly<Record<string, Scenario>>;

export type ScenarioName = keyof typeof scenarios;
export const scenarioOf = (name: ScenarioName): Scenario => scenarios[name];
/** True if the cluster needs nodes with real containers. */
export const hitsNodes = ({ weights }: Scenario): boolean =>
  (Object.keys(weights) as FaultName[]).some((name) => faultKindOf(name).hits === 'node');
export const cutsPower = ({ weights }: Scenario): boolean =>
  (Object.keys(weights) as FaultName[]).some((name) => faultKindOf(name).cutsPower === true);

/** Returns the scenario for mixed versions, in which every fifth fault changes the version of a replica. */
export function withVersionChanges(scenario: Scenario): Scenario {
  const sum = Object.values(scenario.weights).reduce((all, weight) => all + weight, 0);
  return { ...scenario, weights: { ...scenario.weights, 'change-version': sum / 4 || 1 } };
}

export const scenarioNames = Object.keys(scenarios) as ScenarioName[];
