/** Drops fields that are not in a structural schema. */
import { isObject } from '../../base/json-object.ts';
import {
  additionalOf,
  childPath,
  embedded,
  fieldSchemaOf,
  itemsOf,
  metaFields,
  preserve,
  propertyOf,
  type SchemaProps,
} from './schema-props.ts';

/** Prunes `object` in place, and returns the sorted paths of dropped fields. Never drops the root's metadata. */
export function prune(object: Record<string, unknown>, schema: SchemaProps | undefined, isRoot = true): string[] {
  const unknown: string[] = [];
  const root = isRoot && !schema?.[embedded] ? { ...schema, [embedded]: true } : schema;
  pruneValue(object, root, '', unknown);
  return unknown.sort();
}

function pruneValue(value: unknown, schema: SchemaProps | undefined, path: string, unknown: string[]): void {
  if (schema?.[preserve]) pruneKept(value, schema, path, unknown);
  else if (Array.isArray(value)) {
    for (const [i, item] of value.entries()) pruneValue(item, itemsOf(schema), `${path}[${i}]`, unknown);
  } else if (isObject(value)) pruneFields(value, schema, path, unknown);
}

function pruneFields(
  object: Record<string, unknown>,
  schema: SchemaProps | undefined,
  path: string,
  unknown: string[],
): void {
  for (const key of Object.keys(object)) {
    if (schema?.[embedded] && metaFields.has(key)) continue;
    const at = childPath(path, key);
    const property = propertyOf(schema, key);
    if (property !== undefined) pruneValue(object[key], property, at, unknown);
    else if (schema?.additionalProperties !== undefined) pruneValue(object[key], additionalOf(schema), at, unknown);
    else {
      if (!metaFields.has(key) || path !== '') unknown.push(at);
      delete object[key];
    }
  }
}

/** Handles `x-kubernetes-preserve-unknown-fields`: unknown fields stay, but pruning resumes inside known fields. */
function pruneKept(value: unknown, schema: SchemaProps | undefined, path: string, unknown: string[]): void {
  if (schema === undefined) return;
  if (Array.isArray(value)) {
    for (const [i, item] of value.entries()) pruneKept(item, itemsOf(schema), `${path}[${i}]`, unknown);
  } else if (isObject(value)) {
    for (const key of Object.keys(value)) {
      if (schema[embedded] && metaFields.has(key)) continue;
      const property = propertyOf(schema, key);
      if (property !== undefined) pruneValue(value[key], property, childPath(path, key), unknown);
      else if (schema.additionalProperties !== undefined) {
        pruneValue(value[key], additionalOf(schema), childPath(path, key), unknown);
      }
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
