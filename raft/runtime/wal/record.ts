import { crc32c, flippedByte } from '../../../base/crypto/crc32c.ts';

/**
 * A segment is a header and then records; all numbers are little-endian. The last segment may end with zeros.
 *
 *     segment:  | magic "KUORWAL1" | version u32 | salt u32 | sequence u64 | firstIndex u64 | zero u32 | crc u32 |   40 bytes
 *     record:   | magic u16 | type u8 | check u8 | length u32 | unsyncedFrom u32 | crc u32 | payload ... |       16 + length
 *
 * `check` is a checksum of the header, so that a damaged length is not mistaken for a record that was cut off.
 * `unsyncedFrom` is the first offset that was not synced when the record was written; all records before that offset
 * were acknowledged. This field distinguishes corruption (a later record shows that the bad one was synced) from a torn
 * write (the disk wrote parts of one unsynced batch out of order). `salt` seeds the records' CRCs, so that WAL data
 * inside a client's value is not mistaken for records.
 */

export const recordType = { metadata: 1, mark: 2, hardState: 3, entries: 4 } as const;
export type RecordType = (typeof recordType)[keyof typeof recordType];

export const segmentHeaderBytes = 40;
export const recordHeaderBytes = 16;
export const walFormatVersion = 1;
const segmentMagic = Buffer.from('KUORWAL1', 'latin1');
const recordMagic = 0x4b57;
export const recordMagicBytes = Buffer.from([0x57, 0x4b]);
/** No entry is larger than this, so a longer record is damaged. */
const recordBytesMax = 256 * 1024 * 1024;

export interface SegmentHeader {
  readonly version: number;
  readonly salt: number;
  readonly sequence: number;
  readonly firstIndex: number;
}

export function encodeSegmentHeader(header: SegmentHeader): Buffer {
  const out = Buffer.alloc(segmentHeaderBytes);
  segmentMagic.copy(out, 0);
  out.writeUInt32LE(header.version, 8);
  out.writeUInt32LE(header.salt, 12);
  out.writeBigUInt64LE(BigInt(header.sequence), 16);
  out.writeBigUInt64LE(BigInt(header.firstIndex), 24);
  out.writeUInt32LE(crc32c(out.subarray(0, 36)), 36);
  return out;
}

/** Returns undefined if the header is damaged, or if the file is not a segment. */
export function decodeSegmentHeader(bytes: Buffer): SegmentHeader | undefined {
  if (bytes.length < segmentHeaderBytes || !bytes.subarray(0, 8).equals(segmentMagic)) return undefined;
  if (crc32c(bytes.subarray(0, 36)) !== bytes.readUInt32LE(36)) return undefined;
  return {
    version: bytes.readUInt32LE(8),
    salt: bytes.readUInt32LE(12),
    sequence: Number(bytes.readBigUInt64LE(16)),
    firstIndex: Number(bytes.readBigUInt64LE(24)),
  };
}

function headerCheck(bytes: Buffer, at: number): number {
  let sum = 0x5a;
  // byte 3 is the checksum itself
  for (let i = at; i < at + 12; i++) if (i !== at + 3) sum = (sum * 31 + bytes[i]!) & 0xff;
  return sum;
}

function recordCrc(bytes: Buffer, at: number, length: number, salt: number): number {
  const header = crc32c(bytes, salt, at, at + 12);
  return crc32c(bytes, header, at + recordHeaderBytes, at + recordHeaderBytes + length);
}

/** A RecordWriter reuses a buffer of up to this size. */
const keptBytesMax = 512 * 1024;
/** When its buffer grows, it leaves room for a hard state, so that large entries are not copied again. */
const slackBytes = 1024;

/** Collects the records of one write in a buffer. To add one, call `open`, write its payload, and call `seal`. */
export class RecordWriter {
  bytes = Buffer.alloc(0);
  /** another view of `bytes`. Its methods take a fraction of the time of Buffer's, which check their arguments */
  view = new DataView(this.bytes.buffer);
  #recordAt = 0;
  #end = 0;
  #salt = 0;
  #unsyncedFrom = 0;

  get length(): number {
    return this.#end;
  }

