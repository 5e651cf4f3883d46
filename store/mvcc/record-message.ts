/**
 * Writes a record as etcd's protobuf message `mvccpb.KeyValue`. Memory, the database and range responses share these
 * bytes. Unlike the generated codec, it writes straight into a segment, which saves a copy.
 */
import { varintOf } from '../../wire/proto/wire-writer.ts';
import type { KeyValue } from './types.ts';

const tags = { key: 0x0a, createRevision: 0x10, modRevision: 0x18, version: 0x20, value: 0x2a, lease: 0x30 } as const;
/** six tags, two lengths of 5 bytes, three numbers of 8 bytes, and a lease of 10 bytes */
const overheadBytesMax = 50;

export const messageBytesMax = ({ key, value }: KeyValue): number => key.length + value.length + overheadBytesMax;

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
