/** Inserts benchmark results from the raw result files into the docs, at each `<!-- figures: NAME -->` marker. */
import { numberText } from '../../report/bench-result.ts';
import { median } from '../../report/median.ts';
import type { Row } from '../report/comparison.ts';
import { type Name, type RawFile, names, rawPath, readRaw } from './measurements.ts';
import { type Table, tables } from './tables.ts';

export const pages = ['README.md', 'docs/reference/benchmarks.md'];

function rawOf(name: Name): RawFile {
  const raw = readRaw(name);
  if (raw === undefined) throw new Error(`${rawPath(name)} is missing. Create it with: npm run figures`);
  return raw;
}

function rowOf(name: Name, workload: string, figure: string): Row {
  const row = rawOf(name).rows.find((each) => each.workload === workload && each.figure === figure);
  if (row === undefined) throw new Error(`${rawPath(name)} has no "${figure}" of "${workload}"`);
  return row;
}

function theOnly(what: string, values: readonly string[]): string {
  const [only, ...others] = new Set(values);
  if (others.length > 0) throw new Error(`the raw files differ in their ${what}: ${[only, ...others].join(', ')}`);
  return only ?? '';
}

function setUp(): string {
  const raws = names.map(rawOf);
  const of = (field: 'commit' | 'machine' | 'node'): string[] => raws.map((raw) => raw[field]);
  const version = (name: string): string => {
    const lines = raws.flatMap(({ peers }) => peers).filter((line) => line.startsWith(name));
    const versions = lines.map((line) => /\d+\.\d+\.\d+/.exec(line)?.[0] ?? line);
    return `${name} ${theOnly(`version of ${name}`, versions)}`;
  };
  return [
    `- Commit: ${theOnly('commit', of('commit'))}`,
    `- Machine: ${theOnly('machine', of('machine'))}, Linux`,
    `- Node.js: ${theOnly('version of Node.js', of('node'))}`,
    `- Compared with: ${version('etcd')} and ${version('Kubernetes')}`,
  ].join('\n');
}

const medianText = (rounds: readonly number[]): string => numberText(median(rounds));
const spreadText = (rounds: readonly number[]): string =>
  `${medianText(rounds)} (${numberText(Math.min(...rounds))}–${numberText(Math.max(...rounds))})`;

function tableText({ upstream, isBrief, rows }: Table): string {
  const found = rows.map(([label, ...place]) => ({ label, ...rowOf(...place) }));
  const hasFloor = !isBrief && found.some(({ floor }) => floor !== undefined);
  const cell = (rounds?: readonly number[]): string => (rounds ? (isBrief ? medianText : spreadText)(rounds) : '');
  const head = ['Kuorum', ...(upstream ? [upstream, 'ratio'] : []), ...(hasFloor ? ['floor'] : [])];
  const body = found.map(({ label, kuorum, real, floor }) => {
    const ratio = real ? numberText(Number((median(kuorum) / median(real)).toPrecision(2))) : '';
    return [label, ...[cell(kuorum), cell(real), ratio, cell(floor)].slice(0, head.length)];
  });
  const lines = [['', ...head], ['---', ...head.map(() => '---:')], ...body].map((cells) => `| ${cells.join(' | ')} |`);
  const commands = new Set(rows.map(([, name]) => `- \`${rawOf(name).command}\``));
  return (isBrief ? lines : [...lines, '', ...commands]).join('\n');
}

export const withFigures = (page: string): string =>
  page.replaceAll(/(<!-- figures: (.+?) -->)[^]*?(<!-- end -->)/g, (_, begin: string, name: string, end: string) =>
    [begin, name === 'set-up' ? setUp() : tableText(tables[name]!), end].join('\n\n'),
  );
