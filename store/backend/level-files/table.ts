import { assert } from '../../../base/assert.ts';
import { WireError, WireReader } from '../../../wire/proto/wire-reader.ts';
import { maskedCrcFits } from './masked-crc.ts';
import { unsnappy } from './snappy.ts';

/**
 * A table of LevelDB (.ldb, .sst): blocks of sorted entries, a filter, and two indexes that locate these blocks.
 *
 *     table    | blocks | filter | meta index | index | footer |
 *     block    | content | compression u8 (1: snappy) | crc u32 |
 *     content  | entries | restart points | restart count u32 |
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

export interface TableFault {
  readonly offset: number;
  readonly what: string;
}

export interface Handle {
  readonly offset: number;
  readonly size: number;
}

const readHandle = (reader: WireReader): Handle => ({ offset: reader.uint64(), size: reader.uint64() });

const noBytes = new Uint8Array(0);

/**
 * Iterates over a block's entries. It reuses its memory, so `key` and `value` are valid only until the cursor moves.
 */
export class BlockCursor {
  key: Uint8Array = noBytes;
  value: Uint8Array = noBytes;
  /** the current key, followed by its 8-byte tag (type and sequence number) */
  #tagged = Buffer.alloc(0);
  #decompressed = Buffer.alloc(0);
  #reader = new WireReader(noBytes);
  #entriesEnd = 0;

  /** if several entries have the same key, the one with the highest sequence number is the newest */
  get sequence(): number {
    return this.#tagged.readUIntLE(this.key.length + 1, 6);
  }

  get isDeletion(): boolean {
    return this.#tagged[this.key.length] === 0;
  }

  /** Positions the cursor before a block's first entry. The caller must have verified the block's checksum. */
  open(table: Buffer, { offset, size }: Handle): void {
    const stored = table.subarray(offset, offset + size);
    const block = table[offset + size] === snappyCompressed ? unsnappy(stored, this.#allocate) : stored;
    assert(block !== undefined, 'a block with a valid checksum must be valid Snappy data');
    this.#entriesEnd = block.length - 4 - 4 * block.readUInt32LE(block.length - 4);
    this.#reader = new WireReader(block);
  }

  /** Returns false at the end of the block. */
  next(): boolean {
    const reader = this.#reader;
    if (reader.pos >= this.#entriesEnd) return false;
    const shared = reader.uint32();
    const taggedLength = shared + reader.uint32();
    const valueLength = reader.uint32();
    if (taggedLength > this.#tagged.length) this.#tagged = Buffer.concat([this.#tagged], taggedLength);
    const tagged = this.#tagged;
    if (taggedLength !== this.key.length + tagBytes) this.key = tagged.subarray(0, taggedLength - tagBytes);
    for (let i = shared; i < taggedLength; i++) tagged[i] = reader.bytes[reader.pos++]!;
    this.value = reader.view(valueLength);
    return true;
  }

  readonly #allocate = (bytes: number): Buffer => {
    if (bytes > this.#decompressed.length) this.#decompressed = Buffer.allocUnsafe(bytes);
    return this.#decompressed.subarray(0, bytes);
  };
}

/** Reads the locations of the meta index and the index from the footer. */
function listsOf(table: Buffer): [Handle, Handle] {
  const footer = new WireReader(table.subarray(table.length - footerBytes));
  return [readHandle(footer), readHandle(footer)];
}

function listedIn(table: Buffer, list: Handle): Handle[] {
  const cursor = new BlockCursor();
  const handles: Handle[] = [];
  cursor.open(table, list);
  while (cursor.next()) handles.push(readHandle(new WireReader(cursor.value)));
  return handles;
}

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

/** Returns the locations of the data blocks. The table must have passed `tableFault`. */
export const dataBlocks = (table: Buffer): Handle[] => listedIn(table, listsOf(table)[1]);
