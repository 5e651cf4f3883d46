import type { BenchResult } from './bench-result.ts';
import { failoverText, failoverTitle, notesOf, tablesOf, warningsOf } from './tables.ts';
import type { Table } from './tables.ts';

function tableText({ title, head, rows }: Table): string {
  const widths = head.map((_, i) => Math.max(...[head, ...rows].map((cells) => cells[i]!.length)));
  const line = (cells: readonly string[]): string =>
    cells.map((cell, i) => (i === 0 ? cell.padEnd(widths[i]!) : cell.padStart(widths[i]!))).join('  ');
  return [title, ...[head, ...rows].map(line)].join('\n');
}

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
