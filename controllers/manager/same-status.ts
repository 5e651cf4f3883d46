import { semanticEqual } from '../../api/meta/deep-equal.ts';

const isZero = (value: unknown): boolean =>
  value === undefined || value === null || value === 0 || value === '' || value === false;

/**
 * Compares statuses. A missing field equals a zero value (0, '' or false), because the API server omits zero values. A
 * strict comparison would make us write the same status again and again.
 */
export function sameStatus(before: object | undefined, after: object): boolean {
  const compact = (status: object): object =>
    Object.fromEntries(Object.entries(status).filter(([, value]) => !isZero(value)));
  return semanticEqual(compact(before ?? {}), compact(after));
}
