import type { BenchResult } from './bench-result.ts';
import { failoverText, failoverTitle, notesOf, tablesOf, warningsOf, type Table } from './tables.ts';
import { alignColumns } from '../../base/text/align-columns.ts';

const tableText = ({ title, head, rows }: Table): string => [title, ...alignColumns([head, ...rows], 2, 1)].join('\n');

const levels = '▁▂▃▄▅▆▇█';

function failoverPicture({ rates, perSecond, killedAtMs, bucketMs }: BenchResult['failovers'][number]): string {
  const level = (rate: number): string =>
    rate === 0 ? '_' : levels[Math.round(Math.min(1, rate / perSecond) * (levels.length - 1))]!;
  const mark = `${' '.repeat(Math.round(killedAtMs / bucketMs))}^ kill -9`;
  return `${rates.map(level).join('')}  acknowledged puts in each ${bucketMs} ms (_ none, █ all)\n${mark}`;
}

export const textReport = (result: BenchResult): string =>
  [
    warningsOf(result)
      .map((warning) => `! ${warning}`)
      .join('\n'),
    ...tablesOf(result).map(tableText),
    ...result.failovers.map((one) => [failoverTitle(one), failoverPicture(one), failoverText(one)].join('\n')),
    notesOf(result).join('\n'),
  ]
    .filter(Boolean)
    .join('\n\n');
