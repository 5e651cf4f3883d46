/** Converts structural schemas to the form that server-side apply needs. */
import { lookupTable } from '../../base/lookup-table.ts';
import { memoizedByObject } from '../../base/memoized.ts';
import { tableSchema } from '../apply/table-schema.ts';
import {
  atomicSchema,
  deducedSchema,
  type ListSchema,
  type MapSchema,
  type ScalarKind,
  type TypedSchema,
} from '../apply/typed-schema.ts';
import {
  additionalOf,
  embedded,
  intOrString,
  itemsOf,
  listMapKeys,
  listType,
  mapType,
  preserve,
  propertyOf,
  type SchemaProps,
} from './schema-props.ts';

const text: TypedSchema = { scalar: 'string' };
const metadata = (): TypedSchema => tableSchema('io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta');

const scalars = lookupTable<ScalarKind>({
  string: 'string',
  integer: 'numeric',
  number: 'numeric',
  boolean: 'boolean',
});

const closedOf = memoizedByObject((schema: SchemaProps) => make(schema, false));
const openOf = memoizedByObject((schema: SchemaProps) => make(schema, true));

/** A schema is open to unknown fields if it or any schema above it has `x-kubernetes-preserve-unknown-fields`. */
const typedOf = (schema: SchemaProps, isParentOpen: boolean): TypedSchema =>
  isParentOpen || schema[preserve] === true ? openOf(schema) : closedOf(schema);

function make(schema: SchemaProps, isOpen: boolean): TypedSchema {
  if (schema[intOrString]) return { scalar: 'untyped' };
  const scalar = scalars[schema.type ?? ''];
  if (scalar !== undefined) return { scalar };
  if (schema.type === 'array') return { list: listOf(schema, isOpen) };
  if (schema.type === 'object') return { map: mapOf(schema, schema[embedded] ?? false, isOpen) };
  if (!schema[preserve]) return atomicSchema;
  return schema.properties === undefined ? deducedSchema : { ...deducedSchema, map: mapOf(schema, false, isOpen) };
}

function listOf(schema: SchemaProps, isOpen: boolean): ListSchema {
  const items = itemsOf(schema);
  const type = schema[listType] ?? 'atomic';
  return {
    associative: type !== 'atomic',
    keys: type === 'map' ? (schema[listMapKeys] ?? []) : [],
    element: () => (items === undefined ? atomicSchema : typedOf(items, isOpen)),
  };
}

function mapOf(schema: SchemaProps, isResource: boolean, isOpen: boolean): MapSchema {
  const additional = additionalOf(schema);
  const allowsAny = isOpen || schema.additionalProperties === true;
  const isEmpty = schema.properties === undefined && schema.additionalProperties === undefined && !isResource;
  return {
    atomic: schema[mapType] === 'atomic',
    field(name) {
      if (isResource && name === 'metadata') return metadata();
      if (isResource && (name === 'apiVersion' || name === 'kind')) return text;
      const property = propertyOf(schema, name);
      return property === undefined ? undefined : typedOf(property, isOpen);
    },
    others: () =>
      additional !== undefined ? typedOf(additional, isOpen) : allowsAny || isEmpty ? deducedSchema : undefined,
    defaultOf: (name) => propertyOf(schema, name)?.default,
  };
}

/** Returns the typed schema of a custom kind. If `schema` is undefined, types are deduced from an object's values. */
export function typedCustomSchema(schema: SchemaProps | undefined): TypedSchema {
  return { map: mapOf(schema ?? {}, true, schema === undefined || schema[preserve] === true) };
}
