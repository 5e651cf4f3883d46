import { semanticEqual } from '../../api/meta/deep-equal.ts';

const isZero = (value: unknown): boolean =>
  value === undefined || value === null || value === 0 || value === '' || value === false;

/**
 * Compares statuses and treats missing counts as 0, because servers omit zeros.
 * Otherwise we would write the same status again and again.
 */
export function sameStatus(before: object | undefined, after: object): boolean {
  const compact = (status: object): object =>
    Object.fromEntries(Object.entries(status).filter(([, value]) => !isZero(value)));
  return semanticEqual(compact(before ?? {}), compact(after));
}
