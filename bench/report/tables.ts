/** The content of a report, for both the terminal and the HTML page. */
import { numberText, sideName, workloadName, type BenchResult, type Measurement, type Side } from './bench-result.ts';
import { isTie, type Figure } from './rounds.ts';

export interface Table {
  readonly title: string;
  /** the column headings. The first column holds names, and the others hold numbers */
  readonly head: readonly string[];
  readonly rows: readonly (readonly string[])[];
}

export const apiName = ({ api }: Pick<Measurement, 'api'>): string =>
  api === 'etcd' ? 'The store' : 'The Kubernetes API';

const titleOf = (one: Measurement): string =>
  `${apiName(one)}: ${sideName(one)}${one.hasTls === true ? ', mutual TLS' : ''}`;
const rowName = (one: Measurement): string => `${one.isCold ? 'cold' : 'warm'}  ${workloadName(one)}`;

/** Formats the median of the rounds, ± half the range from the lowest to the highest round: `15,000 ±4%`. */
export function figureText(one: Measurement | undefined, figure: Figure): string {
  if (one?.error !== undefined && figure === 'perSecond') return 'failed';
  const value = one?.[figure];
  const range = one?.spread?.[figure];
  const mark = figure === 'perSecond' && one?.isGeneratorLimit === true ? '≥ ' : '';
  const spread = value && range ? ` ±${Math.round((50 * (range.max - range.min)) / value)}%` : '';
  return mark + numberText(value) + spread;
}

function figuresTable(title: string, measurements: readonly Measurement[]): Table {
  const rows = measurements.map((one) => [
    rowName(one),
    ...(['perSecond', 'cpuUs', 'p50Ms', 'p99Ms'] as const).map((figure) => figureText(one, figure)),
    one.latencyAtPerSecond === undefined && one.p50Ms !== undefined ? 'max' : numberText(one.latencyAtPerSecond),
  ]);
  return { title, head: ['', 'calls/s', 'CPU µs', 'p50 ms', 'p99 ms', 'at calls/s'], rows };
}

const columnName = (side: Side): string => sideName(side).replace(/ replicas?$/, '');

/** Names the winner of a row, or all sides that tie for it. A side is a program with a number of replicas. */
function verdictOf(row: readonly Measurement[], figure: Figure): string {
  if (row.length < 2 || row.some((one) => one[figure] === undefined)) return '-';
  const [best] = row.toSorted((a, b) => (a[figure]! - b[figure]!) * (figure === 'perSecond' ? -1 : 1));
  const tied = row.filter((one) => isTie(best!, one, figure));
  if (tied.length === 1) return columnName(best!);
  return tied.length === row.length ? 'tie' : `tie: ${tied.map(columnName).join(' and ')}`;
}

function ratioText(ours: Measurement | undefined, theirs: Measurement | undefined, figure: Figure): string {
  if (ours?.[figure] === undefined || theirs?.[figure] === undefined) return '-';
  return isTie(ours, theirs, figure) ? 'tie' : (ours[figure] / theirs[figure]).toFixed(2);
}

/** Compares one metric, with one column per side. Each etcd column is followed by the ratio Kuorum / etcd. */
function comparisonTable(title: string, measurements: readonly Measurement[], figure: Figure): Table[] {
  const sides = [...Map.groupBy(measurements, sideName).values()].map(([side]) => side!);
  if (sides.length < 2) return [];
  const rows = [...Map.groupBy(measurements, rowName)].map(([name, all]) => {
    const at = (target: string, replicas?: number): Measurement | undefined =>
      all.find((one) => one.target === target && one.replicas === replicas);
    const cells = sides.flatMap(({ target, replicas }) => [
      figureText(at(target, replicas), figure),
      ...(target === 'etcd' ? [ratioText(at('kuorum', replicas), at(target, replicas), figure)] : []),
    ]);
    return [name, ...cells, verdictOf(all, figure)];
  });
  const head = sides.flatMap((side) => [columnName(side), ...(side.target === 'etcd' ? ['ratio'] : [])]);
  return [{ title: `${title} by program and replicas`, head: ['', ...head, 'best'], rows }];
}

/**
 * Returns the measurements that were taken at a fixed rate. Latencies at full speed cannot be compared, because each
 * side runs at a different rate.
 */
export const atFixedRate = (all: readonly Measurement[]): Measurement[] =>
  all.filter(({ latencyAtPerSecond }) => latencyAtPerSecond !== undefined);

export const tablesOf = ({ measurements }: BenchResult): Table[] =>
  [...Map.groupBy(measurements, apiName)].flatMap(([api, all]) => [
    ...[...Map.groupBy(all, titleOf)].map(([title, some]) => figuresTable(title, some)),
    ...comparisonTable(`${api}: calls/s`, all, 'perSecond'),
    ...comparisonTable(`${api}: p99 ms at equal rates`, atFixedRate(all), 'p99Ms'),
  ]);

export function failoverText(failover: BenchResult['failovers'][number]): string {
  const { outageMs, acknowledged, failed, lost } = failover;
  const outage = outageMs === undefined ? 'Writes did not resume' : `Writes resumed after ${numberText(outageMs)} ms`;
  const verdict = lost === 0 ? 'none is lost' : `${numberText(lost)} ARE LOST`;
  return `${outage}. Of ${numberText(acknowledged)} acknowledged puts ${verdict}; ${numberText(failed)} other puts failed.`;
}

export const failoverTitle = (failover: BenchResult['failovers'][number]): string =>
  `The leader is killed during ${numberText(failover.perSecond)} puts/s: ${sideName(failover)}`;

/** Returns the warnings to print above the tables. */
export function warningsOf({ measurements, failovers, warnings }: BenchResult): string[] {
  const isLimited = measurements.some(({ isGeneratorLimit }) => isGeneratorLimit === true);
  const few = new Set(measurements.filter(({ latencyCalls = 100 }) => latencyCalls < 100).map(workloadName));
  return [
    ...failovers.flatMap((one) =>
      one.lost > 0 || one.outageMs === undefined
        ? `Failed: failover after killing the leader (${sideName(one)}): ${failoverText(one)}`
        : [],
    ),
    ...measurements.flatMap((one) =>
      one.error === undefined ? [] : `Failed: ${workloadName(one)} (${sideName(one)}): ${one.error}`,
    ),
    ...warnings,
    ...(isLimited
      ? ['≥ marks a rate limited by the load generator, which was busy all the time. The servers may be faster.']
      : []),
    ...(few.size > 0 ? [`Workloads with under 100 calls, whose p99 is the maximum: ${[...few].join('; ')}.`] : []),
  ];
}

/** Returns the notes to print below the tables. */
export const notesOf = ({ measurements, notes, warnings }: BenchResult): string[] => [
  'Figures are medians of the rounds; ± is half the range from the lowest to the highest. Two figures tie if they differ by no more than the sum of their ranges.',
  'CPU is the CPU time per call, summed over all servers. p50 and p99 are measured from the scheduled start of each call, at the rate in the last column (max: full speed).',
  ...(measurements.some(({ isCold }) => isCold)
    ? ["cold: the first calls after a start, when Node.js has not yet compiled Kuorum's hot code."]
    : []),
  ...notes.filter((note) => !warnings.includes(note)),
];
