import { deepEqual } from '../meta/deep-equal.ts';
import { isObject } from '../../base/json-object.ts';
import { getOwn } from '../meta/clone.ts';
import { fieldSchemaOf, itemsOf, listMapKeys, listType, type SchemaProps } from './schema-props.ts';

/** The value at the same path in the object before the update. If there was none, callers pass no OldValue. */
export interface OldValue {
  readonly value: unknown;
}

export function oldField(old: OldValue | undefined, schema: SchemaProps, key: string): OldValue | undefined {
  if (old === undefined || !isObject(old.value) || !Object.hasOwn(old.value, key)) return undefined;
  return fieldSchemaOf(schema, key) === undefined ? undefined : { value: old.value[key] };
}

/** Returns a function that finds a list item's old version. Only items in a list of type `map` can be matched. */
export function oldItems(old: OldValue | undefined, schema: SchemaProps): (item: unknown) => OldValue | undefined {
  if (old === undefined || !Array.isArray(old.value) || schema[listType] !== 'map') return () => undefined;
  const keys = schema[listMapKeys] ?? [];
  const keyOf = (item: Record<string, unknown>): string => JSON.stringify(keys.map((key) => getOwn(item, key)));
  // reversed, so that the first of several items with the same key wins
  const byKey = new Map(
    old.value
      .filter(isObject)
      .reverse()
      .map((value) => [keyOf(value), { value }]),
  );
  return (item) => (isObject(item) ? byKey.get(keyOf(item)) : undefined);
}

/** True if `value` equals the old value. As in Kubernetes, the order of items is ignored in lists of type `map`. */
export function isUnchanged(value: unknown, old: OldValue | undefined, schema: SchemaProps = {}): boolean {
  if (old === undefined) return false;
  const before = old.value;
  if (isObject(value) && isObject(before)) {
    const keys = Object.keys(value);
    return (
      keys.length === Object.keys(before).length &&
      keys.every((key) => isUnchanged(value[key], { value: getOwn(before, key) }, fieldSchemaOf(schema, key)))
    );
  }
  if (deepEqual(value, before)) return true;
  if (!Array.isArray(value) || !Array.isArray(before) || value.length !== before.length) return false;
  const oldOf = oldItems(old, schema);
  return value.every((item) => isUnchanged(item, oldOf(item), itemsOf(schema)));
}
