import { type Measured, rounded } from '../../load/measure.ts';
import { median } from '../../report/summary.ts';
import { saveResult } from './save-result.ts';

/** The results of one run of a workload, by name. The names of rates end with `/s`. */
export type Figures = Readonly<Record<string, number | undefined>>;

type Rounds = Record<'kuorum' | 'real' | 'floor', number[]>;

export function figuresOf({ perSecond, latencyAtPerSecond, p50Ms, p99Ms, cpuUs }: Partial<Measured>): Figures {
  const at = latencyAtPerSecond === undefined ? 'the highest rate' : `${latencyAtPerSecond} a second`;
  return { 'calls/s': perSecond, 'CPU µs': cpuUs, [`p50 ms at ${at}`]: p50Ms, [`p99 ms at ${at}`]: p99Ms };
}

/** Collects the figures of all rounds for Kuorum, the real program and a minimal one, the floor. */
export class Results {
  readonly #rounds: Record<string, Record<string, Rounds>> = {};
  readonly #failures: string[] = [];

  add(workload: string, target: string, figures: Figures): void {
    const side = target === 'kuorum' || target === 'floor' ? target : 'real';
    for (const [figure, value] of Object.entries(figures)) {
      if (value === undefined) continue;
      const rounds = ((this.#rounds[workload] ??= {})[figure] ??= { kuorum: [], real: [], floor: [] });
      rounds[side].push(rounded(value));
    }
  }

  fail(workload: string, target: string, error: string): void {
    this.#failures.push(`failed: ${workload}, ${target}: ${error}`);
    process.exitCode = 1;
  }

  /** Prints the medians with the ratio of ours to the real program's, and saves them with their rounds. */
  report(name: string, realName: string, facts: Readonly<Record<string, string>>): void {
    const rows = Object.entries(this.#rounds).flatMap(([workload, figures]) =>
      Object.entries(figures).map(([figure, { kuorum, real, floor }]) => ({
        workload,
        figure,
        kuorum: median(kuorum),
        [realName]: median(real),
        ratio: rounded(median(kuorum) / median(real)),
        ...(floor.length > 0 && { floor: median(floor) }),
        rounds: [kuorum, real, floor].flatMap((values) => (values.length > 0 ? values.join(' ') : [])).join(' | '),
      })),
    );
    console.table(rows, ['workload', 'figure', 'kuorum', realName, 'ratio', 'floor']);
    for (const failure of this.#failures) console.log(failure);
    saveResult(name, { ...facts, failures: this.#failures, rows });
  }
}
