import { createHash } from 'node:crypto';
import { deepEqual } from '../../../api/meta/deep-equal.ts';

export type TableName = 'raw' | 'mangle' | 'nat' | 'filter';

/** table → chain → its rules. Each chain is listed after the chains that it jumps to. */
export type IptablesRules = Readonly<Record<TableName, ReadonlyMap<string, readonly string[]>>>;

/** The names that distinguish our rules from those of other programs. */
export interface IptablesFrame {
  /** the name prefix of all our chains */
  readonly prefix: string;
  /** the jumps from built-in chains, such as PREROUTING, to our chains */
  readonly hooks: readonly (readonly [table: TableName, kernelChain: string, own: string])[];
  /** our chains whose jumps go to the end of the built-in chain. All other jumps go to its start */
  readonly appended?: readonly string[];
}

/** Returns a chain name. It contains a hash in place of `id`, because iptables limits names to 28 characters. */
export const shortChain = (prefix: string, id: string): string =>
  `${prefix}-${createHash('sha256').update(id).digest('hex').slice(0, 16).toUpperCase()}`;

export const noRules: IptablesRules = { raw: new Map(), mangle: new Map(), nat: new Map(), filter: new Map() };

/** The rules in the kernel. A chain that an earlier process wrote maps to undefined: its rules are unknown. */
export type WrittenRules = Readonly<Record<TableName, ReadonlyMap<string, readonly string[] | undefined>>>;

export const tableNames = ['raw', 'mangle', 'nat', 'filter'] as const;

/** Finds our chains and the installed hooks in the output of `iptables-save`. */
export function readSaved(
  text: string,
  { prefix }: IptablesFrame,
): { readonly rules: WrittenRules; readonly hooked: ReadonlySet<string> } {
  const rules = { raw: new Map(), mangle: new Map(), nat: new Map(), filter: new Map() };
  const hooked = new Set<string>();
  let table: TableName | undefined;
  for (const line of text.split('\n')) {
    if (line.startsWith('*')) table = tableNames.find((name) => line === `*${name}`);
    const [, chain] = /^:(\S+)/.exec(line) ?? [];
    if (table !== undefined && chain?.startsWith(prefix)) rules[table].set(chain, undefined);
    const [, from, to] = /^-A (\S+) -j (\S+)$/.exec(line) ?? [];
    if (table !== undefined && from !== undefined) hooked.add(`${table} ${from} ${to}`);
  }
  return { rules, hooked };
}

/** Returns, by table, the lines that insert (`-I`) or delete (`-D`) the jumps from built-in chains to our chains. */
export const hookLines = (
  verb: '-I' | '-D',
  { hooks, appended = [] }: IptablesFrame,
  hooked: ReadonlySet<string>,
): Readonly<Record<string, string[]>> =>
  Object.fromEntries(
    tableNames.map((table) => [
      table,
      hooks
        .filter((hook) => hook[0] === table && hooked.has(hook.join(' ')) === (verb === '-D'))
        .map(([, from, to]) => `${verb === '-I' && appended.includes(to) ? '-A' : verb} ${from} -j ${to}`),
    ]),
  );

/**
 * Returns the input of `iptables-restore --noflush` that changes the rules from `before` to `after`. Each `COMMIT` ends
 * a transaction. Without root, transactions are limited to about 200 KB, so large changes are split. A chain is never
 * split across transactions, so packets never reach a half-written chain.
 */
export function restoreScript(
  before: WrittenRules,
  after: IptablesRules,
  more: Readonly<Record<string, readonly string[]>>,
  bytesMax: number,
): string {
  const out: string[] = [];
  for (const table of tableNames) {
    let bytes = 0;
    const add = (lines: readonly string[]): void => {
      const size = lines.reduce((sum, line) => sum + line.length + 1, 0);
      if (bytes > 0 && bytes + size > bytesMax) {
        out.push('COMMIT', `*${table}`);
        bytes = 0;
      }
      if (bytes === 0 && out.at(-1) !== `*${table}`) out.push(`*${table}`);
      for (const line of lines) out.push(line);
      bytes += size;
    };
    for (const [chain, rules] of after[table]) {
      if (deepEqual(before[table].get(chain), rules)) continue;
      add([`:${chain} - [0:0]`, ...rules.map((rule) => `-A ${chain} ${rule}`)]);
    }
    const hooking = more[table] ?? [];
    if (hooking.length > 0) add(hooking);
    const gone = [...before[table].keys()].filter((chain) => !after[table].has(chain));
    // chains can refer to each other, so flush all obsolete chains before deleting any of them
    if (gone.length > 0) add([...gone.map((chain) => `:${chain} - [0:0]`), ...gone.map((chain) => `-X ${chain}`)]);
    if (bytes > 0) out.push('COMMIT');
  }
  return out.length === 0 ? '' : `${out.join('\n')}\n`;
}
