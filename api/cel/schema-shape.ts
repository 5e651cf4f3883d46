/**
 * Maps an OpenAPI schema to a shape: a CEL type, plus the details that schema-values.ts needs to convert JSON to it.
 *
 *     {type: string, format: date-time}    timestamp
 *     {type: integer}                      int
 *     {x-kubernetes-int-or-string: true}   dyn: int or string
 *     {type: object, properties: …}        its own struct type, with escaped field names
 */
import { escapeProperty } from './escaping.ts';
import { reservedWords } from './syntax/reserved-words.ts';
import type { StructDeclaration, StructLookup } from './environment.ts';
import {
  boolType,
  bytesType,
  doubleType,
  durationType,
  dynType,
  intType,
  listType,
  mapType,
  stringType,
  structType,
  timestampType,
  type CelType,
} from './types.ts';

/** The relevant parts of a schema, which comes from a custom resource or from the OpenAPI document. */
export interface SchemaNode {
  readonly type?: string;
  readonly format?: string;
  readonly nullable?: boolean;
  readonly properties?: Readonly<Record<string, SchemaNode>>;
  readonly additionalProperties?: SchemaNode | boolean;
  readonly items?: SchemaNode;
  readonly required?: readonly string[];
  readonly enum?: readonly unknown[];
  readonly default?: unknown;
  readonly maxLength?: number;
  readonly maxItems?: number;
  readonly maxProperties?: number;
  readonly 'x-kubernetes-int-or-string'?: boolean;
  readonly 'x-kubernetes-preserve-unknown-fields'?: boolean;
  readonly 'x-kubernetes-embedded-resource'?: boolean;
  readonly 'x-kubernetes-list-type'?: string;
  readonly 'x-kubernetes-list-map-keys'?: readonly string[];
}

export type ScalarKind =
  | 'intOrString'
  | 'string'
  | 'bytes'
  | 'duration'
  | 'date'
  | 'dateTime'
  | 'double'
  | 'int'
  | 'bool';

export interface ShapeField {
  /** the name in JSON */
  readonly name: string;
  readonly shape: Shape;
}

/**
 * Bounds for cost estimates: `sizeMax` is the maximum number of elements or characters, and `sizeMin` is the minimum
 * length as JSON.
 */
interface Sized {
  readonly type: CelType;
  readonly nullable: boolean;
  readonly sizeMax: number;
  readonly sizeMin: number;
}

export interface ScalarShape extends Sized {
  readonly kind: ScalarKind;
}
export interface ListShape extends Sized {
  readonly kind: 'list';
  readonly element: Shape;
  readonly listType: string;
  /** the JSON names of the fields that identify an item (`x-kubernetes-list-map-keys`) */
  readonly keys: readonly string[];
}
export interface MapShape extends Sized {
  readonly kind: 'map';
  readonly value: Shape;
}
export interface ObjectShape extends Sized {
  readonly kind: 'object';
  /** fields by their escaped names */
  readonly fields: ReadonlyMap<string, ShapeField>;
  /** the JSON names of all properties, including those that CEL cannot read */
  readonly declared: readonly string[];
}
/** Finds a field by its escaped name. Reserved words also work without escaping: `self.namespace`. */
export const fieldNamed = ({ fields }: ObjectShape, name: string): ShapeField | undefined =>
  fields.get(name) ?? (reservedWords.has(name) ? fields.get(`__${name}__`) : undefined);

export type Shape = ScalarShape | ListShape | MapShape | ObjectShape;

export const requestBytesMax = 3 * 1024 * 1024;
const stringBytesMin = 2;

const scalar = (kind: ScalarKind, type: CelType, node: SchemaNode, sizeMax: number, sizeMin: number): ScalarShape => ({
  kind,
  type,
  nullable: node.nullable ?? false,
  sizeMax,
  sizeMin,
});

const stringShape = (node: SchemaNode): Shape => {
  const longest = requestBytesMax - 2;
  const length = node.maxLength === undefined ? undefined : Math.max(node.maxLength, 0);
  switch (node.format) {
    case 'byte':
      return scalar('bytes', bytesType, node, length ?? longest, stringBytesMin);
    case 'duration':
      return scalar('duration', durationType, node, 32, 3);
    case 'date':
      return scalar('date', timestampType, node, 12, 12);
    case 'date-time':
      return scalar('dateTime', timestampType, node, 32, 21);
    default: {
      const choices = (node.enum ?? []).filter((value) => typeof value === 'string');
      const enumMax = choices.length === 0 ? longest : choices.reduce((max, { length }) => Math.max(max, length), 0);
      // the size bound is in bytes, but maxLength counts code points, which have up to four bytes each
      return scalar('string', stringType, node, length === undefined ? enumMax : length * 4, stringBytesMin);
    }
  }
};

const text: SchemaNode = { type: 'string' };
const nameLengthMax = 253;

