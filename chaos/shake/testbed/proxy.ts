import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { connect, createSecureServer } from 'node:http2';
import type { ClientHttp2Session, ClientHttp2Stream, Http2ServerRequest, Http2ServerResponse } from 'node:http2';
import type { AddressInfo, Socket } from 'node:net';
import { headerBytesMax } from '../../../base/http/http-limits.ts';
import { parseFromStream } from '../../../base/http/parse-from-stream.ts';
import { mayUpgrade } from '../../../base/http/upgrade-response.ts';
import { encodeWatchEvent, frame, protobufMediaType } from '../../../api/codec/protobuf.ts';
import { parseRequestInfo, type RequestInfo } from '../../../apiserver/request/request-info.ts';
import { readAtMost } from '../../../base/http/read-at-most.ts';
import { Tunnels, type AnswerExec } from './tunnels.ts';

type Headers = Record<string, string | string[] | number | undefined>;

export interface Answer {
  readonly code: number;
  readonly headers: Headers;
  readonly body: Buffer;
}

export interface Request {
  readonly info: RequestInfo;
  /** such as `statefulsets.apps` */
  readonly resource: string;
  /** an `Intercept` function may change this URL before it forwards the request */
  readonly url: URL;
  readonly body: Buffer;
}

/** Handles all requests except streams, such as watches. If it returns undefined, the proxy drops the connection. */
export type Intercept = (request: Request, forward: () => Promise<Answer>) => Promise<Answer | undefined>;

interface OpenWatch {
  readonly resource: string;
  readonly source: ClientHttp2Stream;
  readonly response: Http2ServerResponse;
  readonly isProtobuf: boolean;
}

const bodyBytesMax = 256 * 1024 * 1024;
/** as in the API server */
const http1Options = { maxHeaderSize: headerBytesMax, keepAliveTimeout: 90_000, shouldUpgradeCallback: mayUpgrade };
const hopByHop =
  /^(:|(connection|proxy-connection|keep-alive|transfer-encoding|host|te|upgrade|http2-settings|expect|accept-encoding)$)/;

const forwardedHeaders = (headers: Headers): Headers =>
  Object.fromEntries(Object.entries(headers).filter(([name]) => !hopByHop.test(name)));

/**
 * Returns the headers with a list of values for each name. Node.js joins repeated headers with commas, which would
 * merge two `Impersonate-Group` headers into one group.
 */
export function distinctHeaders(rawHeaders: readonly string[]): Headers {
  const values = new Map<string, string[]>();
  for (let index = 0; index < rawHeaders.length; index += 2) {
    values.getOrInsert(rawHeaders[index]!.toLowerCase(), []).push(rawHeaders[index + 1]!);
  }
  return Object.fromEntries(values);
}

const whole = (body: AsyncIterable<Uint8Array>): Promise<Buffer> =>
  readAtMost(body, bodyBytesMax, () => new Error('the body is too long'));

const statusOf = (code: number, reason: string, message: string): object => ({
  kind: 'Status',
  apiVersion: 'v1',
  metadata: {},
  status: 'Failure',
  message,
  reason,
  code,
});

/** Builds an error response. It is always JSON, because protobuf clients accept errors in JSON, too. */
export const failure = (code: number, reason: string, message: string, headers: Headers = {}): Answer => ({
  code,
  headers: { 'content-type': 'application/json', ...headers },
  body: Buffer.from(JSON.stringify(statusOf(code, reason, message))),
});

/**
 * A proxy between the operator under test and the API server. It accepts HTTP/2 and HTTP/1.1.
 * It has no credentials of its own: it forwards the operator's token.
 */
export class Proxy {
  intercept: Intercept = (_request, forward) => forward();
  /** called for each request, including streams */
  onRequest: (request: Request) => void = () => {};
  /** called if the API server refuses a watch, an exec, or another request for a stream */
  onRefusedStream: (verb: string, path: string, code: number) => void = () => {};
  answerExec: AnswerExec = () => undefined;
  /** the number of forwarded requests that the API server has not answered yet */
  underWay = 0;
  readonly #server;
  readonly #upstream: { readonly url: string; readonly ca: string };
  readonly #sockets = new Set<Socket>();
  readonly #watches = new Set<OpenWatch>();
  #session: ClientHttp2Session | undefined;
  #isHeld: (resource: string) => boolean = () => false;

