import type { WebSocket } from 'ws';
import { newBadRequest } from '../../api/meta/status.ts';
import type { ReplyStream } from '../request/reply.ts';
import type { RequestContext } from '../request/request-context.ts';
import { acceptWebSocket } from './web-sockets.ts';

/** The size of the length prefix of each protobuf frame. A WebSocket message needs none. */
const frameLengthBytes = 4;

/**
 * Sends each event of a watch as one WebSocket message, as text if it is JSON. fabric8's client and browsers
 * watch this way. As in kube-apiserver, a client may offer one subprotocol of any name, and the server accepts it.
 */
export async function watchOverWebSocket(
  ctx: RequestContext,
  offered: readonly string[],
  isProtobuf: boolean,
): Promise<ReplyStream> {
  if (offered.length > 1) {
    throw newBadRequest(`a watch accepts at most one WebSocket protocol, but got: ${offered.join(', ')}`);
  }
  const socket = await acceptWebSocket(ctx, offered[0] ?? '');
  return new WatchSocket(socket, ctx.signal, isProtobuf);
}

class WatchSocket implements ReplyStream {
  readonly isMessages = true;
  readonly signal: AbortSignal;
  readonly #socket: WebSocket;
  readonly #isProtobuf: boolean;
  #lastSent: Promise<void> = Promise.resolve();

  constructor(socket: WebSocket, serverEnds: AbortSignal, isProtobuf: boolean) {
    this.#socket = socket;
    this.#isProtobuf = isProtobuf;
    const closed = new AbortController();
    this.signal = closed.signal;
    socket.on('close', () => closed.abort());
    if (serverEnds.aborted) this.end();
    else serverEnds.addEventListener('abort', () => this.end(), { once: true });
  }

  get pendingBytes(): number {
    return this.#socket.bufferedAmount;
  }

  write(chunk: Uint8Array | string): void {
    if (this.#socket.readyState !== this.#socket.OPEN) return;
    const message = this.#isProtobuf && typeof chunk !== 'string' ? chunk.subarray(frameLengthBytes) : chunk;
    this.#lastSent = new Promise((sent) => {
      this.#socket.send(message, { binary: this.#isProtobuf }, () => sent());
    });
  }

  drained(): Promise<void> {
    return this.#lastSent;
  }

  end(): void {
    this.#socket.close(1000);
  }
}
