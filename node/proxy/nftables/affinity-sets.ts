import type { RulePart } from './rule-part.ts';
import type { Step } from './rule-book.ts';

const elementsMax = 200;

/**
 * Returns the names of the dynamic sets, in which the kernel records the clients of each endpoint for session affinity.
 */
const dynamicSets = (parts: Iterable<RulePart>): Set<string> =>
  new Set([...parts].flatMap(({ sets }) => Object.keys(sets).filter((name) => sets[name]?.includes('dynamic'))));

/**
 * Returns the nft commands that copy the session affinity entries of an old table into `table`, so that clients keep
 * their endpoints. `listing` is nft's listing of the old table:
 *
 *     set clients/default/web/tcp/80/10.244.1.3/8080/10800 {
 *             elements = { 10.244.1.7 expires 2h59m, 10.244.1.8 expires 12s }
 */
export function keepClients(listing: string, table: string, parts: Iterable<RulePart>): Step[] {
  const known = dynamicSets(parts);
  const steps: Step[] = [];
  for (const [, name = '', elements = ''] of listing.matchAll(/^\tset (\S+) \{[^{}]*elements = \{([^}]*)\}/gm)) {
    if (!known.has(name)) continue;
    const all = elements.split(',').map((element) => element.trim());
    for (let i = 0; i < all.length; i += elementsMax) {
      steps.push([`add element ${table} ${name} { ${all.slice(i, i + elementsMax).join(', ')} }`]);
    }
  }
  return steps;
}

/** True if any Service has session affinity. The kernel records the clients of such Services. */
export const hasClients = (parts: Iterable<RulePart>): boolean => dynamicSets(parts).size > 0;
