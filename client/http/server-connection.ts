import type { SecureContext } from 'node:tls';
import { unlessAborted } from '../../base/abort.ts';
import { InFlight } from '../../base/in-flight.ts';
import type { Clock } from '../../base/clock.ts';
import { withoutTrailingSlashes } from '../../base/http/trailing-slashes.ts';
import type { Http1Connections } from './http1-connections.ts';
import { Http2Connections } from './http2-connections.ts';
import type { HttpAnswer, HttpRequest } from './http-exchange.ts';
import type { ClientConfig } from '../types.ts';

/** An in-flight request; `abandon` ends it with an error. */
interface Exchange {
  abandon(error: Error): void;
}

/**
 * The connections to one API server. A server that is paused or cut off without a TCP reset would keep watches open
 * forever. So we ping each HTTP/2 connection that is silent for a while during a request, and close it if the ping gets
 * no answer either. HTTP/1.1 has no ping: if the whole server is silent, we request `/livez`, and if that fails, so do
 * all requests to that server.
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
      this.#scheduleProbe(this.#untilProbeMs());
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
    this.#abandonAll('the client is closed');
  }

  #abandonAll(why: string): void {
    for (const exchange of this.#exchanges.values()) exchange.abandon(new Error(why));
    this.#http2?.reset();
  }

  #untilProbeMs(): number {
    const sinceMs = Math.min(this.#heardAtMs, ...(this.#http2?.waiting ?? []).map((each) => each.silentSinceMs));
    return Math.max(0, sinceMs + this.#probeAfterMs - this.#clock.monotonicMs());
  }

  #scheduleProbe(delayMs: number): void {
    this.#cancelProbe?.();
    this.#cancelProbe = this.#clock.after(delayMs, () => {
      const leftMs = this.#untilProbeMs();
      if (leftMs > 0) this.#scheduleProbe(leftMs);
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
    const check = async (answer: Promise<void>, end: (why: string) => void): Promise<void> => {
      try {
        await unlessAborted(answer, abort.signal);
        this.heard();
      } catch {
        this.markDown(this.#probeAfterMs);
        end(`${this.url} does not answer any more`);
      }
    };
    const pings = (this.#http2?.waiting ?? []).map((each) => check(each.ping(), (why) => each.destroy(why)));
    if (pings.length > 0) await Promise.all(pings);
    else await check(this.#askLivez(abort.signal), (why) => this.#abandonAll(why));
    cancel();
    if (this.#exchanges.size > 0) this.#scheduleProbe(this.#probeAfterMs);
  }
}
