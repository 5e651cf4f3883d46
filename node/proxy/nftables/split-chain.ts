import { createHash } from 'node:crypto';
import type { RulePart } from './rule-part.ts';

const rulesMax = 64;

/**
 * Returns the chain `name` with these rules. A chain is written in one transaction, which must be small for a non-root
 * user. So a long one only jumps to further chains that hold its rules; none of those may be `return`. These chains are
 * named by their content and so never change, which keeps a change of the whole atomic.
 */
export function splitChain(name: string, rules: readonly string[]): RulePart['chains'] {
  if (rules.length <= rulesMax) return { [name]: rules };
  const parts = Array.from({ length: Math.ceil(rules.length / rulesMax) }, (_, i) => {
    const part = rules.slice(i * rulesMax, (i + 1) * rulesMax);
    const hash = createHash('sha256').update(part.join('\n')).digest('hex').slice(0, 12);
    return [`${name}/${hash}`, part] as const;
  });
  const jumps = parts.map(([part]) => `jump ${part}`);
  return { ...Object.fromEntries(parts), ...splitChain(name, jumps) };
}
