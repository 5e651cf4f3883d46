import { ImageError } from './image-error.ts';
import {
  blockBytes,
  extensionBytesMax,
  isZeroBlock,
  paddingOf,
  parseBlock,
  parseRecords,
  withRecords,
} from './tar-format.ts';
import type { TarHeader } from './tar-format.ts';

export interface TarVisitor {
  /** Called for each entry. `header.size` is the length of the content that follows; 0 except for regular files. */
  entry(header: TarHeader): void;
  /** Called with each part of the current entry's content, including its padding to a full block. */
  content(part: Buffer): void;
}

/** A streaming tar parser. It accepts the archive in chunks of any length. */
export class TarParser {
  readonly #visitor: TarVisitor;
  /** an incomplete header block, or the content of an extension header */
  #held: Buffer = Buffer.alloc(0);
  #extension: { readonly type: string; readonly size: number } | undefined;
  #records = new Map<string, string>();
  /** the bytes of the current entry's content that are still to come, including its padding */
  #contentLeft = 0;
  #padding = 0;
  #ended = false;

  constructor(visitor: TarVisitor) {
    this.#visitor = visitor;
  }

  push(chunk: Buffer): void {
    let rest = chunk;
    while (rest.length > 0 && !this.#ended) {
      if (this.#contentLeft > 0) {
        const part = rest.subarray(0, this.#contentLeft);
        this.#visitor.content(part);
        this.#contentLeft -= part.length;
        rest = rest.subarray(part.length);
        continue;
      }
      const extension = this.#extension;
      const wanted = extension === undefined ? blockBytes : extension.size + paddingOf(extension.size);
      const part = rest.subarray(0, wanted - this.#held.length);
      // copy the part, because the caller may reuse its chunk
      const held = Buffer.concat([this.#held, part]);
      rest = rest.subarray(part.length);
      this.#held = held.length < wanted ? held : Buffer.alloc(0);
      if (held.length < wanted) return;
      if (extension === undefined) this.#header(held);
      else this.#extend(extension, held);
    }
  }

  /** Throws if the archive is incomplete. Missing padding after the last file is accepted, as umoci omits it. */
  end(): void {
    if (this.#contentLeft > 0 && this.#contentLeft <= this.#padding) {
      this.#visitor.content(Buffer.alloc(this.#contentLeft));
      this.#contentLeft = 0;
    }
    if (this.#contentLeft > 0 || this.#held.length > 0 || this.#extension !== undefined) {
      throw new ImageError('invalid', 'the archive ends in the middle of a file');
    }
  }

  #extend({ type, size }: { type: string; size: number }, content: Buffer): void {
    this.#extension = undefined;
    const value = content.subarray(0, size);
    if (type === 'x') for (const [key, record] of parseRecords(value)) this.#records.set(key, record);
    const name = (): string => value.toString('latin1').replace(/\0.*$/s, '');
    if (type === 'L') this.#records.set('path', name());
    if (type === 'K') this.#records.set('linkpath', name());
  }

  #header(block: Buffer): void {
    if (isZeroBlock(block)) {
      this.#ended = true;
      return;
    }
    const plain = parseBlock(block);
    if ('xgLK'.includes(plain.type)) {
      if (plain.size < 0 || plain.size > extensionBytesMax)
        throw new ImageError('invalid', 'the archive has an oversized tar header');
      if (plain.size > 0) this.#extension = plain;
      return;
    }
    const header = withRecords(plain, this.#records);
    this.#records = new Map();
    if (header.size < 0) throw new ImageError('invalid', `a file in the archive has a negative size: ${header.path}`);
    const size = header.type === '0' ? header.size : 0;
    this.#padding = paddingOf(size);
    this.#contentLeft = size + this.#padding;
    this.#visitor.entry({ ...header, size });
  }
}
