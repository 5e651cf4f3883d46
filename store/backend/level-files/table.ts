import { assert } from '../../../base/assert.ts';
import { WireError, WireReader } from '../../../wire/proto/wire.ts';
import type { BackendEntry } from '../backend.ts';
import { maskedCrcFits } from './masked-crc.ts';
import { unsnappy } from './snappy.ts';

/**
 * A table of LevelDB (.ldb, .sst): blocks of sorted entries, a filter, and two blocks whose values locate the others.
 *
 *     table    | blocks | filter | meta index | index | footer |
 *     block    | content | compression u8 (1: snappy) | crc u32 |
 *     content  | entries | restart points | their number u32 |
 *     entry    | bytes shared with the previous key | other bytes of the key | length of the value | key | value |
 *     key      | our key | type u8 (0: a deletion) | sequence number u56 |
 *     footer   | meta index: offset, size | index: offset, size | zeros | magic u64 |        the last 48 bytes
 *
 * Offsets, sizes and lengths are varints. https://github.com/google/leveldb/blob/main/doc/table_format.md
 */
const footerBytes = 48;
const trailerBytes = 5;
const tagBytes = 8;
const magic = 0xdb4775248b80fb57n;
const snappyCompressed = 1;

export interface TableEntry extends BackendEntry {
  /** of several entries with the same key, the one with the highest number counts */
  readonly sequence: number;
  readonly isDeletion: boolean;
}

export interface TableFault {
  readonly offset: number;
  readonly what: string;
}

interface Handle {
  readonly offset: number;
  readonly size: number;
}

const readHandle = (reader: WireReader): Handle => ({ offset: reader.uint64(), size: reader.uint64() });

/** The values are views of the block. The keys share buffers, because one per key takes twice as long. */
function entriesOf(table: Buffer, { offset, size }: Handle): TableEntry[] {
  const stored = table.subarray(offset, offset + size);
  const block = table[offset + size] === snappyCompressed ? unsnappy(stored) : stored;
  assert(block !== undefined, 'a block with the right checksum can be decompressed');
  const { buffer, byteOffset, length } = block;
  const end = length - 4 - 4 * block.readUInt32LE(length - 4);
  const reader = new WireReader(block);
  const entries: TableEntry[] = [];
  let keys = Buffer.alloc(0);
  let keysBuffer = keys.buffer;
  let keyAt = 0;
  let keyEnd = 0;
  while (reader.pos < end) {
    const shared = reader.uint32();
    const keyLength = shared + reader.uint32();
    const valueLength = reader.uint32();
    const previousKeys = keys;
    const previousAt = keyAt;
    if (keyEnd + keyLength > keys.length) {
      keys = Buffer.allocUnsafeSlow(Math.max(keyLength, length >>> 2));
      keysBuffer = keys.buffer;
      keyEnd = 0;
    }
    keyAt = keyEnd;
    for (let i = 0; i < keyLength; i++)
      keys[keyEnd++] = i < shared ? previousKeys[previousAt + i]! : block[reader.pos++]!;
    entries.push({
      key: new Uint8Array(keysBuffer, keyAt, keyLength - tagBytes),
      value: new Uint8Array(buffer, byteOffset + reader.pos, valueLength),
      sequence: keys.readUIntLE(keyEnd - tagBytes + 1, 6),
      isDeletion: keys[keyEnd - tagBytes] === 0,
    });
    reader.pos += valueLength;
  }
  return entries;
}

/** Reads the locations of the meta index and the index from the footer. */
function listsOf(table: Buffer): [Handle, Handle] {
  const footer = new WireReader(table.subarray(table.length - footerBytes));
  return [readHandle(footer), readHandle(footer)];
}

const listedIn = (table: Buffer, list: Handle): Handle[] =>
  entriesOf(table, list).map(({ value }) => readHandle(new WireReader(value)));

function firstFault(table: Buffer, blocks: readonly Handle[]): TableFault | undefined {
  for (const { offset, size } of blocks) {
    const trailer = offset + size;
    if (trailer + trailerBytes > table.length) return { offset, what: 'a block reaches beyond the file' };
    const fits = maskedCrcFits(table.subarray(offset, trailer + 1), table.readUInt32LE(trailer + 1));
    if (!fits) return { offset, what: 'a block does not match its checksum' };
  }
  return undefined;
}

/** Checks the checksum of each block and returns the first fault. */
export function tableFault(table: Buffer): TableFault | undefined {
  const footer = table.length - footerBytes;
  const atEnd = { offset: Math.max(0, footer), what: 'the table is cut off, or its end is damaged' };
  if (footer < 0 || table.readBigUInt64LE(table.length - 8) !== magic) return atEnd;
  try {
    const lists = listsOf(table);
    return (
      firstFault(table, lists) ??
      firstFault(
        table,
        lists.flatMap((list) => listedIn(table, list)),
      )
    );
  } catch (error) {
    if (error instanceof WireError) return atEnd;
    throw error;
  }
}

/** Yields the entries of a table without faults, in order and a block at a time. */
export function* tableEntries(table: Buffer): Generator<TableEntry[], void> {
  for (const block of listedIn(table, listsOf(table)[1])) yield entriesOf(table, block);
}
