import { latin1Of } from '../../base/text/latin1.ts';
import type { HeaderFields, HpackDecoder } from './hpack.ts';

const blocksMax = 32;
const blockBytesMax = 128;

/** Reads the header block of a request. Throws StreamError if it is invalid. */
export type ReadHead<Head> = (streamId: number, fields: HeaderFields) => Head;

/** An HPACK-decoded header block. Its fields are parsed into a `Head` on first use. */
export class DecodedBlock<Head> {
  readonly fields: HeaderFields;
  readonly #read: ReadHead<Head>;
  #head: Head | undefined;

  constructor(fields: HeaderFields, read: ReadHead<Head>) {
    this.fields = fields;
    this.#read = read;
  }

  /** Do not modify the result, because all requests with this block share it. */
  head(streamId: number): Head {
    return (this.#head ??= this.#read(streamId, this.fields));
  }
}

/**
 * Caches decoded header blocks, because a connection's requests mostly repeat a few blocks.
 * A block decodes to the same fields until the dynamic table changes.
 */
export class HeadCache<Head> {
  readonly #decoder: HpackDecoder;
  readonly #read: ReadHead<Head>;
  readonly #known = new Map<string, DecodedBlock<Head>>();
  #tableChanges = 0;

  constructor(decoder: HpackDecoder, read: ReadHead<Head>) {
    this.#decoder = decoder;
    this.#read = read;
  }

  decode(block: Buffer): DecodedBlock<Head> {
    if (block.length > blockBytesMax) return new DecodedBlock(this.#decoder.decode(block), this.#read);
    const bytes = latin1Of(block);
    if (this.#tableChanges === this.#decoder.tableChanges) {
      const known = this.#known.get(bytes);
      if (known !== undefined) return known;
    }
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
