import { semanticEqual } from '../meta/deep-equal.ts';
import type { Toleration } from '../types/core-v1.ts';

const isEqualOperator = (operator: string | undefined): boolean => !operator || operator === 'Equal';

/** True if `a` tolerates everything that `b` does, at least as long. */
function covers(a: Toleration, b: Toleration): boolean {
  if (semanticEqual(a, b)) return true;
  // Exists without a key matches every key
  if (a.key !== b.key && (a.key || a.operator !== 'Exists')) return false;
  if (a.effect !== b.effect && a.effect) return false;
  if (a.effect === 'NoExecute' && a.tolerationSeconds !== undefined) {
    if (b.tolerationSeconds === undefined || b.tolerationSeconds > a.tolerationSeconds) return false;
  }
  if (a.operator === 'Exists') return true;
  return isEqualOperator(a.operator) && b.operator === 'Equal' && (a.value ?? '') === (b.value ?? '');
}

const groupOf = ({ key, operator, value }: Toleration): string =>
  JSON.stringify([key || '', operator === 'Exists' ? null : (value ?? '')]);

/** Joins the lists and drops tolerations that others cover. Keeps the first of any duplicates. */
export function mergeTolerations(first: readonly Toleration[], second: readonly Toleration[]): Toleration[] {
  const all = [...first, ...second];
  const groups = Map.groupBy(all.keys(), (i) => groupOf(all[i]!));
  const kept = new Set<number>();
  for (const [i, own] of all.entries()) {
    const hides = (j: number): boolean => (j > i ? !semanticEqual(all[j], own) : kept.has(j)) && covers(all[j]!, own);
    // only tolerations of these three groups can cover this one
    const wider = [own, { ...own, operator: 'Exists' }, { operator: 'Exists' }];
    if (!wider.some((each) => groups.get(groupOf(each))?.some(hides))) kept.add(i);
  }
  return all.filter((_, i) => kept.has(i));
}
