import { entryOverheadBytes, headerTableBytes, indexedLiteralField, requestBlock, staticTableLength } from './hpack.ts';
import type { HeaderField } from './hpack.ts';

/** the most entries that we add to the dynamic table; with more, an index would need two bytes */
const entriesMax = 0x7e - staticTableLength;
/** fields that most requests of a connection share */
const shared: ReadonlySet<string> = new Set([':authority', 'accept', 'authorization', 'content-type', 'user-agent']);

/**
 * Encodes request header fields with HPACK.
 * Fields that most requests share are added to the peer's dynamic table, and then take one byte each.
 */
export class FieldTable {
  /** maps a field's name and value to its entry number, counted in the order of insertion */
  readonly #entries = new Map<string, number>();
  #bytes = 0;

  /** `usesTable` allows the use of the peer's dynamic table. After a call with false, all calls must pass false. */
  encode(fields: readonly HeaderField[], usesTable: boolean): Buffer {
    if (!usesTable) return requestBlock(fields);
    const parts: Buffer[] = [];
    let plain: HeaderField[] = [];
    const closePlain = (): void => {
      if (plain.length > 0) parts.push(requestBlock(plain));
      plain = [];
    };
    for (const field of fields) {
      const encoded = shared.has(field[0]) ? this.#shared(field) : undefined;
      if (encoded === undefined) plain.push(field);
      else {
        closePlain();
        parts.push(encoded);
      }
    }
    closePlain();
    return Buffer.concat(parts);
  }

  /** Encodes a shared field through the dynamic table. Undefined if the table has no room for the field. */
  #shared([name, value]: HeaderField): Buffer | undefined {
    const key = `${name}:${value}`;
    const known = this.#entries.get(key);
    // the newest entry has the lowest index
    if (known !== undefined) return Buffer.of(0x80 | (staticTableLength + this.#entries.size - known));
    const bytes = this.#bytes + name.length + value.length + entryOverheadBytes;
    // entries are never evicted, so that their numbers stay valid
    if (bytes > headerTableBytes || this.#entries.size === entriesMax) return undefined;
    this.#bytes = bytes;
    this.#entries.set(key, this.#entries.size);
    return indexedLiteralField(name, value);
  }
}
