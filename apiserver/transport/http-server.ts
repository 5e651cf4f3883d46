import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import type { Log } from '../../base/log.ts';
import { systemClock } from '../../base/clock.ts';
import { pollUntil } from '../../base/time/poll-until.ts';
import { keepDescriptorReserve } from '../../base/system/descriptor-reserve.ts';
import { limitHeldBytes } from '../../wire/http2/limit-held-bytes.ts';
import { CertificateRenewal } from './certificate-renewal.ts';
import { Http1Requests } from './http1-requests.ts';
import { Http2Requests } from './http2-requests.ts';
import { Intake, type IntakeOptions } from './intake.ts';
import { requestTimeoutMsDefault } from '../request/request-deadline.ts';
import { secureContext, type ServingTls } from './serving-tls.ts';

const streamsPerConnectionDefault = 1_000;
/** The time limit for receiving a request body. It is needed because incomplete bodies occupy memory. */
const bodyTimeoutMsDefault = 60_000;
/** as in kube-apiserver */
const headersTimeoutMsDefault = 32_000;
const idleTimeoutMsDefault = 90_000;
/** as in kube-apiserver; detects clients that disappeared silently */
const keepAliveMs = 180_000;
const checksPerLimit = 4;
const checkPeriodMsMax = 5_000;

export interface HttpServerOptions extends IntakeOptions {
  readonly host: string;
  readonly port: number;
  readonly tls: ServingTls;
  /** the CAs that we trust to sign client certificates, as PEM */
  readonly authorities: readonly string[];
  readonly log: Log;
  readonly bodyTimeoutMs?: number;
  /** the timeout for a TLS handshake, and for receiving the headers of an HTTP/1.1 request */
  readonly headersTimeoutMs?: number;
  /** how long a connection without requests stays open */
  readonly idleTimeoutMs?: number;
  /** how long a client may leave a pending response unread; 0 for no limit */
  readonly takingTimeoutMs?: number;
  /** the maximum total size of partly received request bodies, across all connections */
  readonly heldBytesMax?: number;
  readonly streamsPerConnection?: number;
  /** the fraction of HTTP/2 requests after which a GOAWAY makes the client reconnect */
  readonly goawayChance?: number;
}

/**
 * TLS on one port for HTTP/2 and HTTP/1.1. Client certificates are optional.
 *
 *     socket ── TLS ──┬── h2        → Http2Requests ──┬→ Intake → handle
 *                     └── http/1.1  → Http1Requests ──┘
 */
export class HttpServer {
  readonly #options: HttpServerOptions;
  readonly #intake: Intake;
  readonly #http1: Http1Requests;
  readonly #http2 = new Set<Http2Requests>();
  /** all sockets, including those that are still in their handshake */
  readonly #sockets = new Set<Socket>();
  readonly #renewal: CertificateRenewal;
  readonly #bodyTimeoutMs: number;
  readonly #idleTimeoutMs: number;
  #stopChecking = (): void => {};
  #port = 0;
  #isClosing = false;

  constructor(options: HttpServerOptions) {
    this.#options = options;
    const { tls, authorities, takingTimeoutMs = requestTimeoutMsDefault } = options;
    const { headersTimeoutMs = headersTimeoutMsDefault } = options;
    this.#bodyTimeoutMs = options.bodyTimeoutMs ?? bodyTimeoutMsDefault;
    this.#idleTimeoutMs = options.idleTimeoutMs ?? idleTimeoutMsDefault;
    this.#intake = new Intake(options, takingTimeoutMs === 0 ? Infinity : takingTimeoutMs);
    this.#http1 = new Http1Requests(this.#intake, {
      tls: {
        ...secureContext(tls, tls, authorities),
        handshakeTimeout: headersTimeoutMs,
        keepAlive: true,
        keepAliveInitialDelay: keepAliveMs,
        requestCert: authorities.length > 0,
        rejectUnauthorized: false,
      },
      headersTimeoutMs,
      idleTimeoutMs: this.#idleTimeoutMs,
      bodyTimeoutMs: this.#bodyTimeoutMs,
      takeHttp2: (socket) => this.#takeHttp2(socket),
    });
    this.#http1.server.on('connection', (socket: Socket) => {
      this.#sockets.add(socket);
      socket.once('close', () => this.#sockets.delete(socket));
    });
    keepDescriptorReserve(this.#http1.server, 'api', (reason) => options.log.warn({ reason }, 'refusing clients'));
    this.#renewal = new CertificateRenewal(this.#http1.server, tls, authorities, options.log);
  }

  get port(): number {
    return this.#port;
  }

  async listen(): Promise<void> {
    this.#port = await this.#http1.listen(this.#options.host, this.#options.port);
    this.#intake.start();
    const limitMs = Math.min(this.#bodyTimeoutMs, this.#idleTimeoutMs);
    this.#stopChecking = systemClock.every(Math.min(limitMs / checksPerLimit, checkPeriodMsMax), () => {
      const nowMs = systemClock.monotonicMs();
      for (const requests of this.#http2) requests.checkTimeouts(nowMs, this.#idleTimeoutMs);
      limitHeldBytes(
        [...this.#http2, ...this.#http1.uploads],
        (requests) => requests.unfinishedBytes,
        (requests) => requests.destroy(),
        this.#options.heldBytesMax,
      );
    });
  }

  /** Ends watches, tells clients to reconnect, and waits up to `graceMs` for running requests. */
  async close(graceMs: number): Promise<void> {
    this.#isClosing = true;
    this.#renewal.stop();
    const closed = this.#http1.close();
    this.#intake.stop();
    for (const requests of this.#http2) requests.leave();
    await pollUntil(() => this.#sockets.size === 0, graceMs, 20);
    for (const socket of this.#sockets) socket.destroy();
    await closed;
    this.#stopChecking();
  }

  #takeHttp2(socket: TLSSocket): void {
    const { streamsPerConnection = streamsPerConnectionDefault, goawayChance = 0 } = this.#options;
    const options = { streamsPerConnection, goawayChance, bodyTimeoutMs: this.#bodyTimeoutMs };
    const requests = new Http2Requests(socket, this.#intake, options);
    this.#http2.add(requests);
    socket.once('close', () => this.#http2.delete(requests));
    if (this.#isClosing) requests.leave(); // its handshake began before close() was called
  }
}
