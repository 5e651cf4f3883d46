import { latin1Of } from '../../base/text/latin1.ts';
import { ConnectionError, errorCode } from './frame.ts';
import { decodeHuffman } from './huffman.ts';

/** RFC 7541, appendix A; the first index is 1 */
const staticTable: readonly (readonly [string, string])[] = [
  [':authority', ''], [':method', 'GET'], [':method', 'POST'], [':path', '/'], [':path', '/index.html'],
  [':scheme', 'http'], [':scheme', 'https'], [':status', '200'], [':status', '204'], [':status', '206'],
  [':status', '304'], [':status', '400'], [':status', '404'], [':status', '500'], ['accept-charset', ''],
  ['accept-encoding', 'gzip, deflate'], ['accept-language', ''], ['accept-ranges', ''], ['accept', ''],
  ['access-control-allow-origin', ''], ['age', ''], ['allow', ''], ['authorization', ''], ['cache-control', ''],
  ['content-disposition', ''], ['content-encoding', ''], ['content-language', ''], ['content-length', ''],
  ['content-location', ''], ['content-range', ''], ['content-type', ''], ['cookie', ''], ['date', ''], ['etag', ''],
  ['expect', ''], ['expires', ''], ['from', ''], ['host', ''], ['if-match', ''], ['if-modified-since', ''],
  ['if-none-match', ''], ['if-range', ''], ['if-unmodified-since', ''], ['last-modified', ''], ['link', ''],
  ['location', ''], ['max-forwards', ''], ['proxy-authenticate', ''], ['proxy-authorization', ''], ['range', ''],
  ['referer', ''], ['refresh', ''], ['retry-after', ''], ['server', ''], ['set-cookie', ''],
  ['strict-transport-security', ''], ['transfer-encoding', ''], ['user-agent', ''], ['vary', ''], ['via', ''],
  ['www-authenticate', ''],
]; // prettier-ignore

export const staticTableLength = staticTable.length;
/** a table entry's size is the length of its name and value plus this overhead (RFC 7541, section 4.1) */
export const entryOverheadBytes = 32;
export const headerTableBytes = 4096;

const broken = (message: string): ConnectionError => new ConnectionError(errorCode.compressionError, message);

interface TableEntry {
  readonly name: string;
  readonly value: string;
  readonly size: number;
}

/** A flat list (name, value, name, value, ...), in the order of the header block. */
export type HeaderFields = readonly string[];

/**
 * Decodes header blocks. Each direction of a connection needs its own decoder, because blocks depend on earlier ones.
 */
export class HpackDecoder {
  readonly #listBytesMax: number;
  /** the newest entry is last */
  readonly #dynamic: TableEntry[] = [];
  #dynamicBytes = 0;
  #tableBytesMax = headerTableBytes;
  /** counts changes of the dynamic table. Between two changes, identical blocks decode to identical fields */
  tableChanges = 0;
  #block: Uint8Array = new Uint8Array(0);
  #at = 0;

  /** A header list larger than `listBytesMax` (measured as in SETTINGS_MAX_HEADER_LIST_SIZE) ends the connection. */
  constructor(listBytesMax: number) {
    this.#listBytesMax = listBytesMax;
  }

  /**
   * Throws ConnectionError for an invalid block, because the dynamic table is then unknown, and no later block can be
   * decoded.
   */
  decode(block: Uint8Array): HeaderFields {
    this.#block = block;
    this.#at = 0;
    const fields: string[] = [];
    let listBytes = 0;
    while (this.#at < block.length) {
      const first = block[this.#at]!;
      if ((first & 0xe0) === 0x20) {
        if (fields.length > 0) throw broken('a table size update must come before the first field');
        this.#resize(this.#integer(5));
        continue;
      }
      const entry = this.#field(first);
      listBytes += entry.size;
      if (listBytes > this.#listBytesMax) {
        throw new ConnectionError(errorCode.enhanceYourCalm, `more than ${this.#listBytesMax} bytes of headers`);
      }
      fields.push(entry.name, entry.value);
    }
    return fields;
  }

  #field(first: number): TableEntry {
    if ((first & 0x80) !== 0) return this.#entry(this.#integer(7));
    const indexed = (first & 0x40) !== 0;
    const nameIndex = this.#integer(indexed ? 6 : 4);
    const name = nameIndex === 0 ? this.#string() : this.#entry(nameIndex).name;
    const value = this.#string();
    const entry = { name, value, size: name.length + value.length + entryOverheadBytes };
    if (indexed) this.#insert(entry);
    return entry;
  }

