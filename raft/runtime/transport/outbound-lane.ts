import { messageOf } from '../../../base/message-of.ts';
import { GrpcStream } from '../../../wire/grpc/frames/grpc-stream.ts';
import { grpcCode, type GrpcCode } from '../../../wire/grpc/server.ts';
import type { Log } from '../../../base/log.ts';
import { systemClock } from '../../../base/clock.ts';
import type { Message } from '../../core/types.ts';
import type { PeerAddress, TlsFiles } from '../types.ts';
import { encodeMessages, messageBytes } from './message-codec.ts';
import { dialUrl } from './dial-url.ts';
import {
  answerBytesMax,
  identityFields,
  messagesPath,
  removedRefusal,
  type Identity,
  type Lane,
} from './peer-protocol.ts';

/** The maximum size of each send queue to a peer. We drop messages that do not fit, which Raft tolerates. */
const queueBytesMax: Readonly<Record<Lane, number>> = { urgent: 1024 * 1024, bulk: 64 * 1024 * 1024 };
const backoffMinMs = 20;
const backoffMaxMs = 200;
/** The reconnect delay after the peer refused us. The cause, such as a wrong cluster id, rarely goes away soon. */
const backoffRefusedMs = 2_000;
const acceptTimeoutMs = 2_000;
/**
 * How long a reconnect may take before the peer counts as gone. A connection to a dead process fails at once, and a
 * live process accepts one within this time.
 */
const verdictMs = 200;
/** If a stream breaks after lasting this long, we reconnect at once. If it breaks sooner, we back off. */
const stableMs = 500;

export interface LaneOptions {
  readonly own: Identity;
  readonly peer: PeerAddress;
  readonly lane: Lane;
  readonly tls: TlsFiles | undefined;
  readonly log: Log;
  readonly onUp: () => void;
  readonly onSent: (bytes: number) => void;
  /** called when a stream has broken and reconnecting fails, and again after each further failed attempt */
  readonly onClosed: () => void;
  /** called when the peer says that this member was removed from the cluster */
  readonly onRemoved: () => void;
}

/**
 * An outgoing stream to one peer. It reconnects whenever it breaks.
 * It never blocks: it drops messages that do not fit the queue.
 */
export class OutboundLane {
  readonly #options: LaneOptions;
  #call: GrpcStream | undefined;
  #up = false;
  #stopped = false;
  #attempts = 0;
  #backoffMs = backoffMinMs;
  #hasSkippedBackoff = false;
  /** the last logged failure of each URL */
  readonly #troubles = new Map<string, string>();
  #cancelTimer: () => void = () => {};
  #upSinceMs = 0;
  /** the last stream broke and there is no new one yet, so the peer may be gone */
  #inDoubt = false;
  #cancelVerdict: () => void = () => {};

  constructor(options: LaneOptions) {
    this.#options = options;
    this.#connect();
  }

  get up(): boolean {
    return this.#up;
  }

  /** the URL of the current connection to the peer, or of the last attempt */
  get url(): string {
    const { urls } = this.#options.peer;
    return urls[Math.max(0, this.#attempts - 1) % urls.length]!;
  }

  /** Returns false if the message was dropped. */
  send(message: Message): boolean {
    const call = this.#call;
    if (!this.#up || call === undefined) return false;
    const { lane, onSent } = this.#options;
    if (call.queuedBytes > 0 && call.queuedBytes + messageBytes(message) > queueBytesMax[lane]) return false;
    const bytes = encodeMessages([message]);
    onSent(bytes.length);
    call.send(bytes);
    return true;
  }

  /**
   * Reconnects without waiting for the backoff to end. Call it when the peer connects to us, which shows that it is
   * back. It works once per outage, so that two members whose streams keep breaking still back off.
   */
  skipBackoff(): void {
    if (this.#call !== undefined || this.#hasSkippedBackoff) return;
    this.#hasSkippedBackoff = true;
    this.#cancelTimer();
    this.#connect();
  }

  stop(): void {
    this.#stopped = true;
    this.#cancelTimer();
    this.#cancelVerdict();
    this.#disconnect();
  }

  #connect(): void {
    const { peer, own, lane, tls } = this.#options;
    const url = peer.urls[this.#attempts++ % peer.urls.length];
    if (this.#stopped || url === undefined) return;
    const metadata = identityFields(own, peer.id, lane);
    let call: GrpcStream;
    try {
      call = new GrpcStream(
        { url: dialUrl(url), path: messagesPath, metadata, tls, maxMessageBytes: answerBytesMax },
        {
          onMessage: () => this.#accepted(call, url),
          onEnd: (code, text) => this.#ended(call, code, text),
        },
      );
    } catch (error) {
      this.#reconnectLater(messageOf(error), backoffRefusedMs);
      return;
    }
    this.#call = call;
    this.#cancelTimer = systemClock.after(acceptTimeoutMs, () => {
      call.close();
      this.#ended(call, grpcCode.deadlineExceeded, 'the peer does not accept the stream');
    });
  }

  #accepted(call: GrpcStream, url: string): void {
    if (call !== this.#call || this.#up) return;
    this.#cancelTimer();
    this.#up = true;
    this.#inDoubt = false;
    this.#cancelVerdict();
    this.#upSinceMs = systemClock.monotonicMs();
    this.#troubles.clear();
    this.#options.log.debug({ peer: this.#options.peer.id, url, lane: this.#options.lane }, 'connected to peer');
    this.#options.onUp();
  }

  #ended(call: GrpcStream, code: GrpcCode, text: string): void {
    if (call !== this.#call) return;
    const wasUp = this.#up;
    this.#cancelTimer();
    this.#disconnect();
    if (this.#stopped) return;
    const denied = code === grpcCode.permissionDenied;
    // a proxy between the members can deny a call, too
    if (denied && text === removedRefusal(this.#options.own.id).message) this.#options.onRemoved();
    const refused = denied || code === grpcCode.failedPrecondition; // see checkCaller
    if (wasUp && !refused) {
      // A broken connection alone does not mean that the peer is gone. We report it as gone only if it
      // accepts no new connection.
      this.#inDoubt = true;
      this.#cancelVerdict = systemClock.after(verdictMs, () => this.#options.onClosed());
      if (systemClock.monotonicMs() - this.#upSinceMs >= stableMs) {
        this.#backoffMs = backoffMinMs;
        this.#hasSkippedBackoff = false;
        this.#connect();
        return;
      }
    }
    this.#reconnectLater(text, refused ? backoffRefusedMs : this.#backoffMs);
    this.#backoffMs = Math.min(this.#backoffMs * 2, backoffMaxMs);
    // report the peer as gone only if this was a failed attempt to replace a broken stream
    if (!this.#inDoubt || (wasUp && !refused)) return;
    this.#cancelVerdict();
    this.#options.onClosed();
  }

  #reconnectLater(trouble: string, delayMs: number): void {
    if (trouble !== this.#troubles.get(this.url)) {
      const { peer, lane, log } = this.#options;
      const fields = { peer: peer.id, urls: peer.urls, lane, trouble };
      if (lane === 'urgent') log.warn(fields, 'no connection to peer; trying again until it answers');
      this.#troubles.set(this.url, trouble);
    }
    this.#cancelTimer = systemClock.after(delayMs, () => this.#connect());
  }

  #disconnect(): void {
    const call = this.#call;
    this.#call = undefined;
    this.#up = false;
    call?.close();
  }
}