/** Adds kind, apiVersion, metadata.name and metadata.generateName. Returns `node` itself if it has them all. */
const withResourceProperties = (node: SchemaNode): SchemaNode => {
  const { kind, apiVersion, metadata } = node.properties ?? {};
  const { name, generateName } = metadata?.properties ?? {};
  const isComplete = [kind, apiVersion, name, generateName].every((property) => property?.type === 'string');
  if (isComplete && metadata?.type === 'object') return node;
  const capped = (property: SchemaNode | undefined, max: number): SchemaNode => ({
    type: 'string',
    maxLength: Math.min(property?.maxLength ?? max, max),
  });
  const names = { name: capped(name, nameLengthMax), generateName: capped(generateName, nameLengthMax - 1) };
  const properties = {
    ...node.properties,
    kind: text,
    apiVersion: text,
    metadata: { type: 'object', properties: names },
  };
  return { ...node, properties };
};

const objectShape = (node: SchemaNode, name: string): Shape => {
  const fields = new Map<string, ShapeField>();
  let sizeMin = 2;
  for (const [property, child] of Object.entries(node.properties ?? {})) {
    const escaped = escapeProperty(property);
    const shape = shapeOf(child, `${name}.${escaped ?? property}`, child['x-kubernetes-embedded-resource']);
    if (shape === undefined) continue;
    const required = node.required?.includes(property) ?? false;
    if (escaped !== undefined) fields.set(escaped, { name: property, shape });
    if (required && child.default === undefined) sizeMin += property.length + shape.sizeMin + 4;
  }
  const nullable = node.nullable ?? false;
  const declared = Object.keys(node.properties ?? {});
  return { kind: 'object', type: structType(name), nullable, fields, declared, sizeMax: 0, sizeMin };
};

const mapShape = (node: SchemaNode, values: SchemaNode, name: string): Shape | undefined => {
  const value = shapeOf(values, `${name}.@elem`, values['x-kubernetes-embedded-resource']);
  if (value === undefined) return undefined;
  const sizeMax = Math.max(node.maxProperties ?? Math.floor((requestBytesMax - 2) / (value.sizeMin + 6)), 0);
  const type = mapType(stringType, value.type);
  return { kind: 'map', type, nullable: node.nullable ?? false, value, sizeMax, sizeMin: 2 };
};

const listShape = (node: SchemaNode, items: SchemaNode, name: string): Shape | undefined => {
  const element = shapeOf(items, `${name}.@idx`, items['x-kubernetes-embedded-resource']);
  if (element === undefined) return undefined;
  const sizeMax = Math.max(node.maxItems ?? Math.floor((requestBytesMax - 2) / (element.sizeMin + 1)), 0);
  return {
    kind: 'list',
    type: listType(element.type),
    nullable: node.nullable ?? false,
    element,
    listType: node['x-kubernetes-list-type'] ?? 'atomic',
    keys: node['x-kubernetes-list-map-keys'] ?? [],
    sizeMax,
    sizeMin: 2,
  };
};

/**
 * Returns a schema's shape; undefined if CEL cannot use its values. `name` is the name of the type.
 * With `isResource`, kind, apiVersion and metadata.name exist even if they are not in the schema.
 */
export const shapeOf = (node: SchemaNode, name: string, isResource = false): Shape | undefined => {
  if (node['x-kubernetes-int-or-string'] === true) {
    const longest = node.maxLength === undefined ? requestBytesMax - 2 : Math.max(node.maxLength, 0) * 4;
    return scalar('intOrString', dynType, node, longest, 1);
  }
  const schema = isResource ? withResourceProperties(node) : node;
  switch (schema.type) {
    case 'array':
      return schema.items === undefined ? undefined : listShape(schema, schema.items, name);
    case 'object': {
      const values = schema.additionalProperties;
      if (!isResource && typeof values === 'object') return mapShape(schema, values, name);
      return objectShape(schema, name);
    }
    case 'string':
      return stringShape(schema);
    case 'boolean':
      return scalar('bool', boolType, schema, 0, 4);
    case 'number':
      return scalar('double', doubleType, schema, 0, 1);
    case 'integer':
      return scalar('int', intType, schema, 0, 1);
    default:
      return undefined;
  }
};

const shapedTypes: ReadonlySet<string | undefined> = new Set(['string', 'boolean', 'number', 'integer']);

/** True if `shapeOf` would return a shape. This check does not build the shape. */
export function hasShape(node: SchemaNode, isResource = false): boolean {
  if (node['x-kubernetes-int-or-string'] === true) return true;
  const { type, items, additionalProperties: values } = node;
  if (type === 'array') return items !== undefined && hasShape(items, items['x-kubernetes-embedded-resource']);
  if (type !== 'object') return shapedTypes.has(type);
  return isResource || typeof values !== 'object' || hasShape(values, values['x-kubernetes-embedded-resource']);
}

const collect = (shape: Shape, into: Map<string, ObjectShape>): void => {
  if (shape.kind === 'list') collect(shape.element, into);
  else if (shape.kind === 'map') collect(shape.value, into);
  else if (shape.kind === 'object') {
    into.set(shape.type.name, shape);
    for (const field of shape.fields.values()) collect(field.shape, into);
  }
};

/** Returns a lookup of the object types in a shape, for use in a CEL environment. */
export const structsOf = (shape: Shape): StructLookup => {
  const shapes = new Map<string, ObjectShape>();
  collect(shape, shapes);
  return (name): StructDeclaration | undefined => {
    const found = shapes.get(name);
    if (found === undefined) return undefined;
    return { type: found.type, field: (field) => fieldNamed(found, field)?.shape.type };
  };
};