  constructor(url: string, tls: { readonly ca: string; readonly cert: string; readonly key: string }) {
    this.#upstream = { url, ca: tls.ca };
    const tunnels = new Tunnels(url, tls.ca, (pod, command) => this.answerExec(pod, command));
    this.#server = createSecureServer(
      { cert: tls.cert, key: tls.key, allowHTTP1: true, http1Options, noDelay: true },
      (request, response) => {
        this.#serve(request, response).catch(() => response.destroy());
      },
    );
    this.#server.on('connection', (socket: Socket) => {
      this.#sockets.add(socket);
      socket.once('close', () => this.#sockets.delete(socket));
    });
    this.#server.on('secureConnection', (socket) => {
      if (socket.alpnProtocol !== 'h2') parseFromStream(socket);
    });
    this.#server.on('upgrade', (request: IncomingMessage, socket: Socket, head: Buffer) => {
      socket.on('error', () => socket.destroy());
      tunnels.serve(request, socket, head).then(
        (code) => code && this.onRefusedStream('connect', request.url!.split('?')[0]!, code),
        () => socket.destroy(),
      );
    });
  }

  /** Starts listening, and resolves with the proxy's URL. */
  async listen(): Promise<string> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    return `https://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  get watchedResources(): Set<string> {
    return new Set([...this.#watches].map(({ resource }) => resource));
  }

  /**
   * Holds back the watch events of the resources that `isHeld` selects. This also applies to watches that begin later.
   */
  hold(isHeld: (resource: string) => boolean): void {
    this.#isHeld = isHeld;
    for (const { resource, source } of this.#watches) {
      if (isHeld(resource)) source.pause();
      else source.resume();
    }
  }

  release(): void {
    this.hold(() => false);
  }

  /** Ends all watches with 410 (Gone), and discards the events that `hold` has held back. */
  expire(): void {
    const status = statusOf(410, 'Expired', 'too old resource version');
    for (const { source, response, isProtobuf } of this.#watches) {
      source.removeAllListeners('data').close();
      const type = { group: '', version: 'v1', kind: 'Status' };
      const line = `${JSON.stringify({ type: 'ERROR', object: status })}\n`;
      response.end(isProtobuf ? frame(encodeWatchEvent('ERROR', status, type)) : Buffer.from(line));
    }
    this.release();
    this.#watches.clear();
  }

  /** Drops all connections. Requests that the proxy has not read yet are lost. */
  disconnect(): void {
    for (const socket of this.#sockets) socket.destroy();
    for (const { source } of this.#watches) source.destroy();
    this.#watches.clear();
  }

  async #serve(incoming: Http2ServerRequest, response: Http2ServerResponse): Promise<void> {
    const url = new URL(`https://proxy${incoming.url}`);
    const info = parseRequestInfo(incoming.method, url.pathname, url.searchParams);
    const resource = [info.resource, info.group].filter(Boolean).join('.');
    const request = { info, resource, url, body: await whole(incoming) };
    this.onRequest(request);
    if (info.verb === 'watch' || url.searchParams.has('follow')) return this.#stream(incoming, request, response);
    const answer = await this.intercept(request, () =>
      this.#forward(incoming, request, async (source, code, headers) => ({ code, headers, body: await whole(source) })),
    );
    if (answer === undefined) response.destroy();
    else response.writeHead(answer.code, answer.headers).end(answer.body);
  }

  async #forward<T>(
    { method, rawHeaders }: Http2ServerRequest,
    { url, body }: Request,
    read: (source: ClientHttp2Stream, code: number, headers: Headers) => Promise<T>,
  ): Promise<T> {
    if (this.#session === undefined || this.#session.closed || this.#session.destroyed) {
      const options = { ca: this.#upstream.ca, strictSingleValueFields: false };
      this.#session = connect(this.#upstream.url, options).on('error', () => {});
    }
    this.underWay++;
    try {
      const head = {
        ...forwardedHeaders(distinctHeaders(rawHeaders)),
        ':method': method,
        ':path': url.pathname + url.search,
      };
      const source = this.#session.request(head, { endStream: body.length === 0 }).on('error', () => {});
      if (body.length > 0) source.end(body);
      const answered = await new Promise<Headers>((resolve, reject) => {
        source.once('response', resolve).once('close', () => reject(new Error('the API server gave no answer')));
      });
      return await read(source, Number(answered[':status']), forwardedHeaders(answered));
    } finally {
      this.underWay--;
    }
  }

  async #stream(incoming: Http2ServerRequest, request: Request, response: Http2ServerResponse): Promise<void> {
    let isGone = false;
    response.once('close', () => (isGone = true));
    await this.#forward(incoming, request, async (source, code, headers) => {
      if (isGone) {
        source.destroy();
        return;
      }
      const { resource, info } = request;
      const watch = {
        resource,
        source,
        response,
        isProtobuf: String(headers['content-type']).includes(protobufMediaType),
      };
      response.writeHead(code, headers);
      // send the headers now, because HTTP/1.1 would delay them until the first event
      (response as { flushHeaders?: () => void }).flushHeaders?.();
      source.on('data', (chunk: Buffer) => response.write(chunk)).once('end', () => response.end());
      response.once('close', () => {
        this.#watches.delete(watch);
        source.destroy();
      });
      if (code >= 400) this.onRefusedStream(info.verb, info.path, code);
      if (info.verb !== 'watch' || code !== 200) return;
      this.#watches.add(watch);
      if (this.#isHeld(resource)) source.pause();
    });
  }
}
