import type { Random } from '../../../base/random.ts';
import { structOf, type TypeNode } from '../../schema/schema.ts';

const depthMax = 8;

/** Returns a value that fits the type, but rarely the kind's rules. */
export function randomValue(node: TypeNode, random: Random, depth = 0): unknown {
  if (node.kind === 'string') return ['a', 'Not valid', '10.0.0.1'][random.below(3)];
  if (node.kind === 'quantity') return String(random.below(3) - 1);
  if (node.kind === 'int32' || node.kind === 'int64') return random.below(3) - 1;
  if (node.kind === 'list' || node.kind === 'map') {
    const item = randomValue(node.element, random, depth);
    if (item === undefined) return undefined;
    return node.kind === 'list' ? [item] : { key: item };
  }
  if (node.kind !== 'struct' || depth === depthMax) return undefined;
  const fields = [...structOf(node.name).fields].filter(() => depth === 0 || random.below(2) === 0);
  return Object.fromEntries(fields.map(([name, field]) => [name, randomValue(field.node, random, depth + 1)]));
}
