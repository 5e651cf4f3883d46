import { deflateRawSync, inflateRawSync } from 'node:zlib';

/**
 * Compressed data, kept in a string with one byte per character, which V8 stores most compactly.
 *
 * An object's older version is compressed with the next as zlib's dictionary, so it is about the size of their diff:
 *
 *   newest version      deflate(v3)                  1,100 bytes
 *   the one before it   deflate(v2, dictionary v3)      60 bytes
 */
export type Packed = string;

/**
 * One of several strings that are compressed together. Similar strings, such as the pods of a Deployment, then take
 * only about 200 bytes each. This is also ten times faster than compressing them one by one.
 */
export interface PackedTogether {
  readonly texts: Packed;
  readonly index: number;
}

/** zlib's window size: it uses only this many bytes at the end of a dictionary. */
const windowBytes = 32 * 1024;
const level = 4;
/** Reading one string unpacks its whole block, so a block must not grow with the list. */
const blockStringsMax = 64;
/** Separates the strings that are compressed together. Compact JSON never contains a line break. */
const separator = '\n';

const dictionaryOf = (text: string): Buffer => Buffer.from(text).subarray(-windowBytes);
const inflated = (packed: Packed): string => inflateRawSync(Buffer.from(packed, 'latin1')).toString();

export const pack = (text: string): Packed => deflateRawSync(text, { level }).toString('latin1');

/** Compresses JSON strings together, in blocks. */
export function packTogether(all: readonly string[]): PackedTogether[] {
  let texts = '';
  return all.map((_, i) => {
    const index = i % blockStringsMax;
    if (index === 0) texts = pack(all.slice(i, i + blockStringsMax).join(separator));
    return { texts, index };
  });
}

/** Caches the last unpacked block, because its strings are often read one after the other. */
let last: { readonly packed: Packed; readonly texts: readonly string[] } = { packed: '', texts: [] };

export function unpack(packed: Packed | PackedTogether): string {
  if (typeof packed === 'string') return inflated(packed);
  if (last.packed !== packed.texts) last = { packed: packed.texts, texts: inflated(packed.texts).split(separator) };
  return last.texts[packed.index] ?? '';
}

export const packWithDictionary = (text: string, newer: string): Packed =>
  deflateRawSync(text, { dictionary: dictionaryOf(newer) }).toString('latin1');
export const unpackWithDictionary = (packed: Packed, newer: string): string =>
  inflateRawSync(Buffer.from(packed, 'latin1'), { dictionary: dictionaryOf(newer) }).toString();
