/** Drops fields that are not in a structural schema. */
import { isObject } from '../../base/json-object.ts';
import { childPath, embedded, fieldSchemaOf, itemsOf, metaFields, preserve, type SchemaProps } from './schema-props.ts';

/** Prunes `object` in place, and returns the sorted paths of dropped fields. Never drops the root's metadata. */
export function prune(object: Record<string, unknown>, schema: SchemaProps | undefined, isRoot = true): string[] {
  const unknown: string[] = [];
  const root = isRoot && !schema?.[embedded] ? { ...schema, [embedded]: true } : schema;
  pruneValue(object, root, '', unknown);
  return unknown.sort();
}

/**
 * With `keepsUnknown` (`x-kubernetes-preserve-unknown-fields`), unknown fields stay, also in a list's items. Pruning
 * resumes inside known fields.
 */
function pruneValue(
  value: unknown,
  schema: SchemaProps | undefined,
  path: string,
  unknown: string[],
  keepsUnknown = false,
): void {
  const keeps = keepsUnknown || schema?.[preserve] === true;
  if (keeps && schema === undefined) return;
  if (Array.isArray(value)) {
    for (const [i, item] of value.entries()) pruneValue(item, itemsOf(schema), `${path}[${i}]`, unknown, keeps);
  }
  if (!isObject(value)) return;
  for (const key of Object.keys(value)) {
    if (schema?.[embedded] && metaFields.has(key)) continue;
    const own = fieldSchemaOf(schema, key);
    if (own !== undefined || schema?.additionalProperties !== undefined)
      pruneValue(value[key], own, childPath(path, key), unknown);
    else if (!keeps) {
      if (!metaFields.has(key) || path !== '') unknown.push(childPath(path, key));
      delete value[key];
    }
  }
}

/** Removes, in place, the nulls that the schema forbids, except those that a default will replace. */
export function dropNulls(value: unknown, schema: SchemaProps | undefined): void {
  if (Array.isArray(value)) {
    for (const item of value) dropNulls(item, itemsOf(schema));
  } else if (isObject(value)) {
    for (const key of Object.keys(value)) {
      const own = fieldSchemaOf(schema, key);
      const isDropped = value[key] === null && own !== undefined && !own.nullable && own.default === undefined;
      if (isDropped) delete value[key];
      else dropNulls(value[key], own);
    }
  }
}
