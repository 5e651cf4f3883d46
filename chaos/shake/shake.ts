import { untilAborted } from '../../base/abort.ts';
import { systemClock } from '../../base/clock.ts';
import { UserError } from '../../base/user-error.ts';
import type { ShakeResult } from '../../library/shake-types.ts';
import { warningsOf } from './judge/warnings.ts';
import type { Run } from './run.ts';
import { LateChange, Search, type RunExperiment, type SearchSettings } from './search.ts';
import { TestbedPool, ownNetwork } from './testbed-pool.ts';
import { podPortRanges } from './testbed/pod-ports.ts';
import type { TestbedOptions } from './testbed/testbed.ts';

interface TimedSettings extends SearchSettings {
  /** the overall time limit. Only the first fault-free run may exceed it, because no result is possible without it */
  readonly timeMs: number;
  readonly signal: AbortSignal;
}

export interface ShakeSettings extends TestbedOptions, TimedSettings {
  readonly jobs: number;
}

/** The testbeds (clusters that run the operator under test). The first is ready; the others may still be starting. */
interface Testbeds {
  readonly run: RunExperiment;
  /** one promise for each testbed after the first; it resolves when that testbed has started */
  readonly others: readonly Promise<void>[];
}

/** The part of `timeMs` that is reserved for stopping the clusters. */
const stopMsOf = (timeMs: number): number => Math.min(3000, timeMs / 10);
/** Once the operator has been idle for this long, it is assumed to have opened its ports. */
const listenMs = 300;

/** Starts the first testbed and waits for it. The others start in the background. */
async function startTestbeds(pool: TestbedPool, settings: ShakeSettings): Promise<Testbeds> {
  const { jobs, scenario, timing, note } = settings;
  const run: RunExperiment = (experiment, isUrgent) => pool.run(experiment, isUrgent);
  const withOthers = (wrapper: readonly string[]): Testbeds => ({
    run,
    others: Array.from({ length: jobs - 1 }, () => pool.add(wrapper)),
  });
  if (scenario.answers.ports.length > 0) {
    const wrapper = ownNetwork(podPortRanges());
    if (wrapper === undefined)
      throw new UserError("canned answers on pods' ports need Linux with `ip` and a working `unshare --net`");
    await pool.add(wrapper);
    return withOthers(wrapper);
  }
  await pool.add();
  if (jobs === 1) return { run, others: [] };
  const { listens } = await run({ timing: { ...timing, settleMs: listenMs }, lastStep: 0 });
  const wrapper = listens ? ownNetwork() : [];
  if (wrapper !== undefined) return withOthers(wrapper);
  note('the operator listens on a port, and `unshare --net` does not work here, so cases run one at a time');
  return { run, others: [] };
}

/** Learns the expected state from clean (fault-free) runs, then runs test cases. Stops early on timeout or abort. */
export async function shakeOn(starting: Promise<Testbeds>, settings: TimedSettings): Promise<ShakeResult> {
  const { scenario, ignored, timeMs, signal, note } = settings;
  const beganMs = systemClock.monotonicMs();
  const untilMs = timeMs === Infinity ? Infinity : beganMs + timeMs - stopMsOf(timeMs);
  let search: Search | undefined;
  let warnings: string[] = [];
  let isOver = false;
  let cancelTimer: (() => void) | undefined;
  const { promise: timeIsOver, resolve: endOnTime } = Promise.withResolvers<void>();

  const searchWith = async ({ run, others }: Testbeds, { timing }: SearchSettings): Promise<void> => {
    const clean = (): Promise<Run> => run({ timing, ignored });
    // two clean runs reveal the fields that differ even without faults
    const running = [clean(), others.length > 0 ? Promise.race(others).then(clean) : clean()];
    const first = await Promise.race(running);
    // derive cases from the first run, so that the report can list them if time runs out during the second run
    search ??= new Search(settings, run, [first, first]);
    if (cancelTimer === undefined) {
      warnings = warningsOf([first], scenario.steps);
      for (const warning of warnings) note(warning);
      const leftMs = Math.max(0, untilMs - systemClock.monotonicMs());
      cancelTimer = leftMs === Infinity ? () => {} : systemClock.after(leftMs, endOnTime);
    }
    const runs = await Promise.all(running);
    if (isOver) return;
    search = new Search({ ...settings, timing }, run, runs, search);
    await search.run(others.length + 1, untilMs);
  };
  const searchAll = async (): Promise<void> => {
    const testbeds = await starting;
    let { timing } = settings;
    for (;;) {
      try {
        return await searchWith(testbeds, { ...settings, timing });
      } catch (error) {
        if (!(error instanceof LateChange) || isOver) throw error;
        const settleMs = Math.min(timing.timeoutMs, Math.ceil((error.pauseMs + timing.settleMs) / 1000) * 1000);
        const pause = `${Math.round(error.pauseMs / 1000)} s`;
        note(`the operator acts after a pause of ${pause}; starting again with --settle ${settleMs / 1000}s`);
        timing = { ...timing, settleMs };
      }
    }
  };
  try {
    await Promise.race([searchAll(), timeIsOver, untilAborted(signal)]);
  } finally {
    isOver = true;
    cancelTimer?.();
  }
  if (search === undefined) throw new UserError('interrupted before the first case');
  const { findings, plans } = search.end();
  const notRun = plans.filter(({ outcome }) => outcome === 'not run').length;
  return { notRun, warnings, findings, plans, durationMs: Math.round(systemClock.monotonicMs() - beganMs) };
}

/**
 * Finds the bugs of an operator. After an abort it resolves with the results so far.
 * Throws a UserError if it cannot run.
 */
export async function shake(settings: ShakeSettings): Promise<ShakeResult> {
  const { scenario, command, controllers, note } = settings;
  const pool = new TestbedPool({ scenario, command, controllers }, note);
  try {
    return await shakeOn(startTestbeds(pool, settings), settings);
  } finally {
    await pool.close();
  }
}
