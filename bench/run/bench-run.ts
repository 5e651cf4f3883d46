import { messageOf } from '../../base/message-of.ts';
import { measure, type Measurable, type Outcome, type Phases, type Workload } from '../load/measure.ts';
import { numberText, sideName, workloadName } from '../report/bench-result.ts';
import type { BenchResult, Measurement, Side } from '../report/bench-result.ts';
import { summarize } from '../report/rounds.ts';

export interface RunSettings extends Phases {
  readonly signal: AbortSignal;
  readonly progress: (line: string) => void;
}

/** Collects the results of a run, and reports its progress. */
export class BenchRun {
  readonly measurements: Measurement[] = [];
  readonly failovers: BenchResult['failovers'][number][] = [];
  readonly notes: string[] = [];
  readonly warnings: string[] = [];
  readonly leftovers: string[] = [];
  readonly settings: RunSettings;
  readonly #total: number;

  /** `total` is the number of measurements that the run will make. */
  constructor(settings: RunSettings, total: number) {
    this.settings = settings;
    this.#total = total;
  }

  warn(warning: string): void {
    this.notes.push(warning);
    this.warnings.push(warning);
    this.settings.progress(warning);
  }

  /** Tells the user that something in their cluster could not be removed. */
  leave(what: string, error: unknown): void {
    this.leftovers.push(what);
    this.warn(`Not removed: ${what}: ${messageOf(error)}`);
  }

  add({ name, inFlight, isCold }: Workload<never>, side: Side, { rounds, error }: Outcome): void {
    const figures = error === undefined ? summarize(rounds) : { error };
    const measurement: Measurement = { ...side, workload: name, inFlight, isCold: isCold === true, ...figures };
    const number = String(this.measurements.push(measurement)).padStart(String(this.#total).length);
    const text = error === undefined ? `${numberText(measurement.perSecond)}/s` : `failed: ${error}`;
    this.settings.progress(`[${number}/${this.#total}] ${sideName(side)}: ${workloadName(measurement)}: ${text}`);
  }

  /**
   * Measures an existing store or cluster, which the benchmark did not start. If a request is refused or fails, the
   * remaining workloads are skipped.
   */
  async measureForeign<Subject extends Measurable>(
    workloads: readonly Workload<Subject>[],
    subject: Subject,
    side: Side,
  ): Promise<void> {
    for (const workload of workloads) {
      const [outcome] = await measure(workload, [subject], this.settings);
      this.add(workload, side, outcome!);
      if (outcome!.error === undefined) continue;
      if (workload !== workloads.at(-1))
        this.warn(`The load on ${side.target} stopped at the first failure, so the remaining workloads did not run.`);
      return;
    }
  }
}
