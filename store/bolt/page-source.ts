import { closeSync, fstatSync, openSync, readSync } from 'node:fs';

/** The file is damaged at `offset`. */
export class BoltFileError extends Error {
  override name = 'BoltFileError';
  readonly file: string;
  readonly offset: number;
  constructor(file: string, offset: number, what: string) {
    super(`${file} is damaged at byte ${offset}: ${what}`);
    this.file = file;
    this.offset = offset;
  }
}

const blockBytes = 1024 * 1024;
const blocksMax = 16;

/** Reads pieces of a file through a cache of a few large blocks, because most reads are sequential. */
export class PageSource {
  readonly file: string;
  /** the size of the database in the file; a checksum may follow it */
  readonly bytes: number;
  readonly #descriptor: number;
  /** blocks by number, the most recently used at the end */
  readonly #blocks = new Map<number, Buffer>();

  /** `bytesOf` returns the database's size for a given file size */
  constructor(file: string, bytesOf: (size: number) => number = (size) => size) {
    this.file = file;
    this.#descriptor = openSync(file, 'r');
    this.bytes = bytesOf(fstatSync(this.#descriptor).size);
  }

  /** Throws BoltFileError if the file is too short. */
  read(offset: number, length: number): Buffer {
    if (offset + length > this.bytes)
      throw this.damaged(this.bytes, `it ends here, but should extend to byte ${offset + length}`);
    const block = Math.floor(offset / blockBytes);
    const within = offset - block * blockBytes;
    if (within + length <= blockBytes) return this.#block(block).subarray(within, within + length);
    return this.#readFile(offset, length);
  }

  damaged(offset: number, what: string): BoltFileError {
    return new BoltFileError(this.file, offset, what);
  }

  close(): void {
    closeSync(this.#descriptor);
  }

  #block(number: number): Buffer {
    let block = this.#blocks.get(number);
    if (block === undefined) {
      const offset = number * blockBytes;
      block = this.#readFile(offset, Math.min(blockBytes, this.bytes - offset));
      const [oldest] = this.#blocks.keys();
      if (this.#blocks.size >= blocksMax && oldest !== undefined) this.#blocks.delete(oldest);
    } else {
      this.#blocks.delete(number);
    }
    this.#blocks.set(number, block);
    return block;
  }

  #readFile(offset: number, length: number): Buffer {
    const bytes = Buffer.allocUnsafe(length);
    for (let have = 0; have < length;) {
      const got = readSync(this.#descriptor, bytes, have, length - have, offset + have);
      if (got === 0) throw this.damaged(offset + have, 'it ends here');
      have += got;
    }
    return bytes;
  }
}
