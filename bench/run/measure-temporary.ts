import { measure, type Measurable, type Outcome, type Workload } from '../load/measure.ts';
import type { Side } from '../report/bench-result.ts';
import type { BenchRun } from './bench-run.ts';

/** Temporary stores or clusters to compare. Each one is a side of the comparison; `Started` is a running side. */
export interface TemporaryTargets<Started, Subject> {
  readonly sides: readonly Side[];
  /** Starts a side, runs `use` on it, and then tears the side down. */
  withStarted(side: Side, use: (started: Started) => Promise<void>): Promise<void>;
  subjectOf(started: Started): Promise<Subject>;
  /** runs after the workloads, while all sides still run */
  finish?(all: readonly Started[]): Promise<void>;
}

/**
 * Measures the workloads on all sides in turn. All sides stay up at once, so they get the same request rates under the
 * same conditions. A cold workload measures the first calls after startup, so each of its rounds gets new processes.
 * The other workloads run afterwards, on the processes of the last cold round.
 */
export async function measureTemporary<Started, Subject extends Measurable>(
  run: BenchRun,
  temporaries: TemporaryTargets<Started, Subject>,
  workloads: readonly Workload<Subject>[],
): Promise<void> {
  const { sides } = temporaries;
  const { settings } = run;
  const measureWarm = async (all: readonly Started[]): Promise<void> => {
    for (const workload of workloads.filter(({ isCold }) => !isCold)) {
      const subjects = await Promise.all(all.map((started) => temporaries.subjectOf(started)));
      const outcomes = await measure(workload, subjects, settings);
      for (const [i, side] of sides.entries()) run.add(workload, side, outcomes[i]!);
    }
    await temporaries.finish?.(all);
  };
  const withAll = async (
    afterStart: (started: Started, index: number) => Promise<void>,
    use: (all: readonly Started[]) => Promise<void>,
    all: readonly Started[] = [],
  ): Promise<void> => {
    const side = sides[all.length];
    if (side === undefined) return use(all);
    await temporaries.withStarted(side, async (started) => {
      await afterStart(started, all.length);
      await withAll(afterStart, use, [...all, started]);
    });
  };
  const cold = workloads.filter(({ isCold }) => isCold);
  if (cold.length === 0) return withAll(async () => {}, measureWarm);
  for (const workload of cold) {
    const outcomes = sides.map((): Outcome => ({ rounds: [] }));
    const measureCold = async (started: Started, index: number): Promise<void> => {
      const [one] = await measure(workload, [await temporaries.subjectOf(started)], { ...settings, rounds: 1 });
      outcomes[index]!.rounds.push(...one!.rounds);
      outcomes[index]!.error ??= one!.error;
    };
    for (let round = 1; round < settings.rounds; round++) await withAll(measureCold, async () => {});
    await withAll(measureCold, async (all) => {
      for (const [i, side] of sides.entries()) run.add(workload, side, outcomes[i]!);
      if (workload === cold.at(-1)) await measureWarm(all);
    });
  }
}
