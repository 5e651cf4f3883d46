import { sharedContext } from '../base/crypto/client-pem.ts';
import { sleep, type Clock } from '../base/clock.ts';
import { seenVersionHeader } from '../api/extensions/seen-header.ts';
import { version } from '../base/version.ts';
import { answerParser, type JsonParser } from './answer-parser.ts';
import { apiErrorFrom, messageOf } from './api-errors.ts';
import type { ClientMetrics } from './client-metrics.ts';
import type { CredentialSource } from './exec-credential.ts';
import { NotSentError, type HttpAnswer, type HttpRequest } from './http/http-exchange.ts';
import { identityHeaders } from './identity-headers.ts';
import { linkedAbort } from '../base/abort.ts';
import { ServerConnection } from './http/server-connection.ts';
import { ApiError, type ClientConfig } from './types.ts';

/** The maximum size of a buffered response. */
const responseBytesMax = 512 * 1024 * 1024;
const requestTimeoutMsDefault = 60_000;
const serverDownMs = 2_000;
/** the total time for connecting with all retries, as in client-go */
const connectTimeoutMs = 30_000;
/** After a 429 or 503 with Retry-After: the maximum number of attempts, and the longest wait between two. */
const retryAfterAttemptsMax = 5;
const retryAfterMsMax = 10_000;

export interface TransportRequest {
  readonly method: string;
  readonly path: string;
  readonly accept?: string;
  readonly contentType?: string;
  readonly body?: string;
  /** the request is aborted when any of these signals aborts */
  readonly signals?: readonly (AbortSignal | undefined)[];
  /** the highest resource version that a write may report as seen; see `asOneDecision` */
  readonly pinnedVersion?: number;
  /** called with the size of the response so far. It may throw an ApiError to abandon the request */
  readonly onProgress?: (bytes: number) => void;
}

/** The body of a watch response. Iterating over it throws if the connection breaks or the request is aborted. */
export type ByteStream = AsyncIterable<Uint8Array>;

/** Error codes, of undici or the operating system, which mean that the request was never sent. */
const notSentCodes = new Set([
  'ECONNREFUSED',
  'ENOTFOUND',
  'EAI_AGAIN',
  'EHOSTUNREACH',
  'ENETUNREACH',
  'ENOENT',
  'UND_ERR_CONNECT_TIMEOUT',
]);

function surelyNotSent(error: unknown): boolean {
  if (error instanceof NotSentError) return true;
  const { code, errors, message } = error as { code?: string; errors?: unknown[]; message?: string };
  if (Array.isArray(errors) && errors.length > 0) return errors.every(surelyNotSent);
  // Node's message if a peer disconnects during the handshake.
  // The code, ECONNRESET, does not distinguish this from a later reset.
  if (message?.includes('before secure TLS connection was established')) return true;
  return code !== undefined && notSentCodes.has(code);
}

/** Sends requests to one of several servers, and fails over to the next if a server is unreachable. */
export class Transport {
  /** returns the parser for the answers at a path */
  readonly parserFor: (path: string) => JsonParser;
  readonly #servers: ServerConnection[];
  readonly #clock: Clock;
  readonly #userAgent: string;
  readonly #identity: () => Record<string, string | string[]>;
  readonly #credentials: CredentialSource | undefined;
  readonly #metrics: ClientMetrics | undefined;
  readonly #onWarning: ClientConfig['onWarning'];
  readonly #requestTimeoutMs: number;
  /** for each informer of this client, a function that returns the resource version that it has seen */
  readonly #seen = new Set<() => number>();
  #current = 0;
  #closed = false;

  constructor(config: ClientConfig, clock: Clock) {
    if (config.servers.length === 0) throw new ApiError(0, '', 'no API server given: ClientConfig.servers is empty');
    this.#clock = clock;
    this.parserFor = (path) => answerParser(path, config.keepsAllIntegers);
    const context = sharedContext(config);
    this.#servers = config.servers.map((url) => new ServerConnection(url, config, context, clock));
    this.#requestTimeoutMs = config.requestTimeoutMs ?? requestTimeoutMsDefault;
    this.#userAgent = config.userAgent ?? `kuorum/${version}`;
    this.#identity = identityHeaders(config, clock);
    this.#credentials = config.credentials;
    this.#metrics = config.metrics;
    this.#onWarning = config.onWarning;
  }

  /** Returns the parsed JSON body (or text) of a successful response; otherwise throws ApiError. */
  request(request: TransportRequest): Promise<unknown> {
    return this.#credentials ? this.#afterLogin(request, this.#credentials) : this.#request(request);
  }

