import { counted } from '../../base/text/counted.ts';
import { escapeText, htmlPage, table } from '../../base/text/html-page.ts';
import type { Availability } from './availability.ts';
import { hasFigures, type ChaosResult, type RunResult } from './run-result.ts';
import { textReport } from './text-report.ts';
import { timelineSvg } from './timeline-svg.ts';
import { verdictText } from './verdict.ts';

const figure = (value: string, what: string, mark = ''): string =>
  `<div><b class="${mark}">${escapeText(value)}</b><span class="dim">${escapeText(what)}</span></div>`;

/** Returns the timeline chart, the key numbers and the violations, all based on what the built-in clients saw. */
function clientSections(result: RunResult): string {
  const { violations, faults, etcd, kubernetes } = result;
  const availability = (api: string, { isMeasured, available, longestMs, outages }: Availability): string =>
    figure(
      isMeasured ? `${(available * 100).toFixed(2)} %` : 'not measured',
      `write availability of the ${api} API${outages.length > 0 ? ` (longest outage ${longestMs} ms)` : ''}`,
    );
  const verdict = violations.length === 0 ? 'No violations' : counted(violations.length, 'violation');
  return `<div class="numbers">
${figure(verdict, 'found by the checkers', violations.length === 0 ? 'good' : 'bad')}
${figure(String(faults.length), 'faults')}
${figure(String(result.leaderChanges), 'leader changes')}
${availability('etcd', etcd)}
${availability('Kubernetes', kubernetes)}
</div>
<div class="picture">${timelineSvg(result)}</div>
${violations.length === 0 ? '' : `<h2>Violations</h2>${violations.map(({ checker, text }) => `<h3>${escapeText(checker)}</h3><pre>${escapeText(text)}</pre>`).join('')}`}
<h2>Outages by fault</h2>
${table(
  ['fault', 'times', 'at the leader', 'median outage, ms', 'longest, ms'],
  result.faultSummary.map((one) => [one.fault, one.count, one.leaderHits, one.medianMs, one.longestMs]),
)}
<h2>Summary</h2><pre>${escapeText(textReport(result))}</pre>
<h2>Errors of failed calls</h2>
${table(['text', 'times'], result.errors)}`;
}

/**
 * Returns a self-contained page with the verdict, a table of the faults, and a timeline. The timeline has columns for
 * faults, workloads and the output of the user's command.
 */
export function htmlReport(result: ChaosResult): string {
  const { faults, timeline } = result;
  const rows = timeline.map(({ atMs, source, text }) => [
    Math.round(atMs / 100) / 10,
    ...['fault', 'workload', 'command'].map((column) => (column === source ? text : '')),
  ]);
  const body = `<h1>kuorum chaos: ${escapeText(result.scenario)}</h1>
<p class="dim">${escapeText(`${result.startedAt}, ${result.machine}, kuorum ${result.version}: ${result.command}`)}</p>
<pre class="${result.verdict === 'passed' ? 'good' : 'bad'}">${escapeText(verdictText(result))}</pre>
${hasFigures(result) ? clientSections(result) : ''}
<h2>Faults</h2>
${table(
  ['no.', 'fault', 'at', 'detail', 'from, s', 'to, s', 'problem'],
  faults.map((f) => [
    f.number,
    f.fault,
    `${f.victims.join(', ')}${f.leaderHit ? ' (leader)' : ''}`,
    f.detail,
    Math.round(f.fromMs / 100) / 10,
    Math.round(f.toMs / 100) / 10,
    f.problem ?? '',
  ]),
)}
<h2>Timeline</h2>
${table(['time, s', 'faults', 'workloads', 'output'], rows)}`;
  return htmlPage(`kuorum chaos: ${result.scenario}, seed ${result.seed}`, body);
}
