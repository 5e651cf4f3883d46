/** The content of a report, which the terminal and the page show alike. */
import { grouped } from '../../base/grouped.ts';
import type { BenchResult, Measurement } from './bench-result.ts';
import { numberText, sideName, workloadName } from './bench-result.ts';

export interface Table {
  readonly title: string;
  /** the first column has names, the others figures */
  readonly head: readonly string[];
  readonly rows: readonly (readonly string[])[];
}

export const apiName = ({ api }: Pick<Measurement, 'api'>): string =>
  api === 'etcd' ? 'The store' : 'The Kubernetes API';

const titleOf = (one: Measurement): string =>
  `${apiName(one)}: ${sideName(one)}${one.hasTls === true ? ', mutual TLS' : ''}`;
const rowName = (one: Measurement): string => `${one.isCold ? 'cold' : 'warm'}  ${workloadName(one)}`;
const rateText = (one: Measurement | undefined): string =>
  one?.error === undefined ? `${one?.isGeneratorLimit === true ? '≥ ' : ''}${numberText(one?.perSecond)}` : 'failed';

function figuresTable(title: string, measurements: readonly Measurement[]): Table {
  const rows = measurements.map((one) => [
    rowName(one),
    rateText(one),
    numberText(one.cpuUs),
    numberText(one.p50Ms),
    numberText(one.p99Ms),
    one.latencyAtPerSecond === undefined && one.p50Ms !== undefined ? 'max' : numberText(one.latencyAtPerSecond),
  ]);
  return { title, head: ['', 'calls/s', 'CPU µs', 'p50 ms', 'p99 ms', 'at calls/s'], rows };
}

/** Sets the rates of all sides beside each other, with a ratio after each etcd. */
function comparisonTable(title: string, measurements: readonly Measurement[]): Table[] {
  const sides = [...grouped(measurements, sideName)].map(([name, [side]]) => ({ name, ...side! }));
  if (sides.length < 2) return [];
  const rows = [...grouped(measurements, rowName)].map(([name, all]) => {
    const at = (target: string, replicas?: number): Measurement | undefined =>
      all.find((one) => one.target === target && one.replicas === replicas);
    const cells = sides.flatMap(({ target, replicas }) => {
      const ratio = (at('kuorum', replicas)?.perSecond ?? NaN) / (at(target, replicas)?.perSecond ?? NaN);
      return [
        rateText(at(target, replicas)),
        ...(target === 'etcd' ? [Number.isFinite(ratio) ? ratio.toFixed(2) : '-'] : []),
      ];
    });
    return [name, ...cells];
  });
  const head = sides.flatMap(({ name, target }) => [
    name.replace(/ replicas?$/, ''),
    ...(target === 'etcd' ? ['ratio'] : []),
  ]);
  return [{ title: `${title}: calls/s by program and replicas`, head: ['', ...head], rows }];
}

export const tablesOf = ({ measurements }: BenchResult): Table[] =>
  [...grouped(measurements, apiName)].flatMap(([api, all]) => [
    ...[...grouped(all, titleOf)].map(([title, some]) => figuresTable(title, some)),
    ...comparisonTable(api, all),
  ]);

export function failoverText(failover: BenchResult['failovers'][number]): string {
  const { outageMs, acknowledged, failed, lost } = failover;
  const outage = outageMs === undefined ? 'Writes did not resume' : `Writes resumed after ${numberText(outageMs)} ms`;
  const verdict = lost === 0 ? 'none is lost' : `${numberText(lost)} ARE LOST`;
  return `${outage}. Of ${numberText(acknowledged)} acknowledged puts ${verdict}; ${numberText(failed)} other puts failed.`;
}

export const failoverTitle = (failover: BenchResult['failovers'][number]): string =>
  `The leader is killed during ${numberText(failover.perSecond)} puts/s: ${sideName(failover)}`;

/** Returns the sentences below the tables. */
export function notesOf({ measurements, notes }: BenchResult): string[] {
  const isLimited = measurements.some(({ isGeneratorLimit }) => isGeneratorLimit === true);
  const few = new Set(measurements.filter(({ latencyCalls = 100 }) => latencyCalls < 100).map(workloadName));
  return [
    'CPU: of all servers for one call. p50, p99: from the intended start of each call, at the rate in the last column (max: the highest).',
    ...(measurements.some(({ isCold }) => isCold)
      ? ["cold: the first calls after a start, when Node.js has not yet compiled Kuorum's hot code."]
      : []),
    ...(isLimited
      ? ['≥: the generator was the limit, because it was busy all the time. The servers may be faster.']
      : []),
    ...(few.size > 0
      ? [`p99 is the slowest of fewer than 100 calls for: ${[...few].join('; ')}. A longer --duration gives more.`]
      : []),
    ...notes,
    ...measurements.flatMap((one) =>
      one.error === undefined ? [] : `Failed: ${workloadName(one)} (${sideName(one)}): ${one.error}`,
    ),
  ];
}
