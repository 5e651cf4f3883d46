interface Listed {
  readonly rule?: { readonly family: string; readonly table: string; readonly chain: string; readonly expr: unknown };
  readonly map?: Elements;
  readonly set?: Elements;
}

interface Elements {
  readonly family: string;
  readonly table: string;
  readonly name: string;
  readonly elem?: readonly unknown[];
}

/** Returns a key for a chain or set. It omits the table's suffix -a or -b, which alternates with each full rewrite. */
const nameOf = ({ family, table }: { readonly family: string; readonly table: string }, name: string): string =>
  `${family} ${table.replace(/-[ab]$/, '')} ${name}`;

/**
 * Parses `nft -j list ruleset` into the rules of each chain and the elements of each map and set. Elements are sorted,
 * because their order does not matter. This lets tests compare incrementally updated rules with those that a new proxy
 * writes.
 */
export function listedRules(listing: string): Record<string, readonly string[]> {
  const all: Record<string, string[]> = {};
  for (const { rule, map, set } of (JSON.parse(listing) as { nftables: Listed[] }).nftables) {
    if (rule !== undefined) (all[nameOf(rule, `chain ${rule.chain}`)] ??= []).push(JSON.stringify(rule.expr));
    const container = map ?? set;
    if (container !== undefined) {
      const elements = (container.elem ?? []).map((each) => JSON.stringify(each));
      all[nameOf(container, `set ${container.name}`)] = elements.sort();
    }
  }
  return all;
}
