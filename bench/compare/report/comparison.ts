import { writeFileSync } from 'node:fs';
import { type Measured, rounded } from '../../load/measure.ts';
import { median } from '../../report/median.ts';

/** The measurements of one run of a workload, by metric name. The names of rates end with `/s`. */
export type Figures = Readonly<Record<string, number | undefined>>;

/**
 * One metric with its value in each round: for Kuorum, for the upstream program such as etcd (`real`), and for a
 * minimal baseline program (`floor`).
 */
export interface Row {
  readonly workload: string;
  readonly figure: string;
  kuorum: number[];
  real?: number[];
  floor?: number[];
}

/** The content of the file that `--out` names. */
export interface Comparison {
  /** the names and versions of the upstream programs */
  readonly peers: readonly string[];
  readonly rows: readonly Row[];
}

export function figuresOf({ perSecond, latencyAtPerSecond, p50Ms, p99Ms, cpuUs }: Partial<Measured>): Figures {
  const at = latencyAtPerSecond === undefined ? 'the highest rate' : `${latencyAtPerSecond} a second`;
  return { 'calls/s': perSecond, 'CPU µs': cpuUs, [`p50 ms at ${at}`]: p50Ms, [`p99 ms at ${at}`]: p99Ms };
}

/** Writes JSON with one line for each row. */
export function saveComparison(file: string, { rows, ...facts }: Comparison): void {
  const head = JSON.stringify(facts, undefined, 1).slice(0, -'\n}'.length);
  writeFileSync(file, `${head},\n "rows": [\n${rows.map((row) => `  ${JSON.stringify(row)}`).join(',\n')}\n ]\n}\n`);
}

/** Collects the figures of all rounds. */
export class Results {
  readonly #rows: Row[] = [];
  readonly #failures: string[] = [];

  add(workload: string, target: string, figures: Figures): void {
    const side = target === 'kuorum' || target === 'floor' ? target : 'real';
    for (const [figure, value] of Object.entries(figures)) {
      if (value === undefined) continue;
      let row = this.#rows.find((each) => each.workload === workload && each.figure === figure);
      if (row === undefined) this.#rows.push((row = { workload, figure, kuorum: [] }));
      (row[side] ??= []).push(rounded(value));
    }
  }

  fail(workload: string, target: string, error: string): void {
    this.#failures.push(`failed: ${workload}, ${target}: ${error}`);
    process.exitCode = 1;
  }

  /** Prints the medians, and the ratio of Kuorum's to upstream's. With `--out`, it also saves all rounds. */
  report(programs: readonly string[] = []): void {
    console.table(
      this.#rows.map(({ workload, figure, kuorum, real, floor }) => ({
        workload,
        figure,
        kuorum: median(kuorum),
        ...(real && { real: median(real), ratio: rounded(median(kuorum) / median(real)) }),
        ...(floor && { floor: median(floor) }),
      })),
    );
    for (const line of [...programs.map((name) => `real: ${name}`), ...this.#failures]) console.log(line);
    const file = process.env['KUORUM_BENCH_OUT'];
    if (file !== undefined) saveComparison(file, { peers: programs, rows: this.#rows });
  }
}
