import { seededRandom } from '../../base/random.ts';
import { sleep, systemClock } from '../../base/clock.ts';
import { allOf, startMixedCluster, type MixedCluster } from './mixed-cluster.ts';
import { differences, settledState, type State } from './settled-state.ts';
import { namespace, prepare, randomActions } from './user-actions.ts';

export interface Comparison {
  readonly seed: number;
  readonly steps: number;
  readonly nodes: number;
  readonly print: (line: string) => void;
}

const pollMs = 500;
/** A state counts as settled if it is unchanged for this long. Some controllers wait a second before they act. */
const quietMs = 3_000;
const timeoutMs = 60_000;

/** Waits until both clusters have settled with only `known` differences, or time is up. Returns all differences. */
async function settle(clusters: readonly [MixedCluster, MixedCluster], known: readonly string[]): Promise<string[]> {
  const read = (): Promise<State[]> => Promise.all(clusters.map(({ admin }) => settledState(admin, namespace)));
  const endMs = systemClock.monotonicMs() + timeoutMs;
  let before = '';
  let sinceMs = systemClock.monotonicMs();
  for (;;) {
    const [ours, theirs] = await read();
    const found = differences(ours, theirs);
    const now = JSON.stringify([ours, theirs]);
    const nowMs = systemClock.monotonicMs();
    if (now !== before) {
      before = now;
      sinceMs = nowMs;
    }
    const isAsKnown = found.every((line) => known.includes(line));
    if (nowMs - sinceMs >= quietMs && (isAsKnown || nowMs >= endMs)) return found;
    if (nowMs >= endMs + timeoutMs) return ['the clusters do not settle', ...found];
    await sleep(pollMs);
  }
}

/**
 * Runs the same random actions on a Kuorum cluster and on a cluster of upstream components.
 * Returns the differences, each with the action that preceded it.
 */
export async function compareControllers({ seed, steps, nodes, print }: Comparison): Promise<string[]> {
  const ours = await startMixedCluster(allOf('kuorum'), nodes);
  try {
    const theirs = await startMixedCluster(allOf('kubernetes'), nodes);
    try {
      const both = [ours, theirs] as const;
      await Promise.all(both.map(({ admin }) => prepare(admin)));
      let known = await settle(both, []);
      const found = known.map((line) => `after the start: ${line}`);
      for (const line of found) print(line);
      for (const [step, action] of randomActions(seededRandom(seed), steps, nodes).entries()) {
        print(`${step + 1}. ${action.text}`);
        await Promise.all(both.map(({ admin }) => action.run(admin)));
        const now = await settle(both, known);
        const fresh = now.filter((line) => !known.includes(line));
        known = now;
        for (const line of fresh) print(`   differs: ${line}`);
        found.push(...fresh.map((line) => `${step + 1}. ${action.text}: ${line}`));
      }
      return found;
    } finally {
      await theirs.stop();
    }
  } finally {
    await ours.stop();
  }
}
