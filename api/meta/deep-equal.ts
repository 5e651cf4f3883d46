import { isObject } from '../../base/json-object.ts';
import { compareText, goJson } from './go-text.ts';

const isEmptyList = (value: unknown): boolean =>
  value === undefined || value === null || (Array.isArray(value) && value.length === 0);

const isEmpty = (value: unknown): boolean =>
  isEmptyList(value) || (typeof value === 'object' && Object.keys(value as object).length === 0);

function equalIgnoring(isAbsent: (value: unknown) => boolean, a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (isAbsent(a) && isAbsent(b)) return true;
  if (a === null || b === null || typeof a !== 'object' || typeof b !== 'object') return false;
  if (Array.isArray(a) || Array.isArray(b)) {
    return (
      Array.isArray(a) &&
      Array.isArray(b) &&
      a.length === b.length &&
      a.every((item, i) => equalIgnoring(isAbsent, item, b[i]))
    );
  }
  const left = a as Record<string, unknown>;
  const right = b as Record<string, unknown>;
  for (const key of Object.keys(left)) {
    if (!equalIgnoring(isAbsent, left[key], Object.hasOwn(right, key) ? right[key] : undefined)) return false;
  }
  for (const key of Object.keys(right)) if (!Object.hasOwn(left, key) && !isAbsent(right[key])) return false;
  return true;
}

/** Compares JSON values. A missing field, an empty list and an empty object all equal each other. */
export const semanticEqual = (a: unknown, b: unknown): boolean => equalIgnoring(isEmpty, a, b);

/**
 * Compares specs like Kubernetes' semantic equality: a missing field equals an empty list, but not an empty object.
 * For example, `podSelector: {}` selects all pods, but a missing `podSelector` selects none.
 * Callers must normalize both values first, which drops empty maps and adds missing fields of Go's non-pointer structs.
 */
export const specEqual = (a: unknown, b: unknown): boolean => equalIgnoring(isEmptyList, a, b);

/** Compares JSON values exactly, except for the order of keys. */
export function deepEqual(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (a === null || b === null || typeof a !== 'object' || typeof b !== 'object') return false;
  if (Array.isArray(a) || Array.isArray(b)) {
    return Array.isArray(a) && Array.isArray(b) && a.length === b.length && a.every((item, i) => deepEqual(item, b[i]));
  }
  const keys = Object.keys(a);
  if (keys.length !== Object.keys(b).length) return false;
  const left = a as Record<string, unknown>;
  const right = b as Record<string, unknown>;
  return keys.every((key) => Object.hasOwn(right, key) && deepEqual(left[key], right[key]));
}

/** JSON with sorted keys, as Go writes a map. Equal values have equal strings. */
export function canonicalJson(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(canonicalJson).join(',')}]`;
  if (!isObject(value)) return goJson(value ?? null);
  const keys = Object.keys(value).sort(compareText);
  return `{${keys.map((key) => `${goJson(key)}:${canonicalJson(value[key])}`).join(',')}}`;
}
