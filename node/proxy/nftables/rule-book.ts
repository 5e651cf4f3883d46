import { deepEqual } from '../../../api/meta/deep-equal.ts';
import type { RulePart } from './rule-part.ts';

/** nft commands that must be applied in one transaction. */
export type Step = readonly string[];

const emptyPart: RulePart = { chains: {}, sets: {}, elements: [] };

/** Returns `parts`, plus an undefined entry for each part that only `before` has, which marks it for removal. */
export const withRemovals = (
  before: ReadonlyMap<string, RulePart>,
  parts: ReadonlyMap<string, RulePart>,
): Map<string, RulePart | undefined> =>
  new Map([
    ...parts,
    ...[...before.keys()].filter((owner) => !parts.has(owner)).map((owner) => [owner, undefined] as const),
  ]);

/**
 * Tracks the rules of all Services, and computes the steps from one state to the next. Between two steps,
 * packets never reach an incomplete rule: a new chain is written before any rule points to it, and an old one is
 * removed after the last rule that points to it.
 */
export class RuleBook {
  /** the table's family and name, such as `ip kuorum-proxy-a` */
  readonly #table: string;
  readonly #parts = new Map<string, RulePart>();
  /** map or set → element → owner → verdict. If several Services claim an address, the first in name order wins. */
  readonly #claims = new Map<string, Map<string, Map<string, string>>>();

  constructor(table: string) {
    this.#table = table;
  }

  /**
   * Returns the steps that apply `changed`. An undefined part is removed.
   * Chains may refer to each other, so all obsolete chains are emptied before the first is deleted.
   */
  change(changed: ReadonlyMap<string, RulePart | undefined>): Step[] {
    const chains: Step[] = [];
    const elements = new Map<string, string | undefined>();
    const emptied: Step[] = [];
    const removed: Step[] = [];
    const before = new Map([...changed.keys()].map((owner) => [owner, this.#parts.get(owner) ?? emptyPart] as const));
    for (const [owner, part = emptyPart] of changed) {
      const old = before.get(owner) ?? emptyPart;
      chains.push(...this.#chainSteps(old, part));
      const names = Object.keys(old.chains).filter((name) => part.chains[name] === undefined);
      emptied.push(...this.#each('flush chain', names));
      removed.push(...this.#each('delete chain', names));
      const sets = Object.keys(old.sets).filter((name) => part.sets[name] === undefined);
      removed.push(...this.#each('delete set', sets));
    }
    for (const [owner, part = emptyPart] of changed) this.#claim(owner, before.get(owner) ?? emptyPart, part, elements);
    for (const [owner, part] of changed) {
      if (part === undefined) this.#parts.delete(owner);
      else this.#parts.set(owner, part);
    }
    return [...chains, ...this.#elementSteps(elements), ...emptied, ...removed];
  }

  /**
   * Declares sets and chains first, because rules refer to them. Then each changed chain gets all its rules at once.
   */
  #chainSteps(old: RulePart, part: RulePart): Step[] {
    const declared = [
      ...Object.entries(part.sets).flatMap(([name, type]) =>
        old.sets[name] === type ? [] : [`add set ${this.#table} ${name} { ${type} }`],
      ),
      ...Object.keys(part.chains).flatMap((name) =>
        old.chains[name] === undefined ? [`add chain ${this.#table} ${name}`] : [],
      ),
    ];
    const written = Object.entries(part.chains)
      .filter(([name, rules]) => !deepEqual(old.chains[name], rules))
      .map(([name, rules]) => [
        ...(old.chains[name] === undefined ? [] : [`flush chain ${this.#table} ${name}`]),
        ...rules.map((rule) => `add rule ${this.#table} ${name} ${rule}`),
      ]);
    return [...declared.map((line) => [line]), ...written].filter((step) => step.length > 0);
  }

  #each(verb: string, names: readonly string[]): Step[] {
    return names.map((name) => [`${verb} ${this.#table} ${name}`]);
  }

  #claim(owner: string, old: RulePart, part: RulePart, changes: Map<string, string | undefined>): void {
    const touch = (container: string, element: string): Map<string, string> => {
      const all = this.#claims.getOrInsertComputed(container, () => new Map<string, Map<string, string>>());
      const claims = all.getOrInsertComputed(element, () => new Map<string, string>());
      const key = `${container} ${element}`;
      if (!changes.has(key)) changes.set(key, verdictOf(claims));
      return claims;
    };
    for (const [container, element] of old.elements) touch(container, element).delete(owner);
    for (const [container, element, verdict] of part.elements) touch(container, element).set(owner, verdict);
  }

  /** Returns one atomic step per changed element. `changes` maps `<map or set> <element>` to the old verdict. */
  #elementSteps(changes: ReadonlyMap<string, string | undefined>): Step[] {
    return [...changes].flatMap(([key, before]) => {
      const space = key.indexOf(' ');
      const container = key.slice(0, space);
      const element = key.slice(space + 1);
      const claims = this.#claims.get(container)?.get(element);
      const after = verdictOf(claims);
      if (claims?.size === 0) this.#claims.get(container)?.delete(element);
      if (before === after) return [];
      const step = [];
      if (before !== undefined) step.push(`delete element ${this.#table} ${container} { ${element} }`);
      if (after !== undefined) {
        step.push(`add element ${this.#table} ${container} { ${element}${after === '' ? '' : ` : ${after}`} }`);
      }
      return [step];
    });
  }
}

function verdictOf(claims: ReadonlyMap<string, string> | undefined): string | undefined {
  let first: string | undefined;
  for (const owner of claims?.keys() ?? []) if (first === undefined || owner < first) first = owner;
  return first === undefined ? undefined : claims?.get(first);
}

/** Batches steps into as few transactions as possible. Each must fit the small netlink buffer of a non-root user. */
export function transactions(steps: readonly Step[], bytesMax: number): string[] {
  const all: string[] = [];
  let lines: string[] = [];
  let bytes = 0;
  for (const step of steps) {
    const size = step.reduce((sum, line) => sum + line.length + 1, 0);
    if (bytes > 0 && bytes + size > bytesMax) {
      all.push(`${lines.join('\n')}\n`);
      lines = [];
      bytes = 0;
    }
    lines.push(...step);
    bytes += size;
  }
  if (lines.length > 0) all.push(`${lines.join('\n')}\n`);
  return all;
}