  /**
   * Gets the token, and only then starts the request and its timeout, because a login may wait for user input. After a
   * 401, tries once more with a new token.
   */
  async #afterLogin(request: TransportRequest, credentials: CredentialSource): Promise<unknown> {
    for (let attempt = 1; ; attempt++) {
      await credentials.token();
      try {
        return await this.#request(request);
      } catch (error) {
        if (attempt > 1 || !(error instanceof ApiError) || error.code !== 401) throw error;
      }
    }
  }

  async #request(request: TransportRequest): Promise<unknown> {
    const { controller, unlink } = linkedAbort(request.signals ?? []);
    const cancel = this.#clock.after(this.#requestTimeoutMs, () =>
      controller.abort(new Error(`no answer within ${this.#requestTimeoutMs} ms`)),
    );
    try {
      for (let attempt = 1; ; attempt++) {
        const answer = await this.#exchange(request, controller.signal);
        if (answer.code < 400) return answer.body;
        const waitMs = attempt < retryAfterAttemptsMax ? answer.retryAfterMs : undefined;
        if (waitMs === undefined) throw apiErrorFrom(answer.code, answer.body, `${request.method} ${request.path}`);
        await sleep(waitMs, this.#clock, controller.signal);
      }
    } catch (error) {
      throw this.#errorForCaller(error, request);
    } finally {
      cancel();
      unlink();
    }
  }

  /** Opens a watch. Throws ApiError if the server refuses it. */
  async stream(request: TransportRequest): Promise<ByteStream> {
    if (this.#credentials) await this.#credentials.token();
    const { controller, unlink } = linkedAbort(request.signals ?? []);
    try {
      const sent = await this.#send(request, controller.signal, true);
      if (sent.answer.statusCode < 400) return chunksOf(sent, unlink);
      const body = await readBody(sent).finally(sent.finish);
      throw apiErrorFrom(sent.answer.statusCode, parseBody(sent.answer, body), `${request.method} ${request.path}`);
    } catch (error) {
      unlink();
      throw this.#errorForCaller(error, request);
    }
  }

  trackSeenVersion(seen: () => number): () => void {
    this.#seen.add(seen);
    return () => this.#seen.delete(seen);
  }

  /** The lowest resource version that the informers have seen; Infinity if none is watching. */
  get seen(): number {
    let oldest = Infinity;
    for (const seen of this.#seen) oldest = Math.min(oldest, seen());
    return oldest;
  }

  async close(): Promise<void> {
    this.#closed = true;
    await Promise.all(this.#servers.map((server) => server.close()));
  }

  async #exchange(request: TransportRequest, signal: AbortSignal): Promise<Answer> {
    // Retry an interrupted GET once, if possible on another server. That is safe, because a GET changes nothing.
    for (let attemptsLeft = request.method === 'GET' ? 2 : 1; ; attemptsLeft--) {
      let finish = (): void => {};
      try {
        const sent = await this.#send(request, signal, false);
        finish = sent.finish;
        if (this.#onWarning && request.method !== 'GET')
          for (const text of warningsOf(sent.answer)) this.#onWarning(text);
        const body = parseBody(sent.answer, await readBody(sent, request.onProgress), this.parserFor(request.path));
        return { code: sent.answer.statusCode, body, retryAfterMs: retryAfterOf(sent.answer) };
      } catch (error) {
        if (signal.aborted || this.#closed || attemptsLeft <= 1 || error instanceof ApiError) throw error;
      } finally {
        finish();
      }
    }
  }

  /** Retries after connection timeouts, because a handshake can take long on a busy machine. */
  async #send(request: TransportRequest, signal: AbortSignal, isWatch: boolean): Promise<Sent> {
    const untilMs = this.#clock.monotonicMs() + connectTimeoutMs;
    for (;;) {
      try {
        return await this.#sendToAny(request, signal, isWatch);
      } catch (error) {
        const isLate = error instanceof NotSentError && error.isLate;
        if (!isLate || signal.aborted || this.#closed || this.#clock.monotonicMs() >= untilMs) throw error;
      }
    }
  }

  /** Tries the servers in turn until one accepts the request. */
  async #sendToAny(request: TransportRequest, signal: AbortSignal, isWatch: boolean): Promise<Sent> {
    let lastError: unknown;
    for (const index of this.#order()) {
      const server = this.#servers[index];
      if (!server) continue;
      const { controller, unlink } = linkedAbort([signal]);
      const end = server.begin({ abandon: (error) => controller.abort(error) });
      const finish = (): void => {
        unlink();
        end();
      };
      try {
        const token = await this.#credentials?.token();
        const sentMs = this.#clock.monotonicMs();
        const answer = await server.send(this.#optionsOf(request, server.basePath, token, controller.signal), isWatch);
        const tookMs = isWatch ? undefined : this.#clock.monotonicMs() - sentMs;
        this.#metrics?.answered(new URL(server.url).host, request.method, answer.statusCode, tookMs);
        if (answer.statusCode === 401) this.#credentials?.forget();
        server.heard();
        this.#current = index;
        return { answer, server, finish };
      } catch (error) {
        finish();
        this.#metrics?.answered(new URL(server.url).host, request.method, 0);
        lastError = controller.signal.aborted ? (controller.signal.reason as Error) : error;
        // An abort by the caller says nothing about the server. Any other failure, including our timeout, marks the
        // server as down.
        if (this.#closed || isAborted(request)) throw lastError;
        server.markDown(serverDownMs);
        if (!surelyNotSent(error) || signal.aborted) throw lastError;
      }
    }
    throw lastError;
  }

  /** Returns the order of servers: the current one first, recently failed ones last. */
  #order(): number[] {
    const all = this.#servers.map((_, i) => (this.#current + i) % this.#servers.length);
    const up = all.filter((i) => this.#servers[i]?.isDown() === false);
    return [...up, ...all.filter((i) => !up.includes(i))];
  }

  #optionsOf(request: TransportRequest, basePath: string, token: string | undefined, signal: AbortSignal): HttpRequest {
    return {
      method: request.method,
      path: basePath + request.path,
      headers: {
        'user-agent': this.#userAgent,
        ...this.#identity(),
        ...(token !== undefined && { authorization: `Bearer ${token}` }),
        ...(request.method !== 'GET' && this.#seenHeader(request)),
        accept: request.accept ?? 'application/json',
        ...(request.body === undefined ? {} : { 'content-type': request.contentType ?? 'application/json' }),
      },
      ...(request.body !== undefined && { body: request.body }),
      signal,
    };
  }

  #seenHeader({ pinnedVersion = Infinity }: TransportRequest): Record<string, string> {
    const oldest = Math.min(this.seen, pinnedVersion);
    return oldest === Infinity ? {} : { [seenVersionHeader]: String(oldest) };
  }

  #errorForCaller(error: unknown, request: TransportRequest): unknown {
    if (error instanceof ApiError) return error;
    const aborted = request.signals?.find((signal) => signal?.aborted);
    if (aborted) return aborted.reason;
    const servers = this.#servers.map((s) => s.url).join(', ');
    const cause = messageOf(error) || ((error as { code?: string }).code ?? 'unknown error');
    return new ApiError(0, '', `${request.method} ${request.path} (servers: ${servers}): ${cause}`, undefined, {
      cause: error,
    });
  }
}

interface Answer {
  readonly code: number;
  readonly body: unknown;
  readonly retryAfterMs: number | undefined;
}

interface Sent {
  readonly answer: HttpAnswer;
  readonly server: ServerConnection;
  readonly finish: () => void;
}

const isAborted = (request: TransportRequest): boolean => request.signals?.some((signal) => signal?.aborted) ?? false;

async function readBody({ answer, server }: Sent, onProgress?: (bytes: number) => void): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of answer.body) {
    server.heard();
    bytes += chunk.length;
    onProgress?.(bytes);
    if (bytes > responseBytesMax) throw new Error(`the response exceeds the limit of ${responseBytesMax} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks, bytes);
}

function parseBody(answer: HttpAnswer, body: Buffer, parse: JsonParser = JSON.parse): unknown {
  const type = String(answer.headers['content-type'] ?? '');
  const text = body.toString('utf8');
  if (!type.includes('json')) return text;
  return text === '' ? undefined : parse(text);
}

/** Returns the texts of `Warning: 299 - "text"` headers, converted from Latin-1 (as they arrive) to UTF-8. */
const warningsOf = ({ headers }: HttpAnswer): string[] =>
  [...String(headers['warning'] ?? '').matchAll(/299 \S+ "((?:[^"\\]|\\.)*)"/g)].map(([, text = '']) =>
    Buffer.from(text.replaceAll(/\\(.)/g, '$1'), 'latin1').toString(),
  );

function retryAfterOf(answer: HttpAnswer): number | undefined {
  if (answer.statusCode !== 429 && answer.statusCode !== 503) return undefined;
  const seconds = Number(answer.headers['retry-after']);
  return Number.isFinite(seconds) && seconds >= 0 ? Math.min(seconds * 1000, retryAfterMsMax) : undefined;
}

async function* chunksOf({ answer, server, finish }: Sent, unlink: () => void): AsyncGenerator<Uint8Array, void, void> {
  try {
    for await (const chunk of answer.body) {
      server.heard();
      yield chunk;
    }
  } finally {
    finish();
    unlink();
  }
}
