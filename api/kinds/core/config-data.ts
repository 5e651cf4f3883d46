/** The data of ConfigMaps and Secrets. */
import { deepEqual } from '../../meta/deep-equal.ts';
import { forbidden, invalid, type FieldError } from '../../meta/field-error.ts';
import { isConfigMapKey } from '../../meta/names.ts';

/** the maximum total size of all values */
export const dataBytesMax = 1024 * 1024;

type Data = Record<string, string> | undefined;

export function validateKeys(data: Data, path: string): FieldError[] {
  return Object.keys(data ?? {}).flatMap((key) => isConfigMapKey(key).map((m) => invalid(`${path}[${key}]`, key, m)));
}

export const total = (data: Data, length: (text: string) => number): number =>
  Object.values(data ?? {}).reduce((bytes, value) => bytes + length(value), 0);

export const has = (data: Data, key: string): boolean => data !== undefined && Object.hasOwn(data, key);

const frozen = 'field is immutable when `immutable` is set';

/** If the old object has `immutable: true`, refuses changes to `immutable` and to the fields in `keys`. */
export function validateFrozen<T extends { immutable?: boolean }>(
  now: T,
  old: T,
  keys: readonly (keyof T & string)[],
): FieldError[] {
  if (!old.immutable) return [];
  return [
    ...(now.immutable ? [] : [forbidden('immutable', frozen)]),
    ...keys.filter((key) => !deepEqual(now[key] ?? {}, old[key] ?? {})).map((key) => forbidden(key, frozen)),
  ];
}
