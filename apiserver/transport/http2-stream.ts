import { systemClock } from '../../base/clock.ts';
import type { ServedStream } from '../../wire/http2/connection.ts';
import { SendingStream } from '../../wire/http2/sending-stream.ts';
import type { IncomingRequest } from './http-context.ts';
import type { AnswerHeaders, Outlet } from './outlet.ts';

/** The connection's methods that a stream calls to send its response. */
export interface StreamOutlet {
  writeHead(stream: RequestStream, code: number, headers: AnswerHeaders): void;
  write(stream: RequestStream, piece: Uint8Array): void;
  end(stream: RequestStream, last: Uint8Array | undefined): void;
  cut(stream: RequestStream): void;
}

export type RequestState = 'reading' | 'answering' | 'over';

/** An HTTP/2 request, from its headers to the end of its response. Its connection updates the public fields. */
export class RequestStream extends SendingStream implements ServedStream, Outlet {
  readonly method: string;
  /** the size of the body according to the headers */
  readonly bodyBytes: number | undefined;
  arrival!: IncomingRequest;
  state: RequestState = 'reading';
  halfClosed: boolean;
  /** the received parts of the body, while the server reads it */
  parts: Buffer[] = [];
  partsBytes = 0;
  /** the deadline for receiving the body, on the monotonic clock */
  dueMs = Infinity;
  /** false while the client's credentials are being checked. Meanwhile, only a small body is accepted */
  isAdmitted = true;
  headersSent = false;
  /** true if the response is complete, and ends as soon as the queued data has been sent */
  isEnding = false;
  readonly #outlet: StreamOutlet;
  #progressMs = 0;
  #onOver: (() => void)[] = [];

  constructor(
    outlet: StreamOutlet,
    id: number,
    request: Pick<RequestStream, 'method' | 'bodyBytes' | 'sendWindow' | 'halfClosed'>,
  ) {
    super(id, request.sendWindow);
    this.#outlet = outlet;
    this.method = request.method;
    this.bodyBytes = request.bodyBytes;
    this.halfClosed = request.halfClosed;
  }

  get canWriteHead(): boolean {
    return !this.headersSent && this.state !== 'over';
  }

  get pendingBytes(): number {
    return this.outboundBytes;
  }

  get waitsSinceMs(): number | undefined {
    return this.outboundBytes > 0 ? this.#progressMs : undefined;
  }

  writeHead(code: number, headers: AnswerHeaders): void {
    this.#outlet.writeHead(this, code, headers);
  }

  /** does nothing, because the headers are sent at the end of this event loop turn anyway */
  flushHead(): void {}

  write(piece: Uint8Array | string): void {
    if (this.state === 'over' || this.isEnding || piece.length === 0) return;
    if (this.outboundBytes === 0) this.#progressMs = systemClock.monotonicMs();
    this.#outlet.write(this, typeof piece === 'string' ? Buffer.from(piece) : piece);
  }

  end(last?: Uint8Array): void {
    if (this.state === 'over' || this.isEnding) return;
    if (this.outboundBytes === 0) this.#progressMs = systemClock.monotonicMs();
    this.#outlet.end(this, last);
  }

  override wentOn(): void {
    this.#progressMs = systemClock.monotonicMs();
    super.wentOn();
  }

  cut(): void {
    if (this.state !== 'over') this.#outlet.cut(this);
  }

  onceOver(listener: () => void): void {
    if (this.state === 'over') queueMicrotask(listener);
    else this.#onOver.push(listener);
  }

  /** Call it when the whole response is written, or if the client has cancelled. */
  over(): void {
    this.state = 'over';
    this.parts = [];
    this.dropOutbound();
    for (const listener of this.#onOver) listener();
    this.#onOver = [];
  }
}
