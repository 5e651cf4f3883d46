/** Converts the table of built-in API types to the schemas that server-side apply uses. */
import { memoized } from '../../base/memoized.ts';
import { schemaOf, structOf, type GroupVersionKind, type SchemaField, type TypeNode } from '../schema/schema.ts';
import type { FieldFact } from '../schema/table.ts';
import { atomicSchema, deducedSchema, type ListSchema, type MapSchema, type TypedSchema } from './typed-schema.ts';

/** The schema of a struct by its full name, e.g. `io.k8s.api.core.v1.Pod`. */
export const tableSchema = memoized(Infinity, (typeName: string): TypedSchema => ({
  map: structMap(typeName, structOf(typeName).atomic),
}));

/** Returns undefined for an unknown kind. */
export function tableSchemaOf(gvk: GroupVersionKind): TypedSchema | undefined {
  const struct = schemaOf(gvk);
  return struct === undefined ? undefined : tableSchema(struct.name);
}

function structMap(typeName: string, atomic: boolean): MapSchema {
  const { fields } = structOf(typeName);
  const made = new Map<string, TypedSchema>();
  return {
    atomic,
    field(name) {
      const known = made.get(name);
      if (known !== undefined) return known;
      const field = fields.get(name);
      if (field === undefined) return undefined;
      const schema = schemaOfNode(field.node, field.fact);
      made.set(name, schema);
      return schema;
    },
    others: () => (fields.size === 0 ? deducedSchema : undefined),
    defaultOf(name) {
      const field = fields.get(name);
      return field === undefined ? undefined : keyDefault(field);
    },
  };
}

const zeros: Partial<Record<TypeNode['kind'], unknown>> = { string: '', int32: 0, int64: 0, float64: 0, bool: false };

/**
 * Returns the default of a list item's key field. Without a declared default, it is the zero value, unless Go may omit
 * the field (omitempty or a pointer).
 */
function keyDefault({ node, fact }: SchemaField): unknown {
  if (fact.default !== undefined && !fact.default.startsWith('ref(')) return JSON.parse(fact.default) as unknown;
  return fact.omitempty || fact.pointer ? undefined : zeros[node.kind];
}

/** Returns a struct's schema with `atomic` set as given, for fields that override the struct's own setting. */
const structAs = (typeName: string, atomic: boolean): TypedSchema =>
  structOf(typeName).atomic === atomic ? tableSchema(typeName) : overridden(typeName);

const overridden = memoized(Infinity, (typeName: string): TypedSchema => ({
  map: structMap(typeName, !structOf(typeName).atomic),
}));

const anyMap: TypedSchema = { map: deducedSchema.map };
const scalarSchemas = {
  string: { scalar: 'string' },
  numeric: { scalar: 'numeric' },
  boolean: { scalar: 'boolean' },
  untyped: { scalar: 'untyped' },
} as const;

function schemaOfNode(node: TypeNode, fact?: FieldFact): TypedSchema {
  switch (node.kind) {
    case 'struct': {
      const override = fact?.structType ?? fact?.mapType;
      return override === undefined ? tableSchema(node.name) : structAs(node.name, override === 'atomic');
    }
    case 'list':
      return { list: listSchema(node.element, fact) };
    case 'map': {
      const element = schemaOfNode(node.element);
      return {
        map: {
          atomic: fact?.mapType === 'atomic',
          field: () => undefined,
          others: () => element,
          defaultOf: () => undefined,
        },
      };
    }
    case 'string':
    case 'bytes':
    case 'duration':
      return scalarSchemas.string;
    case 'bool':
      return scalarSchemas.boolean;
    case 'int32':
    case 'int64':
    case 'float64':
      return scalarSchemas.numeric;
    case 'rawExtension':
      return atomicSchema;
    case 'any':
    case 'schemaOr':
      return deducedSchema;
    case 'fieldsV1':
      return node.go === 'v1.JSON' ? deducedSchema : anyMap;
    default:
      return scalarSchemas.untyped;
  }
}

/** Builds a list's schema from the field's `listType`, or else from its `patchStrategy`. */
function listSchema(element: TypeNode, fact: FieldFact | undefined): ListSchema {
  const merged = fact?.patchStrategy?.split(',').includes('merge') ?? false;
  const keys = fact?.listMapKeys ?? (fact?.listType === undefined && merged ? keysOf(fact?.patchMergeKey) : []);
  const associative = fact?.listType === undefined ? merged : fact.listType !== 'atomic';
  let schema: TypedSchema | undefined;
  return { associative, keys: associative ? keys : [], element: () => (schema ??= schemaOfNode(element)) };
}

const keysOf = (mergeKey: string | undefined): string[] => (mergeKey === undefined ? [] : [mergeKey]);
