import { counted } from '../../base/text/counted.ts';
import { escapeText, htmlPage, table } from '../../base/text/html-page.ts';
import type { FaultRecord } from '../faults/fault-runner.ts';

export interface Entry {
  /** since the command's start */
  readonly atMs: number;
  readonly source: 'fault' | 'command' | 'workload';
  readonly text: string;
}

/** The content of `report.json` after a run with a command. */
export interface CommandResult {
  readonly scenario: string;
  readonly seed: number;
  readonly command: string;
  readonly durationMs: number;
  /** the command's; absent without one */
  readonly exitCode?: number;
  readonly isInterrupted: boolean;
  /** empty if the run has passed */
  readonly problems: readonly string[];
  readonly faults: readonly FaultRecord[];
  readonly timeline: readonly Entry[];
  /** the file for `kuorum replay`, after a failure */
  readonly recording?: string;
}

export function verdictOf({ scenario, seed, durationMs, faults, problems, isInterrupted }: CommandResult): string {
  const verdict = isInterrupted ? 'Interrupted' : problems.length === 0 ? 'Passed' : 'Failed';
  const run = `${counted(faults.length, 'fault')} in ${Math.round(durationMs / 1000)} s (--scenario ${scenario} --seed ${seed})`;
  return [`${verdict} after ${run}`, ...problems].join('\n  ');
}

/** Returns a page on which faults, workloads and the command's output have a column each. */
export function commandReport(result: CommandResult): string {
  const rows = result.timeline.map(({ atMs, source, text }) => [
    Math.round(atMs / 100) / 10,
    ...['fault', 'workload', 'command'].map((column) => (column === source ? text : '')),
  ]);
  const title = `kuorum chaos: ${result.command || result.scenario}`;
  return htmlPage(
    title,
    `<h1>${escapeText(title)}</h1>
<pre class="${result.problems.length === 0 ? 'good' : 'bad'}">${escapeText(verdictOf(result))}</pre>
${table(['time, s', 'faults', 'workloads', 'output'], rows)}`,
  );
}
