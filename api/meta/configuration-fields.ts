/** Reads fields of configuration files. Values of the wrong type count as missing. */
import { isObject } from '../../base/json-object.ts';
import type { Shape } from '../../base/json-shape.ts';

export type Fields = Readonly<Record<string, unknown>>;

export const fieldsOf = (value: unknown): Fields => (isObject(value) ? value : {});
export const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
export const textOf = (value: unknown): string => (typeof value === 'string' ? value : '');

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
