import { gzip } from 'node:zlib';
import { exactJson } from '../../api/meta/large-integer.ts';
import type { Outlet } from './outlet.ts';
import type { RequestEnd } from './request-end.ts';
import type { OpenAnswer, SlowReaders } from './slow-readers.ts';
import { warningHeaders } from '../request/warning-headers.ts';
import { lengthOf } from '../../api/codec/protobuf.ts';
import { wholeBytesMax, type Reply, type ReplyStream } from '../request/reply.ts';

/** smaller responses are not compressed, as in kube-apiserver */
const compressedBytesMin = 128 * 1024;
const warningsMax = 256;

/** Replaces the characters that a header cannot contain, because Node.js would throw while it sends the response. */
const headerValue = (bytes: string): string => bytes.replaceAll(/[^\t\x20-\x7e\x80-\xff]+/g, ' ');

export interface HttpReplyOptions {
  readonly outlet: Outlet;
  readonly end: Pick<RequestEnd, 'signal' | 'over'>;
  readonly onStream: (stream: ReplyStream) => void;
  readonly takesGzip: boolean;
  /** aborts the response if the client stops reading it */
  readonly slowReaders: Pick<SlowReaders, 'add'>;
  /** how long the client may leave the response unread */
  readonly timeoutMs: number;
}

/** The Reply of an HTTP/1.1 or HTTP/2 request. */
export class HttpReply implements Reply, OpenAnswer {
  readonly #options: HttpReplyOptions;
  readonly #outlet: Outlet;
  readonly #headers: Record<string, string | string[]> = {};
  #warnings: Set<string> | undefined;
  #observers: ((code: number, contentType: string, body: Uint8Array | undefined) => void)[] | undefined;
  code = 0;
  bytes = 0;

  constructor(options: HttpReplyOptions) {
    this.#options = options;
    this.#outlet = options.outlet;
  }

  get taken(): Promise<void> {
    return this.#options.end.over;
  }

  get takesGzip(): boolean {
    return this.#options.takesGzip;
  }

  get takesParts(): boolean {
    return this.#observers === undefined;
  }

  get timeoutMs(): number {
    return this.#options.timeoutMs;
  }

  get waitsSinceMs(): number | undefined {
    return this.#outlet.waitsSinceMs;
  }

  cut(): void {
    this.#outlet.cut();
  }

  get sent(): boolean {
    return this.code !== 0;
  }

  observe(onAnswer: (code: number, contentType: string, body: Uint8Array | undefined) => void): void {
    (this.#observers ??= []).push(onAnswer);
  }

  /** Records a 101 response. Call it after the connection was upgraded, for example to WebSocket. */
  switchedProtocols(): void {
    for (const observer of this.#observers ?? []) observer(101, '', undefined);
    this.code = 101;
  }

  header(name: string, value: string | readonly string[]): void {
    this.#headers[name] = typeof value === 'string' ? headerValue(value) : value.map(headerValue);
  }

  warn(text: string): void {
    this.#warnings ??= new Set();
    if (this.#warnings.size < warningsMax) this.#warnings.add(text);
  }

  #begin(code: number, contentType: string): boolean {
    if (this.sent) return false;
    this.code = code;
    return this.#writeHead(code, contentType);
  }

  #writeHead(code: number, contentType: string): boolean {
    if (!this.#outlet.canWriteHead) return false;
    if (this.#warnings !== undefined) this.#headers['warning'] = warningHeaders(this.#warnings);
    this.#options.slowReaders.add(this);
    // an empty list sends no header
    const headers = { 'cache-control': 'no-cache, private', 'content-type': contentType || [], ...this.#headers };
    this.#outlet.writeHead(code, headers);
    return true;
  }

  send(code: number, contentType: string, body: string | Uint8Array | readonly Uint8Array[]): void {
    if (typeof body === 'string') this.#send(code, contentType, Buffer.from(body));
    else if (body instanceof Uint8Array) this.#send(code, contentType, body);
    else if (this.takesParts && (!this.takesGzip || lengthOf(body) > wholeBytesMax))
      this.#sendParts(code, contentType, body);
    else this.#send(code, contentType, Buffer.concat(body));
  }

  #sendParts(code: number, contentType: string, parts: readonly Uint8Array[]): void {
    const bytes = lengthOf(parts);
    this.#headers['content-length'] = String(bytes);
    if (!this.#begin(code, contentType)) return;
    this.bytes = bytes;
    for (const part of parts) this.#outlet.write(part);
    this.#outlet.end();
  }

  #send(code: number, contentType: string, bytes: Uint8Array): void {
    if (this.#options.takesGzip && bytes.length >= compressedBytesMin && !this.sent) {
      this.#sendCompressed(code, contentType, bytes);
      return;
    }
    if (code !== 304) this.#headers['content-length'] = String(bytes.length);
    for (const observer of this.#observers ?? []) observer(code, contentType, bytes);
    if (!this.#begin(code, contentType)) return;
    this.bytes = bytes.length;
    this.#outlet.end(bytes);
  }

  /** Compresses off the main thread. Uses the fastest gzip level, as kube-apiserver does. */
  #sendCompressed(code: number, contentType: string, bytes: Uint8Array): void {
    for (const observer of this.#observers ?? []) observer(code, contentType, bytes);
    this.code = code;
    this.bytes = bytes.length;
    gzip(bytes, { level: 1 }, (error, compressed) => {
      const sent = error === null ? compressed : bytes;
      if (error === null) {
        this.#headers['content-encoding'] = 'gzip';
        const vary = this.#headers['vary'];
        this.#headers['vary'] = typeof vary === 'string' ? `${vary}, Accept-Encoding` : 'Accept-Encoding';
      }
      this.#headers['content-length'] = String(sent.length);
      if (this.#writeHead(code, contentType)) this.#outlet.end(sent);
    });
  }

  json(code: number, value: unknown): void {
    this.send(code, 'application/json', exactJson(value));
  }

  stream(code: number, contentType: string): ReplyStream {
    const outlet = this.#outlet;
    for (const observer of this.#observers ?? []) observer(code, contentType, undefined);
    const began = this.#begin(code, contentType);
    // Send the headers at once, so that the client knows that its watch has started.
    if (began) outlet.flushHead();
    const { signal } = this.#options.end;
    const reply: ReplyStream = {
      signal,
      get pendingBytes() {
        return outlet.pendingBytes;
      },
      write: (chunk) => {
        if (signal.aborted || !began) return;
        this.bytes += chunk.length;
        outlet.write(chunk);
      },
      drained: () => outlet.drained(),
      end: () => {
        if (began) outlet.end();
      },
    };
    this.#options.onStream(reply);
    return reply;
  }
}
