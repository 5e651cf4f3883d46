/**
 * Decides which fields Go's encoding/json writes. Other comments call the result "Go's form". We keep all objects in
 * this form, so that our responses match kube-apiserver's. Null or empty optional fields are left out. But Go writes
 * a zero in a pointer field (`replicas: 0`), an empty struct (`status: {}`) and an empty required list
 * (`containers: null`).
 */
import { memoizedByObject } from '../../base/memoized.ts';
import { structOf, type SchemaField, type StructSchema, type TypeNode } from '../schema/schema.ts';

/** Marks a field that Go leaves out of the JSON. */
export const omitted: unique symbol = Symbol('omitted');

/** Types that are structs in Go, so `omitempty` never omits them. */
const structLike = new Set<TypeNode['kind']>([
  'struct',
  'time',
  'microTime',
  'quantity',
  'intOrString',
  'rawExtension',
  'duration',
]);

const zeroValues: Partial<Record<TypeNode['kind'], unknown>> = {
  string: '',
  bool: false,
  int32: 0,
  int64: 0,
  float64: 0,
  quantity: '0',
  intOrString: 0,
  duration: '0s',
};

/** The largest JS number that fits in an int64. Go clients would fail to decode an object with a larger number. */
const writableMax = 2 ** 63 - 1024;

export const writableInteger = (value: number): number => Math.max(-writableMax, Math.min(writableMax, value));

/** Returns Go's zero value of the type as JSON. */
export function zeroOf(node: TypeNode): unknown {
  if (node.kind === 'struct') return finishStruct(structOf(node.name), {});
  return zeroValues[node.kind] ?? null;
}

const isEmpty = (value: unknown): boolean =>
  value === null ||
  value === '' ||
  value === 0 ||
  value === false ||
  (typeof value === 'object' && (Array.isArray(value) ? value.length : Object.keys(value).length) === 0);

/** Returns the field's value in Go's form, or `omitted`. For a missing or null field, `value` is undefined. */
export function fieldValue(field: SchemaField, value: unknown): unknown {
  const { pointer, omitempty, omitzero } = field.fact;
  if (pointer || field.node.kind === 'any') {
    if (value === undefined || value === null) return omitempty ? omitted : null;
    return value;
  }
  const is = value === undefined ? zeroOf(field.node) : value;
  if (omitzero && is === null) return omitted;
  // Kubernetes stores protobuf, where an empty list and no list are the same
  if (Array.isArray(is) && is.length === 0 && !omitempty) return null;
  if (!omitempty || structLike.has(field.node.kind)) return is;
  // keep `managedFields: []`, which clients send to delete all managers. Stored objects never have this empty list
  if (field.name === 'managedFields' && Array.isArray(value)) return value;
  return isEmpty(is) ? omitted : is;
}

/** Returns the fields that Go writes even if they are unset. */
const writtenFields = memoizedByObject((schema: StructSchema): SchemaField[] =>
  [...schema.fields.values()].filter((field) => {
    if (schema.hasTypeMeta && (field.name === 'apiVersion' || field.name === 'kind')) return false;
    return fieldValue(field, undefined) !== omitted;
  }),
);

/** Adds fields that Go always writes. Changes and returns `object`. */
export function finishStruct(schema: StructSchema, object: Record<string, unknown>): Record<string, unknown> {
  for (const field of writtenFields(schema)) {
    if (!Object.hasOwn(object, field.name)) object[field.name] = fieldValue(field, undefined);
  }
  return object;
}
