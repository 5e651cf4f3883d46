/**
 * Writes and reads a record as etcd's protobuf message `mvccpb.KeyValue`. Memory, the database and range responses
 * share these bytes. The generated codec is slower: it would copy each record to write it, and create views of its
 * key and value to read it.
 */
import { latin1Of } from '../../base/text/latin1.ts';
import { WireReader } from '../../wire/proto/wire-reader.ts';
import { varintOf } from '../../wire/proto/wire-writer.ts';
import type { KeyName } from './key-name.ts';
import type { KeyValue, RecordNumbers } from './types.ts';

const tags = { key: 0x0a, createRevision: 0x10, modRevision: 0x18, version: 0x20, value: 0x2a, lease: 0x30 } as const;
/** six tags, two lengths of 5 bytes, three numbers of 8 bytes, and a lease of 10 bytes */
const overheadBytesMax = 50;
/** a tag, and 53 bits as a varint */
const numberBytesMax = 9;

/** A record that is already encoded, with the same bytes that `writeMessage` would write. */
export interface EncodedRecord extends RecordNumbers {
  readonly message: Uint8Array;
  readonly name: KeyName;
  readonly valueLength: number;
}

export const messageBytesMax = (record: KeyValue | EncodedRecord): number =>
  'message' in record ? record.message.length : record.key.length + record.value.length + overheadBytesMax;

/** Returns undefined if `writeMessage` would not write these bytes. Protobuf allows other encodings of a record. */
export function readMessage(message: Uint8Array, sub: number): EncodedRecord | undefined {
  const keyLength = numberAt(message, 0, tags.key);
  const keyAt = numberBytes(keyLength);
  let at = keyAt + keyLength;
  const createRevision = numberAt(message, at, tags.createRevision);
  at += numberBytes(createRevision);
  const modRevision = numberAt(message, at, tags.modRevision);
  at += numberBytes(modRevision);
  const version = numberAt(message, at, tags.version);
  at += numberBytes(version);
  const valueLength = numberAt(message, at, tags.value);
  at += numberBytes(valueLength) + valueLength;
  let lease = 0n;
  if (at < message.length && message[at] === tags.lease) {
    const reader = new WireReader(message);
    reader.pos = at + 1;
    lease = reader.int64Big();
    at = reader.pos;
  }
  if (at !== message.length) return undefined;
  const name = latin1Of(message, keyAt, keyAt + keyLength);
  return { message, name, valueLength, createRevision, modRevision, version, lease, sub };
}

/** Reads what `writeNumber` wrote at offset `from`. Returns 0 if anything else is there. */
function numberAt(message: Uint8Array, from: number, tag: number): number {
  const end = Math.min(message.length, from + numberBytesMax);
  if (from >= end || message[from] !== tag) return 0;
  let value = 0;
  for (let at = from + 1, weight = 1; at < end; at++, weight *= 128) {
    const byte = message[at]!;
    value += (byte & 127) * weight;
    if (byte < 128) return byte === 0 ? 0 : value;
  }
  return 0;
}

/** Writes the message at offset `from`, and returns the next offset. */
export function writeMessage(out: Uint8Array, from: number, record: KeyValue): number {
  let at = writeBytes(out, from, tags.key, record.key);
  at = writeNumber(out, at, tags.createRevision, record.createRevision);
  at = writeNumber(out, at, tags.modRevision, record.modRevision);
  at = writeNumber(out, at, tags.version, record.version);
  at = writeBytes(out, at, tags.value, record.value);
  if (record.lease === 0n) return at;
  out[at++] = tags.lease;
  for (const byte of varintOf(BigInt.asUintN(64, record.lease))) out[at++] = byte;
  return at;
}

/** the size of a number or length with its tag; protobuf leaves out a 0 */
export function numberBytes(value: number): number {
  if (value === 0) return 0;
  let size = 2;
  for (let limit = 128; value >= limit; limit *= 128) size++;
  return size;
}

function writeNumber(out: Uint8Array, from: number, tag: number, value: number): number {
  if (value === 0) return from;
  let at = from;
  let rest = value;
  out[at++] = tag;
  for (; rest >= 128; rest = Math.floor(rest / 128)) out[at++] = (rest & 127) | 128;
  out[at++] = rest;
  return at;
}

function writeBytes(out: Uint8Array, from: number, tag: number, bytes: Uint8Array): number {
  const { length } = bytes;
  const at = writeNumber(out, from, tag, length);
  if (length > 0) out.set(bytes, at);
  return at + length;
}
