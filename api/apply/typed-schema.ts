/**
 * Tells server-side apply how to merge a type: which objects merge field by field, which lists merge item by item, and
 * which values are replaced whole. It is built from the type table for built-in kinds (table-schema.ts), and from the
 * structural schema for custom resources (typed-custom.ts). Objects without a schema use `deducedSchema`.
 */
export interface TypedSchema {
  /** If several of `scalar`, `list` and `map` are set, the value's type selects one. */
  readonly scalar?: ScalarKind;
  readonly list?: ListSchema;
  readonly map?: MapSchema;
}

export type ScalarKind = 'numeric' | 'string' | 'boolean' | 'untyped';

export interface ListSchema {
  /** true if the list merges item by item. Items are matched by `keys`, or by their value if there are no keys */
  readonly associative: boolean;
  /** the names of the fields that identify an item (`listMapKeys`) */
  readonly keys: readonly string[];
  /** returns the schema of the items. It is a function, because types can be recursive */
  element(): TypedSchema;
}

export interface MapSchema {
  readonly atomic: boolean;
  /** returns a declared field; undefined if there is none */
  field(name: string): TypedSchema | undefined;
  /** the schema for undeclared keys; undefined if they are forbidden */
  others(): TypedSchema | undefined;
  /** the default of a declared field; used when a list item omits one of its key fields */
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
 * Decides whether to treat a value as a map, a scalar or a list, among those that the schema allows. For a missing,
 * null or mismatched value, it prefers map, then scalar, then list.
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
