import { createInflate, type Inflate } from 'node:zlib';
import { lengthPrefixed } from '../../../base/http/spdy-frames.ts';

const names =
  'options head post put delete trace accept accept-charset accept-encoding accept-language accept-ranges age allow ' +
  'authorization cache-control connection content-base content-encoding content-language content-length ' +
  'content-location content-md5 content-range content-type date etag expect expires from host if-match ' +
  'if-modified-since if-none-match if-range if-unmodified-since last-modified location max-forwards pragma ' +
  'proxy-authenticate proxy-authorization range referer retry-after server te trailer transfer-encoding upgrade ' +
  'user-agent vary via warning www-authenticate method get status 200_OK version HTTP/1.1 url public set-cookie ' +
  'keep-alive origin';
const texts =
  '100101201202205206300302303304305306307402405406407408409410411412413414415416417502504505' +
  '203 Non-Authoritative Information204 No Content301 Moved Permanently400 Bad Request401 Unauthorized403 Forbidden' +
  '404 Not Found500 Internal Server Error501 Not Implemented503 Service Unavailable' +
  'Jan Feb Mar Apr May Jun Jul Aug Sept Oct Nov Dec 00:00:00 Mon, Tue, Wed, Thu, Fri, Sat, Sun, GMT' +
  'chunked,text/html,image/png,image/jpg,image/gif,application/xml,application/xhtml+xml,text/plain,text/javascript,' +
  'publicprivatemax-age=gzip,deflate,sdchcharset=utf-8charset=iso-8859-1,utf-,*,enq=0.';

/** The compression dictionary of SPDY/3 (draft 3.1, section 2.6.10.1). */
export const spdyDictionary: Buffer = Buffer.concat([
  ...names.split(' ').map((name) => lengthPrefixed(name.replace('_', ' '))),
  Buffer.from(texts),
]);

const headerBytesMax = 64 * 1024;

/** Reads the header blocks of one connection in order, because they share one compression state. */
export class SpdyHeaderReader {
  readonly #inflate: Inflate = createInflate({ dictionary: spdyDictionary });
  #text: Buffer[] = [];
  #bytes = 0;
  #fail: (error: Error) => void = () => {};

  constructor() {
    this.#inflate.on('data', (chunk: Buffer) => {
      this.#bytes += chunk.length;
      if (this.#bytes <= headerBytesMax) this.#text.push(chunk);
      else this.#inflate.destroy(new Error('the headers of a SPDY stream are too long'));
    });
    this.#inflate.on('error', (error) => this.#fail(error));
  }

  async read(block: Buffer): Promise<Map<string, string>> {
    this.#text = [];
    this.#bytes = 0;
    await new Promise<void>((resolve, reject) => {
      this.#fail = reject;
      this.#inflate.write(block, (error) => (error ? reject(error) : resolve()));
    });
    return headersIn(Buffer.concat(this.#text));
  }

  close(): void {
    this.#inflate.destroy();
  }
}

function headersIn(block: Buffer): Map<string, string> {
  const headers = new Map<string, string>();
  let offset = 4;
  const text = (): string => {
    const end = offset + 4 + block.readUInt32BE(offset);
    if (end > block.length) throw new Error('a SPDY header is truncated');
    const value = block.toString('latin1', offset + 4, end);
    offset = end;
    return value;
  };
  for (let count = block.readUInt32BE(0); count > 0; count--) headers.set(text().toLowerCase(), text());
  return headers;
}
