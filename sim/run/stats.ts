import type { Outcome, Request } from '../../check/history.ts';

/** Counters by name. `addAll` sums the counters of several runs. */
export type Counts = Record<string, number>;

export function addAll(to: Counts, from: Counts): void {
  for (const [name, count] of Object.entries(from)) to[name] = (to[name] ?? 0) + count;
}

const addTo = <K>(counts: Map<K, number>, name: K, by: number): void =>
  void counts.set(name, (counts.get(name) ?? 0) + by);

/** Counts the events of one run. The summary groups names that start with `fault`, `operation` or `outcome`. */
export class RunStats {
  readonly #counts = new Map<string, number>();
  readonly #operations = new Map<Request['kind'], number>();
  readonly #outcomes = new Map<Outcome['status'], number>();

  add(name: string, by = 1): void {
    addTo(this.#counts, name, by);
  }

  operation(kind: Request['kind'], status: Outcome['status']): void {
    addTo(this.#counts, 'operations', 1);
    addTo(this.#operations, kind, 1);
    addTo(this.#outcomes, status, 1);
  }

  get counts(): Counts {
    const counts: Counts = Object.fromEntries(this.#counts);
    for (const [kind, count] of this.#operations) counts[`operation ${kind}`] = count;
    for (const [status, count] of this.#outcomes) counts[`outcome ${status}`] = count;
    return counts;
  }

  fault(name: string): void {
    this.add('faults');
    this.add(`fault ${name}`);
  }
}

const section = (counts: Counts, prefix: string): [string, number][] =>
  Object.entries(counts)
    .filter(([name]) => name.startsWith(`${prefix} `))
    .map(([name, count]) => [name.slice(prefix.length + 1), count]);

const plain = (counts: Counts): [string, number][] =>
  Object.entries(counts).filter(([name]) => !/^(fault|operation|outcome) /.test(name));

/** Returns the lines of a table that shows two counters per line. */
function table(title: string, rows: readonly [string, number][]): string[] {
  if (rows.length === 0) return [];
  const cells = rows.map(([name, count]) => `${name.padEnd(34)}${count.toLocaleString('en-US').padStart(14)}`);
  const lines: string[] = [];
  for (let i = 0; i < cells.length; i += 2) lines.push(`  ${cells[i]}    ${cells[i + 1] ?? ''}`.trimEnd());
  return [title, ...lines, ''];
}

/** Formats what a run covered: the counts of all faults (even if 0), operations, outcomes and other events. */
export function coverageTable(counts: Counts, faultNames: readonly string[]): string {
  const faults = faultNames.map((name): [string, number] => [name, counts[`fault ${name}`] ?? 0]);
  return [
    ...table('faults', faults),
    ...table('operations', section(counts, 'operation')),
    ...table('outcomes', section(counts, 'outcome')),
    ...table('totals', plain(counts)),
  ].join('\n');
}
