import { pipeline } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { Agent, type Headers, Response } from 'undici';
import type { KubeObject } from '../api/meta/kube-object.ts';
import type { ClientPem } from '../base/crypto/client-pem.ts';
import { loadKubeconfig } from './kubeconfig.ts';
import { timeoutSignal } from '../base/time/timeout.ts';
import { parseJsonLines } from './json-lines.ts';

export interface RestOptions extends Pick<ClientPem, 'ca' | 'cert' | 'key'> {
  readonly server: string;
  /** the maximum number of TCP connections. With 1, requests are sent one at a time */
  readonly connections?: number;
}

export interface RestRequest {
  /** strings and bytes are sent as they are, everything else as JSON */
  readonly body?: unknown;
  readonly contentType?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** the time limit for the whole response; for a watch, only for the headers */
  readonly timeoutMs?: number;
}

export interface RestAnswer {
  readonly status: number;
  readonly headers: Headers;
  readonly text: string;
  /** the parsed body, or {} if it is not JSON */
  readonly json: KubeObject;
}

/** A response other than 200 to a watch. */
export class WatchRefusal extends Error {
  override name = 'WatchRefusal';
  readonly status: number;

  constructor(status: number, text: string) {
    super(`${status}: ${text.slice(0, 200)}`);
    this.status = status;
  }
}

const timeoutMsDefault = 120_000;
const statusesWithoutBody: ReadonlySet<number> = new Set([204, 205, 304]);

function jsonOf(text: string): KubeObject {
  try {
    return JSON.parse(text) as KubeObject;
  } catch {
    return {};
  }
}

/** Sends HTTP/1.1 requests without retries, so that tests and `kuorum chaos` see every response as it is. */
export class RestClient {
  readonly #server: string;
  readonly #agent: Agent;

  constructor({ server, ca, cert, key, connections }: RestOptions) {
    this.#server = server;
    this.#agent = new Agent({ connect: { ca, cert, key }, connections, allowH2: false, bodyTimeout: 0 });
  }

  /** Connects as a kubeconfig's user. `options` override the file. */
  static of(kubeconfig: string, options: Partial<RestOptions> = {}): RestClient {
    const { servers, ca, cert, key } = loadKubeconfig(kubeconfig);
    return new RestClient({ server: servers[0] ?? '', ca, cert, key, connections: 4, ...options });
  }

  /** Resolves when the response headers arrive. It accepts gzip, as Go's clients do. */
  async fetch(method: string, path: string, request: RestRequest = {}, signal?: AbortSignal): Promise<Response> {
    const { body, contentType = 'application/json', timeoutMs = timeoutMsDefault } = request;
    const isRaw = body === undefined || typeof body === 'string' || body instanceof Uint8Array;
    const answer = await this.#agent.request({
      origin: this.#server,
      method,
      path,
      headers: {
        'accept-encoding': 'gzip',
        // the API server derives the field manager from the user agent, if the request names none
        'user-agent': 'undici',
        ...(body !== undefined && { 'content-type': contentType }),
        ...request.headers,
      },
      body: isRaw ? body : JSON.stringify(body),
      headersTimeout: timeoutMs,
      signal,
    });
    const headers = Object.entries(answer.headers).map(([name, values = []]): [string, string] => [
      name,
      [values].flat().join(', '),
    ]);
    const status = answer.statusCode;
    const isGzipped = answer.headers['content-encoding'] === 'gzip';
    // the callback ignores errors, because the reader of the body gets them
    const content = isGzipped ? pipeline(answer.body, createGunzip(), () => {}) : answer.body;
    return new Response(statusesWithoutBody.has(status) ? null : content, { status, headers });
  }

  async request(method: string, path: string, request: RestRequest = {}): Promise<RestAnswer> {
    const signal = timeoutSignal(request.timeoutMs ?? timeoutMsDefault);
    const response = await this.fetch(method, path, request, signal);
    const text = await response.text();
    return { status: response.status, headers: response.headers, text, json: jsonOf(text) };
  }

  /** Yields each event of a watch until the server ends it. Rejects if the connection breaks or `signal` aborts. */
  async *watch(
    path: string,
    signal?: AbortSignal,
    request?: RestRequest,
  ): AsyncGenerator<{ type: string; object: KubeObject }> {
    const response = await this.fetch('GET', path, request, signal);
    if (response.status !== 200) throw new WatchRefusal(response.status, await response.text());
    yield* parseJsonLines<{ type: string; object: KubeObject }>(response.body as AsyncIterable<Uint8Array>);
  }

  close(): Promise<void> {
    return this.#agent.destroy();
  }
}
