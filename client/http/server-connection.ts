import type { SecureContext } from 'node:tls';
import { InFlight } from '../../base/in-flight.ts';
import type { Clock } from '../../base/clock.ts';
import { withoutTrailingSlashes } from '../../base/http/trailing-slashes.ts';
import type { Http1Connections } from './http1-connections.ts';
import { Http2Connections } from './http2-connections.ts';
import type { HttpAnswer, HttpRequest } from './http-exchange.ts';
import type { ClientConfig } from '../types.ts';

class ServerSilentError extends Error {
  override name = 'ServerSilentError';
  constructor(url: string) {
    super(`${url} does not answer any more`);
  }
}

/** An in-flight request; `abandon` ends it with an error. */
interface Exchange {
  abandon(error: Error): void;
}

/**
 * The connections to one API server. A server that is paused or cut off without a TCP reset would keep watches open
 * forever. So if the server is silent for a while during a request, we send a ping (with HTTP/1.1 a request for
 * `/livez`). If the ping gets no answer either, all requests to that server fail.
 */
export class ServerConnection {
  readonly url: string;
  /** the path before `/api`, if the server is behind a proxy for several clusters: `/k8s/clusters/c-1` */
  readonly basePath: string;
  readonly #clock: Clock;
  readonly #http2: Http2Connections | undefined;
  /** loaded on demand, because few servers support only HTTP/1.1 */
  readonly #loadHttp1: () => Promise<Http1Connections>;
  #http1: Promise<Http1Connections> | undefined;
  readonly #probeAfterMs: number;
  readonly #exchanges = new InFlight<Exchange, Exchange>();
  #heardAtMs = 0;
  #cancelProbe: (() => void) | undefined;
  #downUntilMs = 0;

  constructor(url: string, config: ClientConfig, context: () => SecureContext, clock: Clock) {
    this.url = url;
    this.basePath = withoutTrailingSlashes(new URL(url).pathname);
    this.#clock = clock;
    this.#probeAfterMs = config.probeAfterSilenceMs ?? 5_000;
    const speaksHttp2 = url.startsWith('https:') && config.proxyUrl === undefined;
    this.#http2 = speaksHttp2 ? new Http2Connections(url, config, context, clock) : undefined;
    this.#loadHttp1 = async () => {
      const { Http1Connections } = await import('./http1-connections.ts');
      return new Http1Connections(url, config, context);
    };
  }

  isDown(): boolean {
    return this.#clock.monotonicMs() < this.#downUntilMs;
  }

  markDown(forMs: number): void {
    this.#downUntilMs = this.#clock.monotonicMs() + forMs;
  }

  heard(): void {
    this.#heardAtMs = this.#clock.monotonicMs();
    this.#downUntilMs = 0;
  }

  async send(request: HttpRequest, isWatch: boolean): Promise<HttpAnswer> {
    const answer = await this.#http2?.send(request);
    if (answer !== undefined) return answer;
    const http1 = await (this.#http1 ??= this.#loadHttp1());
    return http1.send(request, isWatch);
  }

  /** Registers a running request, so that a silent server is probed. Returns a function that unregisters it. */
  begin(exchange: Exchange): () => void {
    if (this.#exchanges.size === 0) {
      this.#heardAtMs = this.#clock.monotonicMs();
      this.#scheduleProbe(this.#probeAfterMs);
    }
    this.#exchanges.set(exchange, exchange);
    return () => {
      this.#exchanges.delete(exchange);
      if (this.#exchanges.size === 0) {
        this.#cancelProbe?.();
        this.#cancelProbe = undefined;
      }
    };
  }

  async close(): Promise<void> {
    this.#cancelProbe?.();
    this.#cancelProbe = undefined;
    this.#http2?.close();
    await (await this.#http1)?.close();
    // end the remaining requests: with a proxy, undici loses track of those that began before a certificate renewal
    for (const exchange of this.#exchanges.values()) exchange.abandon(new Error('the client is closed'));
  }

  #scheduleProbe(delayMs: number): void {
    this.#cancelProbe?.();
    this.#cancelProbe = this.#clock.after(delayMs, () => {
      const silentMs = this.#clock.monotonicMs() - this.#heardAtMs;
      if (silentMs < this.#probeAfterMs) this.#scheduleProbe(this.#probeAfterMs - silentMs);
      else void this.#probe();
    });
  }

  async #askLivez(signal: AbortSignal): Promise<void> {
    // Send the probe through the watches' connection pool, because hanging requests may occupy all sockets of the
    // ordinary pool.
    const { body } = await this.send({ method: 'GET', path: `${this.basePath}/livez`, headers: {}, signal }, true);
    for await (const _ of body) void _;
  }

  async #probe(): Promise<void> {
    const abort = new AbortController();
    const cancel = this.#clock.after(this.#probeAfterMs, () => abort.abort());
    try {
      if ((await this.#http2?.ping(abort.signal)) !== true) await this.#askLivez(abort.signal);
      this.heard();
    } catch {
      this.markDown(this.#probeAfterMs);
      for (const exchange of this.#exchanges.values()) exchange.abandon(new ServerSilentError(this.url));
      this.#http2?.reset();
    } finally {
      cancel();
    }
    if (this.#exchanges.size > 0) this.#scheduleProbe(this.#probeAfterMs);
  }
}