  /** Starts a write. It overwrites the bytes of the previous write. */
  begin(salt: number, unsyncedFrom: number): void {
    this.#salt = salt;
    this.#unsyncedFrom = unsyncedFrom;
    this.#end = 0;
  }

  /** Adds a record, and returns the offset of its payload. `bytes` and `view` may be new objects afterwards. */
  open(payloadBytes: number): number {
    this.#reserve(recordHeaderBytes + payloadBytes);
    this.#recordAt = this.#end;
    this.#end += recordHeaderBytes + payloadBytes;
    return this.#recordAt + recordHeaderBytes;
  }

  /** Writes the header of the newest record. */
  seal(type: RecordType): void {
    const { bytes, view } = this;
    const at = this.#recordAt;
    const length = this.#end - at - recordHeaderBytes;
    view.setUint16(at, recordMagic, true);
    bytes[at + 2] = type;
    view.setUint32(at + 4, length, true);
    view.setUint32(at + 8, this.#unsyncedFrom, true);
    bytes[at + 3] = headerCheck(bytes, at);
    view.setUint32(at + 12, recordCrc(bytes, at, length, this.#salt), true);
  }

  /** Returns the records, followed by `zeros` zero bytes. The result is valid until the next `begin`. */
  finish(zeros = 0): Uint8Array {
    this.#reserve(zeros);
    const all = new Uint8Array(this.view.buffer, 0, this.#end + zeros);
    if (zeros > 0) all.fill(0, this.#end);
    if (this.bytes.length > keptBytesMax) this.#use(Buffer.alloc(0));
    return all;
  }

  #reserve(more: number): void {
    if (this.#end + more <= this.bytes.length) return;
    const larger = Buffer.allocUnsafeSlow(2 * this.#end + more + slackBytes);
    this.bytes.copy(larger, 0, 0, this.#end);
    this.#use(larger);
  }

  #use(bytes: Buffer<ArrayBuffer>): void {
    this.bytes = bytes;
    this.view = new DataView(bytes.buffer);
  }
}

export interface ReadRecord {
  readonly type: number;
  readonly unsyncedFrom: number;
  readonly payload: Buffer;
  readonly end: number;
}

export type RecordFault = 'short' | 'bad header' | 'bad checksum';

/** Returns the record at `at`, or the reason why it is invalid. */
export function readRecord(bytes: Buffer, at: number, salt: number): ReadRecord | RecordFault {
  if (at + recordHeaderBytes > bytes.length) return 'short';
  if (bytes.readUInt16LE(at) !== recordMagic || bytes[at + 3] !== headerCheck(bytes, at)) return 'bad header';
  const length = bytes.readUInt32LE(at + 4);
  if (length > recordBytesMax) return 'bad header';
  const end = at + recordHeaderBytes + length;
  if (end > bytes.length) return 'short';
  if (recordCrc(bytes, at, length, salt) !== bytes.readUInt32LE(at + 12)) return 'bad checksum';
  const payload = bytes.subarray(at + recordHeaderBytes, end);
  return { type: bytes[at + 2]!, unsyncedFrom: bytes.readUInt32LE(at + 8), payload, end };
}

/** If one flipped bit explains the bad record at `at`, returns the offset of that bit's byte; otherwise undefined. */
export function findFlippedByte(bytes: Buffer, at: number, salt: number): number | undefined {
  for (let bit = 0; bit < recordHeaderBytes * 8 && at + recordHeaderBytes <= bytes.length; bit++) {
    const byte = at + (bit >> 3);
    bytes[byte]! ^= 1 << (bit & 7);
    const isSound = typeof readRecord(bytes, at, salt) !== 'string';
    bytes[byte]! ^= 1 << (bit & 7);
    if (isSound) return byte;
  }
  if (readRecord(bytes, at, salt) !== 'bad checksum') return undefined;
  const length = bytes.readUInt32LE(at + 4);
  const difference = (recordCrc(bytes, at, length, salt) ^ bytes.readUInt32LE(at + 12)) >>> 0;
  const found = flippedByte(length, difference);
  return found < 0 ? undefined : at + recordHeaderBytes + found;
}
