import type { RunResult } from './run-result.ts';
import { counted } from '../../base/text/counted.ts';

const seconds = (ms: number): string => (ms < 10_000 ? `${(ms / 1000).toFixed(2)} s` : `${(ms / 1000).toFixed(0)} s`);
const percent = (share: number): string => `${(share * 100).toFixed(share > 0.995 ? 2 : 1)} %`;

const apiNames = { etcd: 'etcd API', kubernetes: 'Kubernetes API' } as const;
const withoutViolations: Partial<Record<RunResult['verdict'], string>> = {
  incomplete: 'Some scheduled faults were not injected, so this run proves little.',
  failed: 'The etcd and Kubernetes clients got no wrong answer, but a check below has failed.',
};

function apiLine(result: RunResult, api: 'etcd' | 'kubernetes'): string {
  const { calls, answered, writes, available, longestMs, outages, isMeasured } = result[api];
  const longest = outages.length > 0 ? `, the longest ${seconds(longestMs)}` : '';
  const availability = isMeasured
    ? `writes got through ${percent(available)} of the time, ${counted(outages.length, 'outage')}${longest}`
    : 'too few writes to measure outages (use a shorter --period)';
  return (
    `  ${apiNames[api].padEnd(16)}${String(calls).padStart(8)} calls, ${percent(answered / Math.max(1, calls))} answered; ` +
    `${writes} writes acknowledged; ${availability}`
  );
}

/** Returns the report for a terminal: the faults, their effect, and the violations. */
export function textReport(result: RunResult): string {
  const { checked, violations, faultSummary } = result;
  const none = withoutViolations[result.verdict] ?? 'No violations.';
  const outage = (ms: number): string => (result.etcd.isMeasured ? seconds(ms) : '-');
  const lines = [
    '',
    `${result.scenario}, seed ${result.seed}: ${counted(result.replicas, 'replica')}, ${seconds(result.durationMs)}, ` +
      `${counted(result.faults.length, 'fault')}, ${counted(result.leaderChanges, 'leader change')}`,
    '',
    apiLine(result, 'etcd'),
    apiLine(result, 'kubernetes'),
    '',
    `  ${'fault'.padEnd(18)}${'times'.padStart(6)}${'at leader'.padStart(11)}${'median outage'.padStart(15)}${'longest'.padStart(10)}`,
    ...faultSummary.map(
      ({ fault, count, leaderHits, medianMs, longestMs }) =>
        `  ${fault.padEnd(18)}${String(count).padStart(6)}${String(leaderHits).padStart(11)}` +
        `${outage(medianMs).padStart(15)}${outage(longestMs).padStart(10)}`,
    ),
    '',
    `  checked in ${seconds(checked.checkMs)}: ${checked.operations} etcd operations (${checked.unknown} of unknown outcome), ` +
      `${checked.revisions} revisions, ${checked.watches} watches with ${checked.watchEvents} events;`,
    `  ${checked.kubeWrites} writes, ${checked.kubeReads} reads, ${checked.kubeIncrements} increments and ` +
      `${checked.kubeEvents} watch events of the Kubernetes API (${checked.kubeGaps} watches had to list again)`,
    ...(checked.authAnswers === undefined
      ? []
      : [`  ${checked.authAnswers} answers to a user whose permissions keep changing`]),
    '',
    violations.length === 0 ? `  ${none}` : `  ${counted(violations.length, 'violation').toUpperCase()}:`,
    ...violations.map(({ checker, text }) => `  - ${checker}: ${text.replaceAll('\n', '\n    ')}`),
  ];
  return lines.join('\n');
}
