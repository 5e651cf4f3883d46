import { systemClock } from '../../../base/clock.ts';
import { grpcCode, type GrpcCode, type GrpcError } from '../server.ts';
import { clientTls, type TlsSettings } from '../tls.ts';
import { callBlock } from './call-head.ts';
import type { ClientCall } from './client-call.ts';
import { ClientConnection } from './client-connection.ts';
import { openSocket } from './client-socket.ts';
import { KeepAlive } from './keep-alive.ts';

const checkEveryMs = 3_000;
/** `answerMs` is shorter than the check interval, so an unanswered ping is overdue at the next check */
const keepAliveLimits = { silenceMs: 5_000, answerMs: checkEveryMs / 2 };

export interface GrpcStreamTarget {
  /** `http://h:1` or `https://h:1` */
  readonly url: string;
  readonly path: string;
  readonly metadata: Readonly<Record<string, string>>;
  readonly tls?: TlsSettings | undefined;
  readonly maxMessageBytes: number;
}

export interface GrpcStreamEvents {
  onMessage(message: Uint8Array): void;
  /** called when the stream is writable again after `send` returned false */
  onDrain?(): void;
  /** the last event. Not called if this side closes the stream */
  onEnd(code: GrpcCode, message: string): void;
}

/** The client side of one bidirectional gRPC call. It has a dedicated connection, and monitors it with pings. */
export class GrpcStream {
  readonly #events: GrpcStreamEvents;
  readonly #connection: ClientConnection;
  readonly #call: ClientCall;
  readonly #stopKeepAlive: () => void;
  #isFull = false;
  #hasEnded = false;

  constructor({ url, path, metadata, tls, maxMessageBytes }: GrpcStreamTarget, events: GrpcStreamEvents) {
    this.#events = events;
    this.#connection = new ClientConnection(openSocket(url, tls && clientTls(tls)), {
      messageBytesMax: maxMessageBytes,
      // the messages of one callback share a write; a promise costs less than `nextTick` or `queueMicrotask`
      soon: (write) => void Promise.resolve().then(write),
    });
    const ended = (error: GrpcError | undefined): void => this.#end(error?.code ?? grpcCode.ok, error?.message ?? '');
    const listener = { message: (bytes: Uint8Array) => events.onMessage(bytes), ended };
    this.#call = this.#connection.begin(callBlock(url, path, metadata), listener, Infinity);
    const keepAlive = new KeepAlive(this.#connection, keepAliveLimits, () =>
      this.#end(grpcCode.unavailable, 'the peer does not answer'),
    );
    this.#stopKeepAlive = systemClock.every(checkEveryMs, () => keepAlive.look(systemClock.monotonicMs()));
  }

  /** the number of unsent bytes, which wait for the peer's flow control window or for the socket */
  get queuedBytes(): number {
    return this.#call.outboundBytes;
  }

  /** Sends a message. Do not change its bytes afterwards. If this returns false, wait for `onDrain`. */
  send(message: Uint8Array): boolean {
    if (this.#hasEnded) return true;
    this.#connection.send(this.#call, message, false);
    if (this.#call.hasRoom) return true;
    if (!this.#isFull) void this.#drain();
    return false;
  }

  async #drain(): Promise<void> {
    this.#isFull = true;
    await this.#call.drained();
    this.#isFull = false;
    if (!this.#hasEnded) this.#events.onDrain?.();
  }

  /** Ends the call and the connection, and drops unsent data. */
  close(): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#stopKeepAlive();
    this.#connection.cancel(this.#call);
    this.#connection.destroy('closed');
  }

  #end(code: GrpcCode, message: string): void {
    if (this.#hasEnded) return;
    this.close();
    this.#events.onEnd(code, message);
  }
}
