import { deepEqual } from '../meta/deep-equal.ts';
import { isObject } from '../meta/clone.ts';
import { fieldSchemaOf, itemsOf, listMapKeys, listType, type SchemaProps } from './schema-props.ts';

/** The value that the old object had at the same path. If it had none, callers pass undefined, not an OldValue. */
export interface OldValue {
  readonly value: unknown;
}

export function oldField(old: OldValue | undefined, schema: SchemaProps, key: string): OldValue | undefined {
  if (old === undefined || !isObject(old.value) || !Object.hasOwn(old.value, key)) return undefined;
  return fieldSchemaOf(schema, key) === undefined ? undefined : { value: old.value[key] };
}

const keyOf = (item: unknown, keys: readonly string[]): unknown[] =>
  keys.map((key) => (isObject(item) && Object.hasOwn(item, key) ? item[key] : undefined));

/** Finds the old version of a list item, which works only for `x-kubernetes-list-type: map`. */
export function oldItem(old: OldValue | undefined, schema: SchemaProps, item: unknown): OldValue | undefined {
  if (old === undefined || !Array.isArray(old.value) || itemsOf(schema) === undefined) return undefined;
  if (schema[listType] !== 'map' || !isObject(item)) return undefined;
  const keys = schema[listMapKeys] ?? [];
  const wanted = keyOf(item, keys);
  const found = old.value.find((candidate) => isObject(candidate) && deepEqual(keyOf(candidate, keys), wanted));
  return found === undefined ? undefined : { value: found as unknown };
}

export const isUnchanged = (value: unknown, old: OldValue | undefined): boolean =>
  old !== undefined && deepEqual(value, old.value);
