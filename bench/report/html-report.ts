import { escapeText, htmlPage, table } from '../../base/text/html-page.ts';
import { numberText, sideName, workloadName, type BenchResult, type Measurement } from './bench-result.ts';
import type { Figure } from './rounds.ts';
import {
  apiName,
  atFixedRate,
  failoverText,
  failoverTitle,
  figureText,
  notesOf,
  tablesOf,
  warningsOf,
} from './tables.ts';

const style = `
svg{font:12px system-ui,sans-serif;fill:var(--ink);display:block}svg .dim{fill:var(--dim)}h3{margin-bottom:.3rem}
.kuorum{fill:#3b82f6}.etcd{fill:#d97706}.kill{stroke:var(--bad)}.spread{stroke:var(--ink)}th+th,td+td{text-align:right}`;

const width = 900;
const left = 290;
const barWidthMax = 360;
const rowHeight = 18;

const svg = (label: string, height: number, parts: readonly string[]): string =>
  `<div class="picture"><svg role="img" aria-label="${escapeText(label)}" width="${width}" height="${height}">${parts.join('')}</svg></div>`;

const colorOf = ({ target }: { readonly target: string }): string => (target === 'etcd' ? 'etcd' : 'kuorum');

const charts: readonly (readonly [title: string, figure: Figure])[] = [
  ['Calls per second: higher is better', 'perSecond'],
  ['p99 in milliseconds: lower is better', 'p99Ms'],
  ['CPU time per call in microseconds: lower is better', 'cpuUs'],
];

/** Draws a bar and a min-max line per measurement. When targets are compared, each workload has its own scale. */
function barChart(all: readonly Measurement[], [title, figure]: (typeof charts)[number]): string {
  const hasSides = Map.groupBy(all, sideName).size > 1;
  const shown = (hasSides && figure === 'p99Ms' ? atFixedRate(all) : all).filter((one) => one[figure] !== undefined);
  if (shown.length === 0) return '';
  const rangeOf = (one: Measurement) => one.spread?.[figure] ?? { min: one[figure]!, max: one[figure]! };
  const parts: string[] = [];
  let y = 8;
  for (const [name, group] of Map.groupBy(shown, workloadName)) {
    const most = Math.max(...(hasSides ? group : shown).map((one) => rangeOf(one).max));
    const lengthOf = (value: number): number => Math.max(1, Math.round((value / most || 0) * barWidthMax));
    parts.push(`<text x="${left - 8}" y="${y + 12}" text-anchor="end">${escapeText(name)}</text>`);
    for (const one of group) {
      const length = lengthOf(one[figure]!);
      const from = left + lengthOf(rangeOf(one).min);
      const to = left + lengthOf(rangeOf(one).max);
      const rate = figure === 'p99Ms' && one.latencyAtPerSecond ? ` at ${numberText(one.latencyAtPerSecond)}/s` : '';
      const side = ` <tspan class="dim">${hasSides ? escapeText(sideName(one)) : ''}${rate}</tspan>`;
      parts.push(
        `<rect class="${colorOf(one)}" x="${left}" y="${y + 2}" width="${length}" height="${rowHeight - 4}"/>`,
      );
      parts.push(`<line class="spread" x1="${from}" x2="${to}" y1="${y + 9}" y2="${y + 9}"/>`);
      parts.push(`<text x="${to + 6}" y="${y + 13}">${figureText(one, figure)}${side}</text>`);
      y += rowHeight;
    }
    y += 8;
  }
  return `<h3>${title}</h3>${svg(title, y, parts)}`;
}

function failoverChart(failover: BenchResult['failovers'][number]): string {
  const { rates, bucketMs, killedAtMs } = failover;
  const from = 70;
  const top = 24;
  const base = 144;
  const x = (ms: number): number => Math.round(from + (ms / bucketMs / rates.length) * (width - from - 30));
  const most = Math.max(1, ...rates);
  const bars = rates.map((rate, i) => {
    const height = Math.round((rate / most) * (base - top));
    return `<rect class="${colorOf(failover)}" x="${x(i * bucketMs)}" y="${base - height}" width="${x(bucketMs) - from - 1}" height="${height}"/>`;
  });
  const seconds = Array.from({ length: (rates.length * bucketMs) / 1000 + 1 }, (_, s) => s);
  return svg('acknowledged puts per second', base + 24, [
    ...bars,
    ...seconds.map((s) => `<text class="dim" x="${x(s * 1000)}" y="${base + 16}" text-anchor="middle">${s} s</text>`),
    `<text x="${from - 8}" y="${top + 10}" text-anchor="end">${numberText(most)}/s</text>`,
    `<line class="kill" x1="${x(killedAtMs)}" x2="${x(killedAtMs)}" y1="6" y2="${base}"/>`,
    `<text x="${x(killedAtMs) + 6}" y="16">kill -9</text>`,
  ]);
}

/** Returns a self-contained HTML page with charts, and tables of all results. */
export function htmlReport(result: BenchResult): string {
  const body = [
    '<h1>kuorum bench</h1>',
    `<p class="dim">${escapeText(`${result.startedAt}, ${result.machine}, kuorum ${result.version}: ${result.command}`)}</p>`,
    ...warningsOf(result).map((warning) => `<p class="bad">${escapeText(warning)}</p>`),
    ...[...Map.groupBy(result.measurements, apiName)].flatMap(([api, all]) => [
      `<h2>${api}</h2>`,
      ...charts.map((chart) => barChart(all, chart)),
    ]),
    ...result.failovers.map(
      (one) =>
        `<h2>${escapeText(failoverTitle(one))}</h2><p class="${one.lost === 0 && one.outageMs !== undefined ? 'good' : 'bad'}">${failoverText(one)}</p>${failoverChart(one)}`,
    ),
    '<h2>All figures</h2>',
    ...tablesOf(result).map(({ title, head, rows }) => `<h3>${escapeText(title)}</h3>${table(head, rows)}`),
    ...notesOf(result).map((note) => `<p class="dim">${escapeText(note)}</p>`),
  ];
  return htmlPage('kuorum bench', body.join('\n'), style);
}
