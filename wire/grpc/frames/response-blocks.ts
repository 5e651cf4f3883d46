import type { GrpcCode } from '../server.ts';
import { indexedLiteralField, literalField } from '../../http2/hpack.ts';

const status200 = Buffer.of(0x88);
const contentType = ['content-type', 'application/grpc'] as const;
const statusOk = ['grpc-status', '0'] as const;

const literalHeaders = Buffer.concat([status200, literalField(...contentType)]);
const literalTrailers = literalField(...statusOk);
const firstHeaders = Buffer.concat([status200, indexedLiteralField(...contentType)]);
const firstTrailers = indexedLiteralField(...statusOk);
/** The newest entry of the dynamic table has the index 62. */
const laterTrailers = Buffer.of(0x80 | 62);
const headersAtNewest = Buffer.of(0x88, 0x80 | 62);
const headersAtSecond = Buffer.of(0x88, 0x80 | 63);

/**
 * Makes the header blocks of responses. All successful responses have the same headers and trailers. These are added to
 * the client's HPACK table once; after that, the headers take two bytes and the trailers one. All other blocks are
 * literals, which do not change the table. Send the blocks in the order in which this class returned them.
 */
export class ResponseBlocks {
  #headersKnown = false;
  #trailersKnown = false;

  /** `usesTable` allows the use of the client's dynamic table. Once false, it must stay false. */
  headers(usesTable: boolean): Buffer {
    if (!usesTable) return literalHeaders;
    if (this.#headersKnown) return this.#trailersKnown ? headersAtSecond : headersAtNewest;
    this.#headersKnown = true;
    return firstHeaders;
  }

  okTrailers(usesTable: boolean): Buffer {
    // Add grpc-status to the table only after content-type, because the constant indexes above assume that order.
    if (!usesTable || !this.#headersKnown) return literalTrailers;
    if (this.#trailersKnown) return laterTrailers;
    this.#trailersKnown = true;
    return firstTrailers;
  }
}

/** Some clients refuse header blocks of more than 8 KiB. */
const messageBytesMax = 6_000;

/** Encodes `grpc-message` as percent-encoded UTF-8. */
const percentEncoded = (text: string): string =>
  Buffer.from(text)
    .toString('latin1')
    .replace(/[^ -$&-~]/g, (byte) => `%${byte.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`);

/** Truncates a message that is too long. */
function shortened(text: string): string {
  const encoded = percentEncoded(text);
  if (encoded.length <= messageBytesMax) return encoded;
  return shortened(text.slice(0, Math.floor((text.length * messageBytesMax) / encoded.length)));
}

/** Returns the trailers for an error. If `alone`, no headers were sent yet, so the block includes them too. */
export function errorTrailers(code: GrpcCode, message: string, alone: boolean): Buffer {
  return Buffer.concat([
    ...(alone ? [literalHeaders] : []),
    literalField('grpc-status', String(code)),
    ...(message === '' ? [] : [literalField('grpc-message', shortened(message))]),
  ]);
}
