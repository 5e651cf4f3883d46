import type { Socket } from 'node:net';
import { systemClock } from '../../base/clock.ts';
import { connectUnix } from '../../base/net/unix-socket.ts';
import { failureOf, framed, idOf, messageReader, withId } from './dns-message.ts';

/** How long an unanswered query stays pending. Clients retry after 5 s anyway. */
const timeoutMs = 10_000;
/** The maximum number of pending queries. It must stay below the 65,536 possible query ids. */
const queriesMax = 10_000;

interface Pending {
  readonly query: Buffer;
  readonly atMs: number;
  readonly settle: (answer: Buffer) => void;
}

/** Sends queries to the nameserver at a unix socket, each with a new id. */
export class ResolverConnection {
  readonly #path: string;
  readonly #pending = new Map<number, Pending>();
  #socket: Socket | undefined;
  #next = 0;

  constructor(path: string) {
    this.#path = path;
  }

  /**
   * Resolves with SERVFAIL if the connection closes, too many queries are pending, or the query times out. There is no
   * timer: each call fails the earlier queries that have timed out.
   */
  ask(query: Buffer): Promise<Buffer> {
    const atMs = systemClock.monotonicMs();
    // the oldest queries come first
    for (const [id, { atMs: askedMs }] of this.#pending) {
      if (atMs - askedMs < timeoutMs) break;
      this.#fail(id);
    }
    if (this.#pending.size >= queriesMax) return Promise.resolve(failureOf(query));
    do this.#next = (this.#next + 1) % 0x1_0000;
    while (this.#pending.has(this.#next));
    const id = this.#next;
    return new Promise((settle) => {
      this.#pending.set(id, { query, atMs, settle });
      this.#socket ??= this.#connect();
      this.#socket.write(framed(withId(query, id)));
    });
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
