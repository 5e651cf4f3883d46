import { seededRandom, type Random } from '../../base/random.ts';
import { UserError } from '../../base/user-error.ts';
import { faultKindOf } from '../faults/fault-table.ts';
import type { FaultEntry, ScheduledFault } from '../faults/scheduled-fault.ts';
import type { TimeRange } from '../faults/fault-settings.ts';
import { secondsText } from '../waits.ts';
import { type Scenario, requiredFaults } from './scenario.ts';

const between = (random: Random, [low, high]: TimeRange): number => Math.round(low + random.next() * (high - low));

function weighted(random: Random, entries: readonly FaultEntry[]): FaultEntry {
  let left = random.next() * entries.reduce((sum, { weight }) => sum + weight, 0);
  return entries.find(({ weight }) => (left -= weight) < 0) ?? entries.at(-1)!;
}

/**
 * Yields random fault entries endlessly, by weight. The first is never an optional one (`isExtra`). Each entry comes
 * once before any is repeated, so that a short run covers as many as possible.
 */
function* drawEntries(all: readonly FaultEntry[], random: Random): Generator<FaultEntry, void> {
  let unseen = all;
  for (let choices = all.filter(({ isExtra }) => !isExtra); choices.length > 0;) {
    const entry = weighted(random, choices);
    yield entry;
    unseen = unseen.filter((each) => each !== entry);
    choices = [...(unseen.length > 0 ? unseen : all)];
  }
}

/** Yields the faults of a scenario. Equal seeds give equal schedules. */
export function* drawSchedule(scenario: Scenario, replicas: number, random: Random): Generator<ScheduledFault, void> {
  let number = 0;
  let followsAlone = false;
  for (const entry of scenario.isRandom ? drawEntries(scenario.faults, random) : scenario.faults) {
    const { alone = false } = faultKindOf(entry.fault);
    yield {
      number: ++number,
      fault: entry.fault,
      entry,
      prefersLeader: random.next() < scenario.leaderChance,
      pick: random.next(),
      strength: random.next(),
      // the first fault starts at once, so that it happens even if the user's command runs only briefly
      gapMs: between(random, number === 1 ? [0, 0] : scenario.gapMs),
      durationMs: between(random, entry.durationMs ?? faultKindOf(entry.fault).durationMs),
      overlaps: random.next() < scenario.overlapChance && replicas > 1 && !alone && !followsAlone,
    };
    followsAlone = alone;
  }
}

/**
 * How long the built-in load clients run before the first fault, and after the last fault to catch its late effects.
 */
export const warmUpMs = 1500;
export const coolDownMs = 2000;
const shownMax = 100;

/**
 * Describes the faults that would fit into a run if the cluster recovered at once. Throws a UserError if a required
 * fault would not fit.
 */
export function scheduleLines(run: {
  scenario: Scenario;
  replicas: number;
  seed: number;
  durationMs: number;
  clients?: object;
}): string[] {
  const lines: string[] = [];
  const unscheduled = new Set(requiredFaults(run.scenario));
  // only the built-in load clients need a warm-up and a cool-down; a user's command does not
  const untilMs = run.durationMs - (run.clients && run.scenario.isRandom ? coolDownMs : 0);
  let startMs = 0;
  /** when all faults so far have ended */
  let endMs = 0;
  for (const scheduled of drawSchedule(run.scenario, run.replicas, seededRandom(run.seed))) {
    const { number, fault, entry, gapMs, durationMs, overlaps, prefersLeader } = scheduled;
    const waitMs = number === 1 && run.clients ? warmUpMs : gapMs;
    startMs = entry.atMs ?? (overlaps ? startMs : endMs) + waitMs;
    endMs = Math.max(endMs, startMs + durationMs);
    if (endMs > untilMs) break;
    unscheduled.delete(entry);
    if (run.scenario.isRandom && number > shownMax) return [...lines, '   …'];
    const { hits } = faultKindOf(fault);
    const replica = prefersLeader || run.replicas === 1 ? 'leader' : 'follower';
    const pods = `${entry.count ?? 1} of the pods ${entry.target} in ${entry.namespace ?? 'default'}`;
    const target = hits === 'pods' ? pods : (entry.target ?? (hits === 'node' || hits === 'all' ? hits : replica));
    const after = `${secondsText(gapMs)} after the ${overlaps ? 'start' : 'end'} of fault ${number - 1}`;
    const start = entry.atMs === undefined ? (number === 1 ? 'at the start' : after) : `at ${secondsText(entry.atMs)}`;
    const waits = fault.startsWith('node-') && entry.durationMs === undefined;
    const length = waits ? ', until its pods have moved' : durationMs > 0 ? `, for ${secondsText(durationMs)}` : '';
    lines.push(`${String(number).padStart(4)}  ${fault} (${target}) ${start}${length}`);
  }
  const problems = [...unscheduled].map(({ place, fault }) => `${place}: ${fault} would never happen`);
  if (problems.length === 0) return lines;
  throw new UserError(
    `${problems.join('\n')}\nThe run ends after ${secondsText(run.durationMs)}. Give it a longer duration`,
  );
}
