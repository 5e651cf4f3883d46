import { sleep, type Clock } from '../../../base/clock.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { Log } from '../../../base/log.ts';
import type { ConfState, LogIndex, Message, NodeId, Term } from '../../core/types.ts';
import type { ReachFaultPoint } from '../fault-point.ts';
import type { SnapshotStore } from './snapshot-store.ts';
import type { PeerTransport } from '../platform.ts';
import type { StateMachine } from '../types.ts';

/**
 * The maximum number of snapshots sent at the same time; any further one is reported as failed, and the Raft core
 * retries it later.
 */
const sendsMax = 2;
/** For this long after sending a snapshot, the leader does not compact the log entries that follow it (as in etcd). */
const followUpMs = 30_000;
/** The delays after consecutive failures to send a snapshot, for example to a full disk. The last one repeats. */
const retryDelaysMs = [0, 1_000, 3_000, 10_000];

export interface SnapshotExchangeHost {
  readonly stateMachine: StateMachine;
  readonly snapshots: SnapshotStore;
  transport(): PeerTransport;
  appliedIndex(): LogIndex;
  lastGivenIndex(): LogIndex;
  confStateAt(index: LogIndex): ConfState;
  /** undefined for entries that the log no longer has */
  termAt(index: LogIndex): Term | undefined;
  report(peer: NodeId, outcome: 'finished' | 'failed'): void;
  /** called once a received snapshot is durably stored */
  onReceived(offer: Message): void;
  readonly clock: Clock;
  readonly log: Log;
  readonly faultPoint?: ReachFaultPoint;
}

/** Sends snapshots to followers that are too far behind, and stores received snapshots. Neither blocks log writes. */
export class SnapshotExchange {
  readonly #host: SnapshotExchangeHost;
  readonly #sending = new Map<NodeId, Promise<void>>();
  /** for each follower, the index of the snapshot that it is receiving or has just received */
  readonly #imageIndexes = new Map<NodeId, LogIndex>();
  readonly #cancelFollowUps = new Map<NodeId, () => void>();
  /** the number of failures since a snapshot last arrived at any follower */
  #failures = 0;
  #receiving = false;
  readonly #stopping = new AbortController();

  constructor(host: SnapshotExchangeHost) {
    this.#host = host;
  }

  get #stopped(): boolean {
    return this.#stopping.signal.aborted;
  }

  /** Sends a snapshot that is at least as new as the one that the Raft core's message `offer` names. */
  send(offer: Message): void {
    if (this.#stopped || this.#sending.has(offer.to)) return;
    if (this.#sending.size >= sendsMax) {
      this.#host.report(offer.to, 'failed');
      return;
    }
    const done = this.#send(offer).then(
      () => this.#finish(offer.to, 'finished'),
      async (error: unknown) => {
        const { log, clock } = this.#host;
        log.warn({ peer: offer.to, error: messageOf(error) }, 'could not send a snapshot; trying again');
        this.#imageIndexes.delete(offer.to);
        const delayMs = retryDelaysMs[Math.min(this.#failures++, retryDelaysMs.length - 1)]!;
        if (delayMs > 0) await sleep(delayMs, clock, this.#stopping.signal).catch(() => {});
        this.#finish(offer.to, 'failed');
      },
    );
    this.#sending.set(offer.to, done);
  }

  async receive(offer: Message, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    if (this.#stopped) throw new Error('this member is stopping');
    if (this.#receiving) throw new Error('another snapshot is being received');
    const { snapshots, log, faultPoint } = this.#host;
    const { snapshot } = offer;
    if (snapshot === undefined) throw new Error('the message offers no snapshot');
    this.#receiving = true;
    try {
      await faultPoint?.('raftBeforeSaveSnap');
      const file = await snapshots.save(snapshot, chunks);
      await faultPoint?.('raftAfterSaveSnap');
      log.info({ from: offer.from, index: snapshot.index, term: snapshot.term, file }, 'received a snapshot');
    } catch (error) {
      log.warn({ from: offer.from, error: messageOf(error) }, 'could not receive a snapshot');
      throw error;
    } finally {
      this.#receiving = false;
    }
    if (!this.#stopped) this.#host.onReceived(offer);
  }

  /** The log must keep all entries after this index, because followers need them to catch up from their snapshots. */
  get neededFrom(): LogIndex {
    return Math.min(Infinity, ...this.#imageIndexes.values());
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    for (const cancel of this.#cancelFollowUps.values()) cancel();
    await Promise.all(this.#sending.values());
  }

  #finish(peer: NodeId, outcome: 'finished' | 'failed'): void {
    this.#sending.delete(peer);
    if (this.#stopped) return;
    if (outcome === 'finished') {
      this.#failures = 0;
      const cancel = this.#host.clock.after(followUpMs, () => this.#imageIndexes.delete(peer));
      this.#cancelFollowUps.set(peer, cancel);
    }
    this.#host.report(peer, outcome);
  }

  async #send(offer: Message): Promise<void> {
    const { stateMachine, log, faultPoint } = this.#host;
    await faultPoint?.('raftBeforeSendSnap');
    const applied = this.#host.appliedIndex();
    const given = this.#host.lastGivenIndex();
    const appliedTerm = this.#host.termAt(applied);
    const image = await stateMachine.openSnapshot();
    try {
      // The state machine never sees no-op entries. If the snapshot includes the last entry that the machine has
      // received (`given`), it is also valid up to `applied`.
      const index = image.index >= given ? Math.max(image.index, applied) : image.index;
      const term = index === applied ? appliedTerm : this.#host.termAt(index);
      if (term === undefined) throw new Error(`the snapshot ends at entry ${index}, which is no longer in the log`);
      const snapshot = { index, term, confState: this.#host.confStateAt(index) };
      this.#cancelFollowUps.get(offer.to)?.();
      this.#imageIndexes.set(offer.to, index);
      log.info({ peer: offer.to, index, term }, 'sending a snapshot');
      await this.#host.transport().sendSnapshot({ ...offer, snapshot }, image.chunks);
      log.info({ peer: offer.to, index }, 'the snapshot arrived');
    } finally {
      // Close the snapshot's stream, even if it was not read to its end.
      await image.chunks[Symbol.asyncIterator]().return?.();
    }
  }
}
