import type { TLSSocket } from 'node:tls';
import { newBadRequest, newRequestEntityTooLarge } from '../../api/meta/status.ts';
import type { ReplyStream } from '../request/reply.ts';
import type { RequestContext, UpgradeOffer } from '../request/request-context.ts';
import type { RequestInfo } from '../request/request-info.ts';
import { HttpContext, type IncomingRequest, type ShownCertificate } from './http-context.ts';
import { HttpReply } from './http-reply.ts';
import { isLongRunning } from '../request/long-running.ts';
import { RequestEnd } from './request-end.ts';
import { SlowReaders } from './slow-readers.ts';

/** as in kube-apiserver */
export const maxRequestBytes = 3 * 1024 * 1024;
/** The largest body that the server reads without first checking the credentials. */
export const unknownBodyBytesMax = 64 * 1024;
/** How long a client such as `kubectl logs -f` may go without reading. Long, because users pause logs in `less`. */
const interactiveTimeoutMs = 3_600_000;

const noBody = new Uint8Array();

export interface IntakeOptions {
  /** handles every request; must not throw */
  readonly handle: (ctx: RequestContext, reply: HttpReply) => Promise<void>;
  /** Checks the credentials before a large body is read. Without this option, the body is read unchecked. */
  readonly knows?: (ctx: RequestContext) => Promise<boolean>;
  /** sends the error response to an invalid request */
  readonly refuse: (ctx: RequestContext, error: unknown) => void;
}

/**
 * The first stage of request handling. It converts each HTTP/1.1 or HTTP/2 request into a RequestContext, and decides
 * whether the request's body may be read.
 */
export class Intake {
  readonly #options: IntakeOptions;
  /** how long a client may leave a pending response unread */
  readonly #takingTimeoutMs: number;
  readonly #certificates = new WeakMap<TLSSocket, ShownCertificate>();
  readonly #streams = new Set<ReplyStream>();
  readonly #slowReaders = new SlowReaders();

  constructor(options: IntakeOptions, takingTimeoutMs: number) {
    this.#options = options;
    this.#takingTimeoutMs = takingTimeoutMs;
  }

  start(): void {
    this.#slowReaders.start(this.#takingTimeoutMs);
  }

  /** Ends watches and other long-running responses. It lets streamed list responses finish. */
  stop(): void {
    this.#slowReaders.stop();
    for (const stream of this.#streams) stream.end();
  }

  /** True for a request without credentials. We answer it at once, without buffering its body. */
  hasNoCredentials({ headers, socket }: IncomingRequest): boolean {
    return headers.authorization === undefined && this.#certificateOf(socket).clientCertificate === undefined;
  }

  /**
   * True if the server may read the body. Before a large body is read, the client is authenticated, so that an invalid
   * Authorization header is not enough to make the server buffer it.
   */
  mayHaveBody(arrival: IncomingRequest): true | Promise<boolean> {
    const { knows } = this.#options;
    const { bodyBytes = Infinity, socket } = arrival;
    const isKnown = knows === undefined || this.#certificateOf(socket).clientCertificate !== undefined;
    if (isKnown || bodyBytes <= unknownBodyBytesMax) return true;
    const ctx = this.#contextOf(arrival, noBody);
    return knows(ctx).then((known) => {
      arrival.identified = ctx.identified;
      return known;
    });
  }

  answer(arrival: IncomingRequest, body: Uint8Array = noBody, upgrade?: UpgradeOffer['take']): void {
    const { error } = arrival.parsed;
    const ctx = this.#contextOf(arrival, body);
    if (error !== undefined) return this.#options.refuse(ctx, error);
    if (upgrade !== undefined) {
      const take: UpgradeOffer['take'] = () => {
        ctx.reply.switchedProtocols();
        return upgrade();
      };
      ctx.upgrade = { take };
    }
    void this.#options.handle(ctx, ctx.reply);
  }

  refuse(arrival: IncomingRequest, why: string): void {
    this.#options.refuse(this.#contextOf(arrival, noBody), newBadRequest(why));
  }

  refuseTooLarge(arrival: IncomingRequest): void {
    const error = newRequestEntityTooLarge(`limit is ${maxRequestBytes}`);
    this.#options.refuse(this.#contextOf(arrival, noBody), error);
  }

  #contextOf(arrival: IncomingRequest, body: Uint8Array): HttpContext {
    const { outlet } = arrival;
    const { info, takesGzip } = arrival.parsed;
    const end = new RequestEnd(outlet, () => this.#slowReaders.delete(http));
    const onStream = (stream: ReplyStream): void => {
      if (!isLongRunning(info)) return;
      this.#streams.add(stream);
      outlet.onceOver(() => this.#streams.delete(stream));
    };
    const timeoutMs = this.#timeoutMs(info);
    const http = new HttpReply({ outlet, end, onStream, takesGzip, slowReaders: this.#slowReaders, timeoutMs });
    const ctx = new HttpContext(arrival, body, this.#certificateOf(arrival.socket), http, end);
    http.header('audit-id', ctx.requestId);
    return ctx;
  }

  #timeoutMs(info: RequestInfo): number {
    const isInteractive = isLongRunning(info) && info.verb !== 'watch';
    return isInteractive ? Math.max(interactiveTimeoutMs, this.#takingTimeoutMs) : this.#takingTimeoutMs;
  }

  /** Returns the client's certificate, which is read once per connection. */
  #certificateOf(socket: TLSSocket): ShownCertificate {
    let known = this.#certificates.get(socket);
    if (known === undefined) {
      const shown = socket.getPeerCertificate(true);
      const clientCertificate = socket.authorized && shown?.subject !== undefined ? shown : undefined;
      known = { clientCertificate, hasBadCertificate: clientCertificate === undefined && shown?.raw !== undefined };
      this.#certificates.set(socket, known);
    }
    return known;
  }
}
