import type { HeaderFields, HpackDecoder } from './hpack.ts';

const blocksMax = 32;
const blockBytesMax = 128;

/** Reads the header block of a request. Throws StreamError if it is invalid. */
export type ReadHead<Head> = (streamId: number, fields: HeaderFields) => Head;

/** A decoded header block that interprets the request's headers on demand. */
export class DecodedBlock<Head> {
  readonly fields: HeaderFields;
  readonly #read: ReadHead<Head>;
  #head: Head | undefined;

  constructor(fields: HeaderFields, read: ReadHead<Head>) {
    this.fields = fields;
    this.#read = read;
  }

  /** All requests with this block share the result, so do not change it. */
  head(streamId: number): Head {
    return (this.#head ??= this.#read(streamId, this.fields));
  }
}

function spells(bytes: Uint8Array, text: string): boolean {
  if (bytes.length !== text.length) return false;
  for (let i = 0; i < bytes.length; i++) if (bytes[i] !== text.charCodeAt(i)) return false;
  return true;
}

/** Caches header blocks, because most requests of a connection use the same few. Their meaning changes only with the table. */
export class HeadCache<Head> {
  readonly #decoder: HpackDecoder;
  readonly #read: ReadHead<Head>;
  readonly #known = new Map<string, DecodedBlock<Head>>();
  #tableChanges = 0;
  /** the last known block that came again; clients often repeat a request */
  #last: { readonly bytes: string; readonly decoded: DecodedBlock<Head> } | undefined;

  constructor(decoder: HpackDecoder, read: ReadHead<Head>) {
    this.#decoder = decoder;
    this.#read = read;
  }

  decode(block: Buffer): DecodedBlock<Head> {
    if (block.length > blockBytesMax) return new DecodedBlock(this.#decoder.decode(block), this.#read);
    const isCurrent = this.#tableChanges === this.#decoder.tableChanges;
    if (isCurrent && this.#last !== undefined && spells(block, this.#last.bytes)) return this.#last.decoded;
    const bytes = block.toString('latin1');
    const known = isCurrent ? this.#known.get(bytes) : undefined;
    this.#last = known && { bytes, decoded: known };
    if (known !== undefined) return known;
    const before = this.#decoder.tableChanges;
    const decoded = new DecodedBlock(this.#decoder.decode(block), this.#read);
    if (this.#tableChanges !== this.#decoder.tableChanges || this.#known.size >= blocksMax) {
      this.#known.clear();
      this.#tableChanges = this.#decoder.tableChanges;
    }
    if (before === this.#decoder.tableChanges) this.#known.set(bytes, decoded);
    return decoded;
  }
}
