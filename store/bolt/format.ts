/**
 * The file format of bbolt (https://github.com/etcd-io/bbolt), the database that etcd uses for its data and snapshots.
 * All numbers are little-endian. A file consists of pages of 4096 bytes. Longer content spills into `overflow` extra
 * pages. Each bucket is a B+ tree: leaf pages hold its entries, and branch pages hold the first key of each child page.
 *
 *     page      | id u64 | flags u16 | count u16 | overflow u32 | elements ... | keys and values ... |      16 bytes + ...
 *     leaf      | flags u32 (1: a bucket) | pos u32 | key size u32 | value size u32 |                      an element
 *     branch    | pos u32 | key size u32 | page u64 |                                                      an element
 *     meta      | magic u32 | version u32 | page size u32 | flags u32 | root page u64 | sequence u64 |
 *               | freelist page u64 | pages in use u64 | transaction u64 | FNV-1a of these fields u64 |
 *
 * `pos` is the offset from the element to its key; the value follows the key. Each bucket is an entry in the root tree.
 * The entry's value is the bucket's root page and sequence, both u64. A small bucket is stored inline: it has root page
 * 0, and its only leaf page (with its own header of 16 bytes) follows in the value.
 *
 * A file with the buckets `key` (three entries of 2,000 bytes) and `meta` (one of 3 bytes):
 *
 *     page 0  meta, transaction 2        ─┐ root page 6, freelist 2, 7 pages in use
 *     page 1  meta, transaction 1        ─┘ the newer valid one is used
 *     page 2  freelist, no entries
 *     page 3  leaf    a b               ◀─┐
 *     page 4  leaf    c                 ◀─┤
 *     page 5  branch  a → 3, c → 4 ───────┘◀─┐
 *     page 6  leaf    key  → root page 5 ────┘
 *                     meta → root page 0 | leaf page of 16 + 16 + 3 + ... bytes
 *
 * bolt-file.test.ts writes and reads this example.
 */
export const pageBytes = 4096;
export const pageHeaderBytes = 16;
export const elementBytes = 16;
export const bucketHeaderBytes = 16;
/** the maximum size of an inline bucket's page */
export const inlinePageBytesMax = pageBytes / 4;

export const pageFlag = { branch: 0x01, leaf: 0x02, meta: 0x04, freelist: 0x10 } as const;
export const bucketFlag = 0x01;
/** a freelist that lists at least this many pages stores its count in its first element, not in the page header */
export const freelistCountMax = 0xffff;
/** the freelist's page number if there is no freelist */
const noFreelist = 0xffff_ffff_ffff_ffffn;

const magic = 0xed0cdaed;
const formatVersion = 2;
const metaBytes = 64;

export interface BoltMeta {
  readonly pageBytes: number;
  readonly root: number;
  readonly freelist: number | undefined;
  /** the number of pages */
  readonly pageCount: number;
  readonly transaction: number;
}

const mask64 = 0xffff_ffff_ffff_ffffn;

/** The 64-bit FNV-1a hash. http://www.isthe.com/chongo/tech/comp/fnv/ */
export function fnv1a64(bytes: Uint8Array): bigint {
  let hash = 0xcbf29ce484222325n;
  for (const byte of bytes) hash = ((hash ^ BigInt(byte)) * 0x100000001b3n) & mask64;
  return hash;
}

/** Writes the header of a page, before its elements. */
export function writePageHeader(page: Buffer, id: number, flags: number, count: number, overflow: number): void {
  page.writeBigUInt64LE(BigInt(id), 0);
  page.writeUInt16LE(flags, 8);
  page.writeUInt16LE(count, 10);
  page.writeUInt32LE(overflow, 12);
}

export function encodeMetaPage(id: 0 | 1, meta: Omit<BoltMeta, 'pageBytes'>): Buffer {
  const page = Buffer.alloc(pageBytes);
  writePageHeader(page, id, pageFlag.meta, 0, 0);
  const body = page.subarray(pageHeaderBytes, pageHeaderBytes + metaBytes);
  body.writeUInt32LE(magic, 0);
  body.writeUInt32LE(formatVersion, 4);
  body.writeUInt32LE(pageBytes, 8);
  body.writeBigUInt64LE(BigInt(meta.root), 16);
  body.writeBigUInt64LE(meta.freelist === undefined ? noFreelist : BigInt(meta.freelist), 32);
  body.writeBigUInt64LE(BigInt(meta.pageCount), 40);
  body.writeBigUInt64LE(BigInt(meta.transaction), 48);
  body.writeBigUInt64LE(fnv1a64(body.subarray(0, 56)), 56);
  return page;
}

/** Decodes a meta page from at least its first 80 bytes. Returns a message if the page is damaged. */
export function decodeMetaPage(page: Buffer): BoltMeta | string {
  if (page.length < pageHeaderBytes + metaBytes) return 'it ends within its first page';
  const body = page.subarray(pageHeaderBytes, pageHeaderBytes + metaBytes);
  if (body.readUInt32LE(0) !== magic) return 'this is not a bbolt database';
  const version = body.readUInt32LE(4);
  if (version !== formatVersion) return `it has bbolt format ${version}, but only ${formatVersion} is supported`;
  if (fnv1a64(body.subarray(0, 56)) !== body.readBigUInt64LE(56)) return 'its meta page does not match its checksum';
  const freelist = body.readBigUInt64LE(32);
  return {
    pageBytes: body.readUInt32LE(8),
    root: Number(body.readBigUInt64LE(16)),
    freelist: freelist === noFreelist ? undefined : Number(freelist),
    pageCount: Number(body.readBigUInt64LE(40)),
    transaction: Number(body.readBigUInt64LE(48)),
  };
}

export interface BoltEntry {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}
