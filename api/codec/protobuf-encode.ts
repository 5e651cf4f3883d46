/**
 * Encodes objects exactly like Kubernetes' generated Go code: fields in ascending order; non-pointer scalars and
 * structs always written, even if zero; repeated numbers unpacked; maps sorted by key.
 */
import protobuf from 'protobufjs/minimal.js';
import { goJson } from '../meta/go-text.ts';
import type { Writer } from 'protobufjs';
import { base64ToBytes } from '../meta/base64.ts';
import { parseMicroTime, parseTime } from '../meta/time.ts';
import type { SchemaField, StructSchema, TypeNode } from '../schema/schema.ts';
import { emptyMessage, jsonSchemaType, structOf } from '../schema/schema.ts';

const varint = 0;
const fixed64 = 1;
const delimited = 2;

const text = new TextEncoder();

const tag = (writer: Writer, number: number, wireType: number): Writer => writer.uint32((number << 3) | wireType);

type Json = Record<string, unknown>;

export function encodeStruct(schema: StructSchema, object: Json): Uint8Array {
  const writer = protobuf.Writer.create();
  writeStruct(writer, schema, object);
  return writer.finish();
}

/** Encodes one element of the list in field `name`, with its tag. */
export function encodeElement(schema: StructSchema, name: string, element: unknown): Uint8Array {
  const writer = protobuf.Writer.create();
  for (const wire of schema.wire) {
    if ('field' in wire && wire.field.name === name) writeField(writer, wire.number, wire.field, { [name]: [element] });
  }
  return writer.finish();
}

function writeStruct(writer: Writer, schema: StructSchema, object: Json): void {
  for (const wire of schema.wire) {
    if ('embedded' in wire) {
      tag(writer, wire.number, delimited).fork();
      writeStruct(writer, wire.embedded, object);
      writer.ldelim();
    } else writeField(writer, wire.number, wire.field, object);
  }
}

function writeField(writer: Writer, number: number, field: SchemaField, object: Json): void {
  const value = Object.hasOwn(object, field.name) ? object[field.name] : undefined;
  const { node } = field;
  const absent = value === undefined || value === null;
  if (node.kind === 'list' && !node.wrapped) {
    for (const item of absent ? [] : (value as unknown[])) writeValue(writer, number, node.element, item);
    return;
  }
  if (node.kind === 'map') {
    if (!absent) writeMap(writer, number, node.element, value as Json);
    return;
  }
  // a field is omitted only if it is a nil pointer, a nil slice or nil bytes
  if (absent && (field.fact.pointer || node.kind === 'bytes' || node.kind === 'list' || node.kind === 'any')) return;
  writeValue(writer, number, node, value);
}

function writeMap(writer: Writer, number: number, element: TypeNode, map: Json): void {
  for (const key of Object.keys(map).sort()) {
    tag(writer, number, delimited).fork();
    tag(writer, 1, delimited).string(key);
    writeValue(writer, 2, element, map[key]);
    writer.ldelim();
  }
}

/** Writes a value with its tag. Undefined and null become the type's zero value. */
function writeValue(writer: Writer, number: number, node: TypeNode, value: unknown): void {
  switch (node.kind) {
    case 'string':
      tag(writer, number, delimited).string(typeof value === 'string' ? value : '');
      return;
    case 'bool':
      tag(writer, number, varint).bool(value === true);
      return;
    case 'int32':
      tag(writer, number, varint).int32(typeof value === 'number' ? value : 0);
      return;
    case 'int64':
      tag(writer, number, varint).int64(typeof value === 'number' ? value : 0);
      return;
    case 'float64':
      tag(writer, number, fixed64).double(typeof value === 'number' ? value : 0);
      return;
    case 'bytes':
      tag(writer, number, delimited).bytes(base64ToBytes(typeof value === 'string' ? value : ''));
      return;
    default:
      tag(writer, number, delimited).fork();
      writeMessage(writer, node, value);
      writer.ldelim();
  }
}

type MessageNode = Exclude<TypeNode, { kind: 'string' | 'bool' | 'int32' | 'int64' | 'float64' | 'bytes' }>;

/** Writes the body of a value that is encoded as a nested message. */
function writeMessage(writer: Writer, node: MessageNode, value: unknown): void {
  switch (node.kind) {
    case 'struct':
      writeStruct(writer, structOf(node.name), (value ?? {}) as Json);
      return;
    case 'quantity':
      tag(writer, 1, delimited).string(typeof value === 'string' ? value : '0');
      return;
    case 'intOrString':
      writeIntOrString(writer, value);
      return;
    case 'time':
    case 'microTime':
      writeTime(writer, node.kind, value);
      return;
    case 'list':
      for (const item of (value ?? []) as unknown[]) writeValue(writer, 1, node.element, item);
      return;
    case 'schemaOr':
      writeSchemaOr(writer, node, value);
      return;
    case 'fieldsV1':
    case 'rawExtension':
      if (value !== undefined && value !== null) tag(writer, 1, delimited).bytes(text.encode(goJson(value)));
      return;
    default:
      if (node.go !== emptyMessage) throw new Error(`a ${node.go} has no protobuf form`);
  }
}

const jsonSchema: TypeNode = { kind: 'struct', name: jsonSchemaType, go: 'v1.JSONSchemaProps' };

/** Writes a union such as JSONSchemaPropsOrBool. Its protobuf fields 1 and 2 are (bool, schema) or (schema, list). */
function writeSchemaOr(writer: Writer, { other }: TypeNode & { kind: 'schemaOr' }, value: unknown): void {
  const isSchema = value !== null && typeof value === 'object' && !Array.isArray(value);
  if (other === 'bool') tag(writer, 1, varint).bool(value === true || isSchema);
  if (isSchema) writeValue(writer, other === 'bool' ? 2 : 1, jsonSchema, value);
  else if (Array.isArray(value)) {
    const element: TypeNode = other === 'strings' ? { kind: 'string', go: 'string' } : jsonSchema;
    for (const item of value as unknown[]) writeValue(writer, 2, element, item);
  }
}

function writeIntOrString(writer: Writer, value: unknown): void {
  const isText = typeof value === 'string';
  tag(writer, 1, varint).int64(isText ? 1 : 0);
  tag(writer, 2, varint).int32(typeof value === 'number' ? value : 0);
  tag(writer, 3, delimited).string(isText ? value : '');
}

/** Writes a time. The zero time is an empty message. */
function writeTime(writer: Writer, kind: 'time' | 'microTime', value: unknown): void {
  if (typeof value !== 'string') return;
  const { seconds, nanos } = kind === 'microTime' ? parseMicroTime(value) : parseTime(value);
  tag(writer, 1, varint).int64(seconds);
  tag(writer, 2, varint).int32(kind === 'microTime' ? nanos - (nanos % 1000) : 0);
}
