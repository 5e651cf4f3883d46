import type { Random } from '../../base/random.ts';
import type { EventQueue, ProcessLifetime } from './event-queue.ts';
import { chance, randomExponential } from './sim-random.ts';
import type { Endpoint, LinkFaults } from './types.ts';

export const healthyLink: LinkFaults = {
  latencyMinMs: 0.05,
  latencyMeanMs: 0.25,
  loss: 0,
  breaks: 0,
  duplicate: 0,
  reorder: 0,
  drop: 0,
  messageBytesMax: Infinity,
};
/** TCP's first retransmission comes after this time. Each further one takes twice as long. */
const retransmitMs = 200;
const retransmissionsMax = 5;
const resetAtHealing = 0.3;
/** HTTP/2's keep-alive closes a silent connection after this time: [minimum, largest random addition]. */
const keepAliveMs = [5_000, 3_000] as const;

/** A connection that uses a SimPath. */
export interface Connection {
  /** called when the keep-alive times out because the peer is silent */
  expire(): void;
  /** called if the network resets the connection; both ends notice */
  reset(): void;
}

/** One direction of the network link between two endpoints. */
export class SimPath {
  readonly from: Endpoint;
  readonly to: Endpoint;
  readonly connections = new Set<Connection>();
  readonly streams = new Set<OrderedStream>();
  readonly #queue: EventQueue;
  readonly #random: Random;
  faults: LinkFaults;
  #blocked = false;
  #cloggedUntilUs = 0;

  constructor(queue: EventQueue, random: Random, from: Endpoint, to: Endpoint, faults: LinkFaults) {
    this.#queue = queue;
    this.#random = random;
    this.from = from;
    this.to = to;
    this.faults = faults;
  }

  get blocked(): boolean {
    return this.#blocked;
  }

  get queue(): EventQueue {
    return this.#queue;
  }

  get random(): Random {
    return this.#random;
  }

  block(): void {
    if (this.#blocked) return;
    this.#blocked = true;
    this.suspect(() => this.#blocked);
  }

  /** Heals the path. Held-back data arrives with TCP's next retransmission, unless its connection has broken. */
  unblock(): void {
    if (!this.#blocked) return;
    this.#blocked = false;
    for (const stream of this.streams) stream.release(this.#random.next() * 2 * retransmitMs);
    if (chance(this.#random, resetAtHealing)) for (const connection of this.connections) connection.reset();
  }

  clog(forMs: number): void {
    this.#cloggedUntilUs = Math.max(this.#cloggedUntilUs, this.#queue.timeUs + forMs * 1000);
  }

  unclog(): void {
    this.#cloggedUntilUs = 0;
  }

  /** Starts a keep-alive timeout for the connections open now. When it expires, closes them if `stillDead()`. */
  suspect(stillDead: () => boolean): void {
    const suspects = [...this.connections];
    if (suspects.length === 0) return;
    const afterMs = keepAliveMs[0] + this.#random.next() * keepAliveMs[1];
    this.#queue.add(afterMs * 1000, undefined, () => {
      if (!stillDead()) return;
      for (const connection of suspects) if (this.connections.has(connection)) connection.expire();
    });
  }

  /** Returns the delay in microseconds of a message sent now, including retransmissions and any stall from `clog`. */
  delayUs(): number {
    const { latencyMinMs, latencyMeanMs, loss } = this.faults;
    let ms = latencyMinMs + randomExponential(this.#random, latencyMeanMs);
    for (let i = 0; i < retransmissionsMax && chance(this.#random, loss); i++) ms += retransmitMs * 2 ** i;
    return ms * 1000 + Math.max(0, this.#cloggedUntilUs - this.#queue.timeUs);
  }
}

/** Delivers each message once and in order while the connection lives, like TCP. */
export class OrderedStream {
  readonly path: SimPath;
  /** the receiver's process; undefined for a client, because simulated clients never exit */
  readonly #life: ProcessLifetime | undefined;
  #lastUs = 0;
  #held: (() => void)[] = [];
  #closed = false;

  constructor(path: SimPath, life: ProcessLifetime | undefined) {
    this.path = path;
    this.#life = life;
    path.streams.add(this);
  }

  get held(): number {
    return this.#held.length;
  }

  send(arrive: () => void): void {
    if (this.#closed) return;
    if (this.path.blocked || this.#held.length > 0) this.#held.push(arrive);
    else this.#schedule(arrive, 0);
  }

  /** Delivers held messages after `delayMs`, unless the path is blocked again by then. */
  release(delayMs: number): void {
    if (this.#held.length === 0) return;
    this.path.queue.add(delayMs * 1000, undefined, () => {
      if (this.path.blocked || this.#closed) return;
      const held = this.#held;
      this.#held = [];
      for (const arrive of held) this.#schedule(arrive, 0);
    });
  }

  /** Ends the stream. Messages in flight still arrive, but those held back by a blocked path are lost. */
  close(): void {
    this.#closed = true;
    this.#held = [];
    this.path.streams.delete(this);
  }

  #schedule(arrive: () => void, extraUs: number): void {
    const { queue } = this.path;
    const atUs = Math.max(this.#lastUs, queue.timeUs + this.path.delayUs() + extraUs);
    this.#lastUs = atUs;
    queue.add(Math.max(1, atUs - queue.timeUs), this.#life, arrive);
  }
}
