import type { Step } from '../nftables/rule-book.ts';

/** A model of nftables. Like the kernel, it fails if a missing chain or set is used, or a used one is deleted. */
export class NftModel {
  readonly #chains = new Map<string, string[]>([['refuse', ['reject']]]);
  readonly #sets = new Set<string>();
  readonly #elements = new Map<string, string>();

  /** Applies one transaction. Throws if the kernel would refuse it, or if packets would reach an empty chain. */
  apply(step: Step): void {
    for (const line of step) this.#run(line);
    for (const [element, verdict] of this.#elements) {
      const chain = /^goto (\S+)$/.exec(verdict)?.[1];
      if (chain !== undefined && this.#chains.get(chain)?.length === 0)
        throw new Error(`${element} points to an empty chain`);
    }
  }

  #run(line: string): void {
    const [, verb = '', kind = '', name = '', rest = ''] = /^(\w+) (\w+) ip t (\S+) ?(.*)$/.exec(line) ?? [];
    switch (`${verb} ${kind}`) {
      case 'add chain':
        if (!this.#chains.has(name)) this.#chains.set(name, []);
        return;
      case 'add set':
        this.#sets.add(name);
        return;
      case 'flush chain':
        this.#chains.set(name, []);
        return;
      case 'add rule':
        this.#check(rest, line);
        this.#chains.get(name)?.push(rest);
        return;
      case 'delete chain':
      case 'delete set':
        this.#mustBeUnused(name, line);
        this.#chains.delete(name);
        this.#sets.delete(name);
        return;
      default:
        this.#element(verb, name, rest, line);
    }
  }

  #element(verb: string, container: string, braces: string, line: string): void {
    const [element = '', verdict = ''] = braces.slice(2, -2).split(' : ');
    const key = `${container} ${element}`;
    if (this.#elements.has(key) === (verb === 'add'))
      throw new Error(`${line}: the element ${verb === 'add' ? 'exists' : 'is missing'}`);
    if (verb === 'delete') this.#elements.delete(key);
    else {
      this.#check(verdict, line);
      this.#elements.set(key, verdict);
    }
  }

  #check(text: string, line: string): void {
    for (const [, chain = ''] of text.matchAll(/(?:goto|jump) ([^\s,}]+)/g)) {
      if (!this.#chains.has(chain)) throw new Error(`${line}: there is no chain ${chain}`);
    }
    for (const [, set = ''] of text.matchAll(/@(\S+)/g)) {
      if (!this.#sets.has(set)) throw new Error(`${line}: there is no set ${set}`);
    }
  }

  #mustBeUnused(name: string, line: string): void {
    const all = [...[...this.#chains.values()].flat(), ...this.#elements.values()];
    const user = all.find((text) => text.split(/[\s,}@]+/).includes(name));
    if (user !== undefined) throw new Error(`${line}: it is used by ${user}`);
  }

  /** The state, sorted so that it does not depend on the order of the changes. */
  get state(): unknown {
    const sorted = (all: Iterable<[string, unknown]>): [string, unknown][] =>
      [...all].sort(([a], [b]) => (a < b ? -1 : 1));
    return { chains: sorted(this.#chains), elements: sorted(this.#elements), sets: [...this.#sets].sort() };
  }
}
