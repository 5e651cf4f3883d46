import type { LogIndex, NodeId } from './types.ts';

/** A linearizable read that a leader was asked for. */
export interface ReadRequest {
  /** the member that asked: ourselves or a follower */
  readonly from: NodeId;
  readonly context: string;
  /** the commit index when the request arrived */
  readonly index: LogIndex;
}

/** The limit of unconfirmed reads. The leader drops further reads, and the members that requested them retry. */
export const maxPendingReads = 4096;

/**
 * Reads that wait for proof that we still lead (Raft paper, section 8). Each read gets a round number, and a quorum
 * must answer a heartbeat that carries it. A response to a later round also confirms earlier rounds, so a confirmed
 * read releases all reads before it. We cannot use the request's context as the round number: a retry has the same
 * context, so late responses to the first attempt would wrongly confirm the retry.
 */
export class ReadOnly {
  readonly #pending = new Map<string, { request: ReadRequest; acks: Set<NodeId> }>();
  #rounds = 0;

  get isEmpty(): boolean {
    return this.#pending.size === 0;
  }

  /** Returns the number of the read's round; undefined if the queue is full. */
  add(request: ReadRequest): string | undefined {
    if (this.#pending.size >= maxPendingReads) return undefined;
    const round = String(++this.#rounds);
    this.#pending.set(round, { request, acks: new Set() });
    return round;
  }

  /** Records that `from` confirmed the round. Returns all members that did; undefined if the round is not pending. */
  acknowledge(round: string, from: NodeId): ReadonlySet<NodeId> | undefined {
    const acks = this.#pending.get(round)?.acks;
    acks?.add(from);
    return acks;
  }

  /** Removes and returns the read of this round and all earlier ones, in order. */
  releaseTo(round: string): readonly ReadRequest[] {
    const released: ReadRequest[] = [];
    if (!this.#pending.has(round)) return released;
    for (const [key, { request }] of this.#pending) {
      this.#pending.delete(key);
      released.push(request);
      if (key === round) break;
    }
    return released;
  }

  /** The newest read round. Regular heartbeats repeat it, so that reads survive a lost heartbeat. */
  lastRound(): string | undefined {
    return [...this.#pending.keys()].at(-1);
  }
}
