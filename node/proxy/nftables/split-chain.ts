import { createHash } from 'node:crypto';
import type { RulePart } from './rule-part.ts';

const rulesMax = 64;
const charsMax = 8000;

/** Returns a name below `parent` for a chain with these rules. Such a chain never changes; another one replaces it. */
export const contentName = (parent: string, rules: readonly string[]): string =>
  `${parent}/${createHash('sha256').update(rules.join('\n')).digest('hex').slice(0, 12)}`;

/**
 * Returns the chain `name` with these rules. A chain is written in one transaction, which must be small for a non-root
 * user. So a long one only jumps to further chains that hold its rules; none of those may be `return`. These chains are
 * named by their content, which keeps a change of the whole atomic.
 */
export function splitChain(name: string, rules: readonly string[], parent = name): RulePart['chains'] {
  const parts: string[][] = [];
  let chars = Infinity;
  for (const rule of rules) {
    if (chars + rule.length > charsMax || parts.at(-1)?.length === rulesMax) {
      parts.push([]);
      chars = 0;
    }
    parts.at(-1)!.push(rule);
    chars += rule.length;
  }
  if (parts.length <= 1) return { [name]: rules };
  const named = parts.map((part) => [contentName(parent, part), part] as const);
  const jumps = named.map(([chain]) => `jump ${chain}`);
  return { ...Object.fromEntries(named), ...splitChain(name, jumps, parent) };
}
