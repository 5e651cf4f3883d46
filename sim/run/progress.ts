import { renameSync, writeFileSync } from 'node:fs';
import { cpus } from 'node:os';
import { basename } from 'node:path';
import { version } from '../../base/version.ts';
import type { SimOptions } from './options.ts';
import { replayCommand } from './replay-command.ts';
import type { RunResult } from './run-seed.ts';
import { addAll, type Counts } from './stats.ts';

const startedAtMs = performance.now();
const elapsedS = (): number => (performance.now() - startedAtMs) / 1000;
const rounded = (value: number): number => Math.round(value * 10) / 10;

/** Aggregates the results of all finished seeds, from this process and from workers. */
export class Progress {
  readonly totals: Counts = {};
  readonly failed: RunResult[] = [];
  readonly #options: SimOptions;
  readonly #startedAt = new Date().toISOString();
  #seeds = 0;
  #simMs = 0;
  #elsewhereCpuUs = 0;
  /** all seeds before this one have run */
  #next: number;
  readonly #ahead = new Set<number>();

  constructor(options: SimOptions) {
    this.#options = options;
    this.#next = options.from;
  }

  /** `elsewhereCpuUs` is the CPU time that a worker process used for this seed. */
  add(result: RunResult, elsewhereCpuUs: number): void {
    this.#seeds++;
    this.#simMs += result.simMs;
    this.#elsewhereCpuUs += elsewhereCpuUs;
    addAll(this.totals, result.counts);
    if (result.violations.length > 0) this.failed.push(result);
    this.#ahead.add(result.seed);
    while (this.#ahead.delete(this.#next)) this.#next++;
  }

  line(): string {
    const seconds = elapsedS();
    const rate = (this.#seeds / seconds).toFixed(1);
    const speed = Math.round(this.#simMs / 1000 / seconds);
    return (
      `${this.#seeds} of ${this.#options.seeds} seeds, ${rate}/s, ` +
      `${speed} simulated seconds per second, ${this.failed.length} with violations`
    );
  }

  /** Returns a line with the CPU time, which depends less on the machine's load than the elapsed time does. */
  cpuLine(): string {
    const cpuS = this.#cpuS();
    return `${Math.round(this.#simMs / 1000 / cpuS)} simulated seconds per second of CPU time (${cpuS.toFixed(1)} s)`;
  }

  ended(): string {
    return `${this.line()}, in ${elapsedS().toFixed(1)} s`;
  }

  /**
   * Writes the summary to `file` (`--summary`). It is also called during a run, so that an interrupted run can be
   * continued by passing the summary's `next` to `--from`.
   */
  writeSummary(file: string): void {
    const { from, run } = this.#options;
    const cpuS = this.#cpuS();
    // summaries are published, so remove the local directory from the summary file's path in the recorded command
    const args = process.argv.slice(2).map((arg) => arg.replace(file, basename(file)));
    const summary = {
      date: this.#startedAt,
      command: `npm run sim -- ${args.join(' ')}`,
      version,
      node: process.version,
      machine: `${cpus().length} x ${cpus()[0]?.model ?? ''}`,
      from,
      seeds: this.#seeds,
      next: this.#next,
      'simulated seconds': rounded(this.#simMs / 1000),
      'processor seconds': rounded(cpuS),
      'simulated seconds a processor second': rounded(this.#simMs / 1000 / cpuS),
      'real seconds': rounded(elapsedS()),
      violations: this.failed.map(({ seed, violations }) => ({
        seed,
        kinds: [...new Set(violations.map(({ kind }) => kind))],
        replay: replayCommand(seed, run),
      })),
      happened: this.totals,
    };
    // write and rename, so that a reader never finds an incomplete file
    writeFileSync(`${file}.new`, `${JSON.stringify(summary, null, 2)}\n`);
    renameSync(`${file}.new`, file);
  }

  /** Returns the CPU seconds of all processes, including their startup and V8's compilation. */
  #cpuS(): number {
    const { user, system } = process.cpuUsage();
    return (user + system + this.#elsewhereCpuUs) / 1e6;
  }
}
