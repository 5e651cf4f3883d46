import type { Socket } from 'node:net';
import { systemClock, type Clock } from '../../base/clock.ts';
import { connectUnix } from '../../base/net/unix-socket.ts';
import { failureOf, framed, idOf, messageReader, withId } from './dns-message.ts';

/** How long an unanswered query stays pending. Clients retry after 5 s anyway. */
const timeoutMs = 10_000;
/** The maximum number of pending queries. It must stay below the 65,536 possible query ids. */
const queriesMax = 10_000;
/** Queries that have timed out stay in the socket's buffer while the nameserver hangs. */
const unsentBytesMax = 1024 * 1024;

interface Pending {
  readonly query: Buffer;
  readonly settle: (answer: Buffer) => void;
}

/** Sends DNS queries to a nameserver over one unix socket. Gives each a new id, as clients' ids may collide. */
export class ResolverConnection {
  readonly #path: string;
  readonly #clock: Clock;
  readonly #pending = new Map<number, Pending>();
  #socket: Socket | undefined;
  #next = 0;

  constructor(path: string, clock = systemClock) {
    this.#path = path;
    this.#clock = clock;
  }

  /** Resolves with SERVFAIL if the connection closes, too many queries are pending, or the query times out. */
  ask(query: Buffer): Promise<Buffer> {
    const isFull = this.#pending.size >= queriesMax || (this.#socket?.writableLength ?? 0) > unsentBytesMax;
    if (isFull) return Promise.resolve(failureOf(query));
    do this.#next = (this.#next + 1) % 0x1_0000;
    while (this.#pending.has(this.#next));
    const id = this.#next;
    const cancel = this.#clock.after(timeoutMs, () => this.#fail(id));
    return new Promise<Buffer>((settle) => {
      this.#pending.set(id, { query, settle });
      this.#socket ??= this.#connect();
      this.#socket.write(framed(withId(query, id)));
    }).finally(cancel);
  }

  close(): void {
    this.#socket?.destroy();
  }

  #fail(id: number): void {
    const pending = this.#pending.get(id);
    this.#pending.delete(id);
    pending?.settle(failureOf(pending.query));
  }

  #connect(): Socket {
    const socket = connectUnix(this.#path);
    socket.on('error', () => socket.destroy());
    socket.on(
      'data',
      messageReader((answer) => {
        const pending = this.#pending.get(idOf(answer));
        this.#pending.delete(idOf(answer));
        pending?.settle(withId(answer, idOf(pending.query)));
      }),
    );
    socket.once('close', () => {
      this.#socket = undefined;
      for (const id of this.#pending.keys()) this.#fail(id);
    });
    return socket;
  }
}
