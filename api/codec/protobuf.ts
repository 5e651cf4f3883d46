/**
 * `application/vnd.kubernetes.protobuf`: the four bytes `k8s\0`, then a runtime.Unknown with the type and the
 * object's own message.
 *
 *     6b 38 73 00 | 0a … TypeMeta{v1, ConfigMap} | 12 … the ConfigMap | 1a 00 | 22 00
 */
import protobuf from 'protobufjs/minimal.js';
import { gvkOfObject, schemaOf, apiVersionOf, type GroupVersionKind, type StructSchema } from '../schema/schema.ts';
import { decodeMessage, decodeRawJson, ProtobufError } from './protobuf-decode.ts';
import { encodeElement, encodeStruct } from './protobuf-encode.ts';

export { ProtobufError } from './protobuf-decode.ts';
export const protobufMediaType = 'application/vnd.kubernetes.protobuf';

const prefix = Uint8Array.of(0x6b, 0x38, 0x73, 0x00);

export const hasProtobufPrefix = (bytes: Uint8Array): boolean => prefix.every((byte, i) => bytes[i] === byte);

function knownSchema(gvk: GroupVersionKind): StructSchema {
  const schema = schemaOf(gvk);
  if (schema !== undefined) return schema;
  throw new ProtobufError(`no kind "${gvk.kind}" is registered for version "${apiVersionOf(gvk)}"`);
}

/** Encodes an object without the envelope. Throws for an unknown type. */
export const encodeMessage = (object: object, gvk: GroupVersionKind): Uint8Array =>
  encodeStruct(knownSchema(gvk), object as Record<string, unknown>);

/** Encodes one item as an `items` field, which can be appended to a list's message. `gvk` is the list's kind. */
export const encodeListItem = (item: object, gvk: GroupVersionKind): Uint8Array =>
  encodeElement(knownSchema(gvk), 'items', item);

export const lengthOf = (parts: readonly Uint8Array[]): number => parts.reduce((sum, { length }) => sum + length, 0);

/** Wraps a message, given in `parts`, into Kubernetes' protobuf envelope. */
export function envelopeOf(parts: readonly Uint8Array[], gvk: GroupVersionKind): Uint8Array[] {
  const writer = protobuf.Writer.create();
  writer.uint32(10).fork();
  writer.uint32(10).string(apiVersionOf(gvk)).uint32(18).string(gvk.kind);
  writer.ldelim();
  writer.uint32(18).uint32(lengthOf(parts));
  const end = protobuf.Writer.create().uint32(26).string('').uint32(34).string('').finish();
  return [prefix, writer.finish(), ...parts, end];
}

/** Encodes any known object, including lists, Status and options. Throws for an unknown type. */
export function encodeObject(object: unknown, gvk: GroupVersionKind): Uint8Array {
  const parts = envelopeOf([encodeMessage(object as object, gvk)], gvk);
  const bytes = new Uint8Array(lengthOf(parts));
  let at = 0;
  for (const part of parts) {
    bytes.set(part, at);
    at += part.length;
  }
  return bytes;
}

export interface ProtobufEnvelope {
  readonly apiVersion: string;
  readonly kind: string;
  readonly raw: Uint8Array;
  /** '' for protobuf; otherwise the type of `raw`, for example `application/json` */
  readonly contentType: string;
}

/** Reads only the envelope. Throws ProtobufError. */
export function decodeEnvelope(bytes: Uint8Array): ProtobufEnvelope {
  if (!hasProtobufPrefix(bytes)) {
    throw new ProtobufError('provided data does not appear to be a protobuf message, expected prefix [107 56 115 0]');
  }
  let apiVersion = '';
  let kind = '';
  let contentType = '';
  let raw: Uint8Array = new Uint8Array(0);
  try {
    const reader = protobuf.Reader.create(bytes.subarray(prefix.length));
    while (reader.pos < reader.len) {
      const tag = reader.uint32();
      if (tag === 10) {
        const meta = protobuf.Reader.create(reader.bytes());
        while (meta.pos < meta.len) {
          const inner = meta.uint32();
          if (inner === 10) apiVersion = meta.string();
          else if (inner === 18) kind = meta.string();
          else meta.skipType(inner & 7);
        }
      } else if (tag === 18) raw = reader.bytes();
      else if (tag === 34) contentType = reader.string();
      else reader.skipType(tag & 7);
    }
  } catch (error) {
    throw new ProtobufError('unexpected EOF', { cause: error });
  }
  return { apiVersion, kind, raw, contentType };
}

/** Decodes the message of an envelope, and adds apiVersion and kind. */
export function decodeRaw(raw: Uint8Array, gvk: GroupVersionKind): Record<string, unknown> {
  return { apiVersion: apiVersionOf(gvk), kind: gvk.kind, ...decodeMessage(knownSchema(gvk), raw, decodeEmbedded) };
}

/** Decodes bytes with the `k8s\0` prefix. Throws ProtobufError. */
export function decodeObject(bytes: Uint8Array): Record<string, unknown> {
  const { apiVersion, kind, raw } = decodeEnvelope(bytes);
  return decodeRaw(raw, gvkOfObject({ apiVersion, kind }));
}

/** Decodes an embedded object. Its first bytes tell whether it is JSON or protobuf. */
const decodeEmbedded = (bytes: Uint8Array): unknown =>
  hasProtobufPrefix(bytes) ? decodeObject(bytes) : decodeRawJson(bytes);

/**
 * Encodes a watch event for a protobuf stream: the WatchEvent has no `k8s\0` prefix and no envelope, but the object
 * inside it has both. In the stream, `frame` prefixes each event with its length (four bytes, big-endian).
 */
export const encodeWatchEvent = (type: string, object: unknown, gvk: GroupVersionKind): Uint8Array =>
  watchEventOf(type, encodeObject(object, gvk));

/** Like `encodeWatchEvent`, for an object that is already encoded. */
export function watchEventOf(type: string, object: Uint8Array): Uint8Array {
  const writer = protobuf.Writer.create();
  writer.uint32(10).string(type);
  writer.uint32(18).fork().uint32(10).bytes(object).ldelim();
  return writer.finish();
}

export function frame(message: Uint8Array): Uint8Array {
  const framed = new Uint8Array(4 + message.length);
  new DataView(framed.buffer).setUint32(0, message.length);
  framed.set(message, 4);
  return framed;
}
