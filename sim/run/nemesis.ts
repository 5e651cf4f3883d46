import type { FaultEnv } from './fault-env.ts';
import { faults } from './faults.ts';
import type { ScheduledFault } from './schedule.ts';

const seconds = (ms: number): string => `${(ms / 1000).toFixed(3)} s`;

/** Describes a fault in one line, for traces and reports. */
export const describeFault = ({ id, fault, atMs, untilMs }: ScheduledFault): string =>
  `#${id} ${fault}, ${seconds(atMs)} to ${seconds(untilMs)}`;

/** Begins and ends the faults of a schedule. */
export class Nemesis {
  readonly #env: FaultEnv;
  /** the faults that were injected, in order; a fault that finds no target is skipped */
  readonly happened: ScheduledFault[] = [];
  #over = false;

  constructor(env: FaultEnv) {
    this.#env = env;
  }

  start(schedule: readonly ScheduledFault[]): void {
    const { sim } = this.#env;
    for (const scheduled of schedule) sim.after(scheduled.atMs - sim.nowMs, () => this.#begin(scheduled));
    this.#env.supervise();
  }

  /** Ends all faults now, and begins no further ones. */
  stop(): void {
    this.#over = true;
    this.#env.sim.trace('nemesis', () => 'all faults end');
    this.#env.healAll();
  }

  #begin(scheduled: ScheduledFault): void {
    if (this.#over) return;
    const { sim, stats } = this.#env;
    const end = faults[scheduled.fault](this.#env, scheduled);
    if (end === undefined) {
      sim.trace('nemesis', () => `${describeFault(scheduled)}: no target`);
      return;
    }
    sim.trace('nemesis', () => `${describeFault(scheduled)} begins`);
    stats.fault(scheduled.fault);
    this.happened.push(scheduled);
    sim.after(scheduled.untilMs - sim.nowMs, () => {
      if (this.#over) return;
      sim.trace('nemesis', () => `${describeFault(scheduled)} ends`);
      end();
    });
  }
}
