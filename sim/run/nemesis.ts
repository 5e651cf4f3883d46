import type { FaultEnv } from './fault-env.ts';
import { faults } from './faults.ts';
import type { PlannedFault } from './schedule.ts';

const seconds = (ms: number): string => `${(ms / 1000).toFixed(3)} s`;

/** Describes a fault in one line, for traces and reports. */
export const describeFault = ({ id, fault, atMs, untilMs }: PlannedFault): string =>
  `#${id} ${fault}, ${seconds(atMs)} to ${seconds(untilMs)}`;

/** Begins and ends the faults of a schedule. */
export class Nemesis {
  readonly #env: FaultEnv;
  /** the faults that were injected, in order; a fault that finds no target is skipped */
  readonly happened: PlannedFault[] = [];
  #over = false;

  constructor(env: FaultEnv) {
    this.#env = env;
  }

  start(schedule: readonly PlannedFault[]): void {
    const { sim } = this.#env;
    for (const planned of schedule) sim.after(planned.atMs - sim.nowMs, () => this.#begin(planned));
    this.#env.supervise();
  }

  /** Ends all faults now, and begins no further ones. */
  stop(): void {
    this.#over = true;
    this.#env.sim.trace('nemesis', () => 'all faults end');
    this.#env.healAll();
  }

  #begin(planned: PlannedFault): void {
    if (this.#over) return;
    const { sim, stats } = this.#env;
    const end = faults[planned.fault](this.#env, planned);
    if (end === undefined) {
      sim.trace('nemesis', () => `${describeFault(planned)}: no target`);
      return;
    }
    sim.trace('nemesis', () => `${describeFault(planned)} begins`);
    stats.fault(planned.fault);
    this.happened.push(planned);
    sim.after(planned.untilMs - sim.nowMs, () => {
      if (this.#over) return;
      sim.trace('nemesis', () => `${describeFault(planned)} ends`);
      end();
    });
  }
}
