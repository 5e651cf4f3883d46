import { seededRandom, type Random } from '../../base/random.ts';
import { defaultSegmentBytes } from '../../raft/runtime/wal/wal.ts';
import { smallSegmentBytes } from '../simulator/sim-member.ts';
import { defaultWeights, type Weights } from './requests.ts';
import { drawSchedule, faultGroups, faultNames, faultKinds, limitConcurrentOutages } from './schedule.ts';
import type { FaultGroup, FaultName, ScheduledFault } from './schedule.ts';

/** The configuration of a run, drawn from the seed. After a failure, shrink.ts seeks a smaller one that fails alike. */
export interface RunConfig {
  readonly seed: number;
  readonly members: number;
  readonly clients: number;
  readonly watchers: number;
  readonly thinkMs: number;
  readonly shortTimeoutShare: number;
  readonly weights: Weights;
  readonly heartbeatMs: number;
  readonly electionMs: number;
  readonly snapshotCount: number;
  readonly catchUpEntries: number;
  readonly storeSyncMs: number;
  readonly segmentBytes: number;
  /** if set, even the small deletions of a run take several steps, and watchers read revisions in slices */
  readonly stepKeys: number | undefined;
  /** false if the membership may change even while members are down */
  readonly strictReconfigCheck: boolean;
  /** at this time all scheduled faults end, and clients switch from random requests to plain puts */
  readonly safetyMs: number;
  /** the run lasts at least this long */
  readonly totalMs: number;
  /** the maximum error of a clock's rate; 0.2 means 20% fast or slow */
  readonly clockDriftMax: number;
  readonly schedule: readonly ScheduledFault[];
}

export interface RunOptions {
  readonly seconds?: number | undefined;
  readonly members?: number | undefined;
  readonly clients?: number | undefined;
  /** the ids of the faults to keep; the default is all */
  readonly only?: readonly number[] | undefined;
  /** ends the fault phase early, at this time; the rest of the drawn configuration stays the same */
  readonly untilMs?: number | undefined;
}

export const defaultSeconds = 60;
/** The fraction of a run's time in which faults happen. */
const safetyShare = 0.75;
const firstFaultMs = 1500;
/** The fraction of seeds whose faults are limited so that a majority stays available most of the time. */
const sparingShare = 0.8;
const smallSegmentsShare = 0.7;

const between = (random: Random, least: number, most: number): number => least + random.below(most - least + 1);
export const pick = <T>(random: Random, from: readonly T[]): T => from[random.below(from.length)]!;

/**
 * Draws a different configuration for each seed ("swarm testing").
 * A run that omits some features exercises the remaining ones more, and some bugs show only if a feature is absent.
 */
export function drawConfig(seed: number, options: RunOptions = {}): RunConfig {
  const random = seededRandom(Math.imul(seed, 0x9e3779b1) ^ 0x5eed);
  const totalMs = (options.seconds ?? defaultSeconds) * 1000;
  const members = pick(random, [1, 3, 3, 3, 3, 3, 3, 5, 5, 5]);
  const clients = between(random, 4, 8);
  const heartbeatMs = pick(random, [50, 100, 100, 100, 200]);
  const shared = {
    seed,
    members: options.members ?? members,
    clients: options.clients ?? clients,
    watchers: between(random, 1, 3),
    thinkMs: pick(random, [300, 600, 1200, 2400, 4000]),
    shortTimeoutShare: pick(random, [0, 0.05, 0.3]),
    weights: drawWeights(random),
    heartbeatMs,
    electionMs: heartbeatMs * pick(random, [5, 10, 10]),
    snapshotCount: pick(random, [5, 5, 10, 10, 50, 300]),
    catchUpEntries: pick(random, [1, 1, 1, 5, 20, 100]),
    // with a short sync interval the log is compacted sooner, so a lagging member soon needs a snapshot
    storeSyncMs: pick(random, [200, 1000, 5000]),
    totalMs,
    clockDriftMax: 0.2,
  };
  const meanGapMs = pick(random, [400, 800, 1500, 3000, 8000]);
  const endMs = totalMs * safetyShare;
  const faults = drawFaults(random);
  const all = drawSchedule(random, { faults, meanGapMs, startMs: firstFaultMs, endMs });
  const safetyMs = Math.min(endMs, options.untilMs ?? endMs);
  const spareable = Math.max(1, Math.floor((shared.members - 1) / 2));
  const drawn = random.next() < sparingShare ? limitConcurrentOutages(all, spareable) : all;
  const schedule = drawn.filter(({ id, atMs }) => atMs < safetyMs && (options.only?.includes(id) ?? true));
  const strictReconfigCheck = random.next() < 0.6;
  const segmentBytes = random.next() < smallSegmentsShare ? smallSegmentBytes : defaultSegmentBytes;
  const stepKeys = pick(random, [undefined, undefined, 1, 2]);
  return { ...shared, strictReconfigCheck, segmentBytes, stepKeys, safetyMs, schedule };
}

function drawFaults(random: Random): FaultName[] {
  const calm = random.next() < 0.03;
  const groups = new Set<FaultGroup>(faultGroups.filter(() => random.next() < 0.5));
  return faultNames.filter((name) => !calm && groups.has(faultKinds[name].group) && random.next() < 0.7);
}

/** Draws how often each kind of request is sent. Some seeds omit or favor certain kinds. */
function drawWeights(random: Random): Weights {
  const weights: Record<string, number> = { ...defaultWeights };
  for (const kind of Object.keys(weights)) {
    const roll = random.next();
    if (roll < 0.1 && kind !== 'put') weights[kind] = 0;
    else if (roll > 0.85) weights[kind]! *= 4;
  }
  return weights as Weights;
}