  #entry(index: number): TableEntry {
    const found = index <= staticTable.length ? staticEntries[index] : this.#dynamic.at(staticTable.length - index);
    if (found === undefined) throw broken(`there is no field ${index} in the table`);
    return found;
  }

  #insert(entry: TableEntry): void {
    this.tableChanges++;
    this.#dynamic.push(entry);
    this.#dynamicBytes += entry.size;
    this.#evict();
  }

  #resize(bytes: number): void {
    if (bytes > headerTableBytes) throw broken(`a table of ${bytes} bytes: more than the ${headerTableBytes} allowed`);
    this.tableChanges++;
    this.#tableBytesMax = bytes;
    this.#evict();
  }

  #evict(): void {
    let count = 0;
    while (this.#dynamicBytes > this.#tableBytesMax) this.#dynamicBytes -= this.#dynamic[count++]!.size;
    if (count > 0) this.#dynamic.splice(0, count);
  }

  /** RFC 7541, section 5.1 */
  #integer(prefixBits: number): number {
    const mask = (1 << prefixBits) - 1;
    const prefix = this.#byte() & mask;
    if (prefix < mask) return prefix;
    let value = prefix;
    for (let shift = 0; shift <= 21; shift += 7) {
      const byte = this.#byte();
      value += (byte & 0x7f) << shift;
      if ((byte & 0x80) === 0) return value;
    }
    throw broken('an integer is too large');
  }

  #string(): string {
    const huffman = (this.#block[this.#at]! & 0x80) !== 0;
    const length = this.#integer(7);
    const end = this.#at + length;
    if (end > this.#block.length) throw broken('a string is cut off');
    const bytes = this.#block.subarray(this.#at, end);
    this.#at = end;
    if (!huffman) return latin1Of(bytes);
    const text = decodeHuffman(bytes);
    if (text === undefined) throw broken('a string is not a valid Huffman code');
    return text;
  }

  #byte(): number {
    const byte = this.#block[this.#at++];
    if (byte === undefined) throw broken('the header block is cut off');
    return byte;
  }
}

/** the static table by HPACK index, which starts at 1 */
const staticEntries: readonly (TableEntry | undefined)[] = [
  undefined,
  ...staticTable.map(([name, value]) => ({ name, value, size: name.length + value.length + entryOverheadBytes })),
];

export type HeaderField = readonly [name: string, value: string];

// We build each block as a string with one character per byte, and convert it to bytes once.

/**
 * Encodes a field as a literal without indexing or Huffman coding. Use it for precomputed blocks and one-off values.
 */
export const literalField = (name: string, value: string): Buffer => Buffer.from(literalText(name, value), 'latin1');

/** Encodes a field as a literal that the peer adds to its dynamic table. */
export const indexedLiteralField = (name: string, value: string): Buffer =>
  Buffer.from(`\x40${stringText(name)}${stringText(value)}`, 'latin1');

/** Encodes the headers of a response as literals. */
export function answerBlock(status: number, fields: Iterable<HeaderField>): Buffer {
  let text = statusTexts.get(status) ?? `\x08${stringText(String(status))}`; // 8 is `:status`
  for (const [name, value] of fields) text += literalText(name, value);
  return Buffer.from(text, 'latin1');
}

/** Encodes request headers. A field from the static table takes one byte. A name from that table takes one or two. */
export function requestBlock(fields: Iterable<HeaderField>): Buffer {
  let text = '';
  for (const [name, value] of fields) {
    const index = staticTable.findIndex((entry) => entry[0] === name && entry[1] === value) + 1;
    text += index > 0 ? String.fromCharCode(0x80 | index) : `${nameText(name)}${stringText(value)}`;
  }
  return Buffer.from(text, 'latin1');
}

/** Encodes the name of a literal field without indexing, which the peer does not add to its dynamic table. */
function nameText(name: string): string {
  const index = staticTable.findIndex((entry) => entry[0] === name) + 1;
  if (index === 0) return `\0${stringText(name)}`;
  return index < 0x0f ? String.fromCharCode(index) : `\x0f${String.fromCharCode(index - 0x0f)}`;
}

/** statuses in the static table take one byte */
const statusTexts: ReadonlyMap<number, string> = new Map(
  staticTable.flatMap(([name, value], i) =>
    name === ':status' ? [[Number(value), String.fromCharCode(0x80 | (i + 1))] as const] : [],
  ),
);

const literalText = (name: string, value: string): string => `\0${stringText(name)}${stringText(value)}`;

/** Encodes a string literal (RFC 7541, section 5.2), including its length prefix (section 5.1). */
function stringText(text: string): string {
  const { length } = text;
  if (length < 0x7f) return String.fromCharCode(length) + text;
  let size = '\x7f';
  let rest = length - 0x7f;
  for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) size += String.fromCharCode((rest % 0x80) | 0x80);
  return size + String.fromCharCode(rest) + text;
}
