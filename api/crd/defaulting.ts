import { isObject } from '../../base/json-object.ts';
import { memoizedByObject } from '../../base/memoized.ts';
import { clone, setOwn } from '../meta/clone.ts';
import { additionalOf, itemsOf, propertyOf, type SchemaProps } from './schema-props.ts';

/** True if the value is a null that the schema forbids, and the schema has a default to replace it. */
const isNullWithDefault = (value: unknown, schema: SchemaProps | undefined): boolean =>
  value === null && schema !== undefined && !schema.nullable && schema.default !== undefined;

/** Fills in the schema's defaults, parents before children. Changes `value`. */
export function applySchemaDefaults(value: unknown, schema: SchemaProps | undefined): void {
  if (schema === undefined) return;
  if (Array.isArray(value)) {
    const items = itemsOf(schema);
    for (const [i, item] of value.entries()) {
      if (isNullWithDefault(item, items)) value[i] = clone(items?.default);
      applySchemaDefaults(value[i], items);
    }
  } else if (isObject(value)) defaultFields(value, schema);
}

const propertiesWithDefault = memoizedByObject(({ properties }: SchemaProps) =>
  Object.entries(properties ?? {}).filter(
    ([, property]) => property.default !== undefined && property.default !== null,
  ),
);

function defaultFields(object: Record<string, unknown>, schema: SchemaProps): void {
  for (const [key, property] of propertiesWithDefault(schema)) {
    if (!Object.hasOwn(object, key) || isNullWithDefault(object[key], property))
      setOwn(object, key, clone(property.default));
  }
  for (const key of Object.keys(object)) {
    const property = propertyOf(schema, key);
    const additional = additionalOf(schema);
    if (property === undefined && isNullWithDefault(object[key], additional))
      setOwn(object, key, clone(additional?.default));
    applySchemaDefaults(object[key], property ?? additional);
  }
}
