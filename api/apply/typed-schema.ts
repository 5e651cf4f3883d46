/**
 * Tells server-side apply how to merge a type: which objects merge field by field, which lists merge item by item, and
 * which values are replaced whole. Built-in kinds take it from the type table (table-schema.ts), custom resources from
 * their structural schema (openapi-schema.ts), and objects without a schema from their values (`deducedSchema`).
 */
export interface TypedSchema {
  /** If a schema has several of these fields, the value's type selects one. */
  readonly scalar?: ScalarKind;
  readonly list?: ListSchema;
  readonly map?: MapSchema;
}

export type ScalarKind = 'numeric' | 'string' | 'boolean' | 'untyped';

export interface ListSchema {
  /** true if items are identified by their keys or, without keys, by their value */
  readonly associative: boolean;
  /** the declared keys */
  readonly keys: readonly string[];
  /** a function, because types can contain themselves */
  element(): TypedSchema;
}

export interface MapSchema {
  readonly atomic: boolean;
  /** returns a declared field; undefined if there is none */
  field(name: string): TypedSchema | undefined;
  /** the schema for undeclared keys; undefined if they are forbidden */
  others(): TypedSchema | undefined;
  /** the default of a declared field, for list items that omit a key */
  defaultOf(name: string): unknown;
}

const nothing = (): undefined => undefined;
const mapOf = (atomic: boolean, others: () => TypedSchema): MapSchema => ({
  atomic,
  field: nothing,
  others,
  defaultOf: nothing,
});

/** Any value, replaced as a whole. */
export const atomicSchema: TypedSchema = {
  scalar: 'untyped',
  list: { associative: false, keys: [], element: () => atomicSchema },
  map: mapOf(true, () => atomicSchema),
};

/** Any value: objects are merged, lists replaced as a whole. */
export const deducedSchema: TypedSchema = {
  scalar: 'untyped',
  list: { associative: false, keys: [], element: () => atomicSchema },
  map: mapOf(false, () => deducedSchema),
};

export type AtomKind = 'map' | 'scalar' | 'list';

/**
 * Chooses one of the schema's kinds for a value. For a missing, null or mismatched value, it prefers map, then scalar,
 * then list.
 */
export function kindOfValue(schema: TypedSchema, value: unknown): AtomKind | undefined {
  if (value !== undefined && value !== null) {
    if (typeof value !== 'object') {
      if (schema.scalar !== undefined) return 'scalar';
    } else if (Array.isArray(value)) {
      if (schema.list !== undefined) return 'list';
    } else if (schema.map !== undefined) return 'map';
  }
  if (schema.map !== undefined) return 'map';
  if (schema.scalar !== undefined) return 'scalar';
  return schema.list === undefined ? undefined : 'list';
}

export const valueSchema = (map: MapSchema, key: string): TypedSchema | undefined => map.field(key) ?? map.others();

/** True for the map of `deducedSchema`, which describes objects without a schema of their own. */
export const isDeduced = (map: MapSchema): boolean => map.others() === deducedSchema && map.field === nothing;
