import { isIP } from 'node:net';
import { connect as connectTls, type SecureContext, type TLSSocket } from 'node:tls';
import { withoutBrackets } from '../../base/net/host-port.ts';
import { expectServerName } from '../../base/net/server-name.ts';
import { unlessAborted } from '../../base/abort.ts';
import type { Clock } from '../../base/clock.ts';
import { NotSentError, type HttpAnswer, type HttpRequest } from './http-exchange.ts';
import { RequestConnection } from './request-connection.ts';
import type { ClientConfig } from '../types.ts';

export const connectTimeoutMs = 3_000;
/**
 * After each connect timeout, the next attempt's timeout grows by `connectTimeoutMs`, up to this limit. This keeps a
 * slow server reachable.
 */
const connectTimeoutMsMax = 9_000;
/** a request fails after a closing or overloaded server has refused it this many times */
const refusalsMax = 3;

/** TLS connections to one server. A new connection opens only if no open connection can take a request. */
export class Http2Connections {
  readonly #url: URL;
  readonly #config: ClientConfig;
  readonly #context: () => SecureContext;
  readonly #clock: Clock;
  /** the open connections, each with the TLS context that it was opened with */
  readonly #open = new Map<RequestConnection, SecureContext>();
  #opening: Promise<void> | undefined;
  #socket: TLSSocket | undefined;
  #timeoutMs = connectTimeoutMs;
  #isHttp1 = false;
  #isClosed = false;

  constructor(url: string, config: ClientConfig, context: () => SecureContext, clock: Clock) {
    this.#url = new URL(url);
    this.#config = config;
    this.#context = context;
    this.#clock = clock;
  }

  /**
   * Returns the response; undefined if the server only supports HTTP/1.1.
   * Rejects with NotSentError if the server is unreachable.
   */
  async send(request: HttpRequest): Promise<HttpAnswer | undefined> {
    for (let refusals = 0; !this.#isHttp1;) {
      request.signal.throwIfAborted();
      if (this.#isClosed) throw new NotSentError(new Error('the client is closed'));
      const answer = this.#sendNow(request);
      if (answer === undefined) {
        this.#opening ??= this.#connect().finally(() => (this.#opening = undefined));
        await unlessAborted(this.#opening, request.signal);
        continue;
      }
      try {
        return await answer;
      } catch (error) {
        if (!(error instanceof NotSentError) || ++refusals === refusalsMax) throw error;
      }
    }
    return undefined;
  }

  /** The connections on which the client waits for data. */
  get waiting(): RequestConnection[] {
    return [...this.#open.keys()].filter(({ silentSinceMs }) => silentSinceMs < Infinity);
  }

  /** Returns undefined if no connection can accept another request. */
  #sendNow(request: HttpRequest): Promise<HttpAnswer> | undefined {
    for (const [connection, context] of this.#open) {
      // after a certificate renewal, old connections get no new requests: the server checks on each request that the
      // connection's certificate has not expired
      if (connection.hasRoom && context === this.#context()) return connection.send(request);
    }
    return undefined;
  }

  close(): void {
    this.#isClosed = true;
    this.reset();
  }

  /** Aborts all requests. */
  reset(): void {
    this.#socket?.destroy();
    for (const connection of this.#open.keys()) connection.destroy();
  }

  async #connect(): Promise<void> {
    const context = this.#context();
    const socket = this.#dial(context);
    this.#socket = socket;
    let isLate = false;
    const cancel = this.#clock.after(this.#timeoutMs, () => {
      isLate = true;
      socket.destroy(new Error(`no connection to ${this.#url.host} within ${this.#timeoutMs} ms`));
    });
    try {
      await waitForEvent(socket, 'secureConnect');
      if (socket.alpnProtocol === 'h2') await this.#begin(socket, context);
      else {
        this.#isHttp1 = true;
        socket.destroy();
      }
    } catch (error) {
      socket.destroy();
      throw new NotSentError(error, isLate);
    } finally {
      this.#timeoutMs = isLate ? Math.min(this.#timeoutMs + connectTimeoutMs, connectTimeoutMsMax) : connectTimeoutMs;
      this.#socket = undefined;
      cancel();
    }
  }

  #dial(context: SecureContext): TLSSocket {
    const { hostname, port } = this.#url;
    const host = withoutBrackets(hostname);
    const { tlsServerName = isIP(host) === 0 ? host : undefined, insecureSkipTlsVerify = false } = this.#config;
    const socket = connectTls({
      host,
      port: Number(port || 443),
      ALPNProtocols: ['h2', 'http/1.1'],
      secureContext: context,
      rejectUnauthorized: !insecureSkipTlsVerify,
      ...(tlsServerName !== undefined && expectServerName(tlsServerName)),
    });
    return socket.setNoDelay(true).setKeepAlive(true);
  }

  async #begin(socket: TLSSocket, context: SecureContext): Promise<void> {
    const connection = new RequestConnection(socket, this.#url.host, this.#clock);
    socket.once('close', () => this.#open.delete(connection));
    this.#open.set(await connection.ready(), context);
  }
}

/** Resolves with the event; rejects if the emitter closes first. */
const waitForEvent = (emitter: TLSSocket, event: string): Promise<void> =>
  new Promise((resolve, reject) => {
    emitter.once(event, () => resolve());
    emitter.on('error', reject);
    emitter.once('close', () => reject(new Error('the server hung up')));
  });
