/** Reads fields of configuration files. Values of the wrong type count as missing. */
import { isObject } from '../../base/json-object.ts';

export type Fields = Readonly<Record<string, unknown>>;

export const fieldsOf = (value: unknown): Fields => (isObject(value) ? value : {});
export const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
export const textOf = (value: unknown): string => (typeof value === 'string' ? value : '');

/** A tree of allowed field names. The key `[]` stands for the items of a list, and `true` allows any value. */
export interface Shape {
  readonly [field: string]: Shape | true | 'string' | 'boolean';
}

/**
 * Returns the paths of the fields that `known` does not allow, such as the typo `jwt[0].isuer`. If a map is given where
 * a list is expected, or the reverse, all its entries count as unknown.
 */
export function unknownFields(value: unknown, known: Shape[string] | undefined, path = ''): string[] {
  if (known === undefined) return [path];
  if (typeof known !== 'object') return [];
  if (Array.isArray(value)) return value.flatMap((item, i) => unknownFields(item, known['[]'], `${path}[${i}]`));
  return Object.entries(fieldsOf(value)).flatMap(([name, field]) =>
    unknownFields(field, Object.hasOwn(known, name) ? known[name] : undefined, path === '' ? name : `${path}.${name}`),
  );
}

/** Returns the known fields whose value has the wrong type, such as a string in place of a list. `null` fits all. */
export function mistypedFields(value: unknown, known: Shape[string], path = ''): { field: string; expected: string }[] {
  if (known === true || value === null || value === undefined) return [];
  if (typeof known === 'string') return typeof value === known ? [] : [{ field: path, expected: known }];
  const item = known['[]'];
  if (item !== undefined) {
    if (!Array.isArray(value)) return [{ field: path, expected: 'list' }];
    return value.flatMap((each, i) => mistypedFields(each, item, `${path}[${i}]`));
  }
  if (!isObject(value)) return [{ field: path, expected: 'map' }];
  return Object.entries(known).flatMap(([name, shape]) =>
    mistypedFields(value[name], shape, path === '' ? name : `${path}.${name}`),
  );
}
