import { messageOf } from '../../base/message-of.ts';
import { measure } from '../load/measure.ts';
import type { Usage, Workload } from '../load/measure.ts';
import { numberText, sideName, workloadName } from '../report/bench-result.ts';
import type { BenchResult, Measurement, Side } from '../report/bench-result.ts';

export interface RunSettings {
  /** the length of each phase */
  readonly durationMs: number;
  readonly signal: AbortSignal;
  readonly progress: (line: string) => void;
}

/** Collects the results of a run, and tells its progress. */
export class BenchRun {
  readonly measurements: Measurement[] = [];
  readonly failovers: BenchResult['failovers'][number][] = [];
  readonly notes: string[] = [];
  readonly settings: RunSettings;
  readonly #total: number;

  /** `total` is the number of measurements to come. */
  constructor(settings: RunSettings, total: number) {
    this.settings = settings;
    this.#total = total;
  }

  /** Tells the user that something in their cluster could not be removed. */
  leave(what: string, error: unknown): void {
    const note = `Not removed: ${what}: ${messageOf(error)}`;
    this.notes.push(note);
    this.settings.progress(note);
  }

  /** Measures a workload. If a call fails, the result has its error, and the run continues. */
  async measure<Subject extends { usage(): Promise<Usage> }>(
    workload: Workload<Subject>,
    subject: Subject,
    side: Side,
  ): Promise<void> {
    const { signal, progress } = this.settings;
    signal.throwIfAborted();
    const outcome = await measure(workload, subject, this.settings).catch((error: unknown) => ({
      error: messageOf(error),
    }));
    signal.throwIfAborted();
    const { name, inFlight, isCold = false } = workload;
    const measurement = { ...side, workload: name, inFlight, isCold, ...outcome };
    const number = String(this.measurements.push(measurement)).padStart(String(this.#total).length);
    const text = 'error' in outcome ? `failed: ${outcome.error}` : `${numberText(outcome.perSecond)}/s`;
    progress(`[${number}/${this.#total}] ${sideName(side)}: ${workloadName(measurement)}: ${text}`);
  }
}
