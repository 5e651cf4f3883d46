import type { Message, NodeId } from '../../raft/core/types.ts';
import { messageBytes } from '../../raft/runtime/transport/message-codec.ts';
import type { PeerAddress } from '../../raft/runtime/types.ts';
import type { SimEvent } from './event-queue.ts';
import type { PeerPort, SimNetwork } from './sim-network.ts';
import { OrderedStream, type Connection, type SimPath } from './sim-path.ts';
import { chance } from './sim-random.ts';

// These times match the real transport's OutboundLane, except for the shorter `verdictMs`: the time that the lane has
// to reconnect after a break, before it calls `onPeerClosed`.
const backoffMinMs = 20;
const backoffMaxMs = 200;
const backoffRefusedMs = 2_000;
const acceptTimeoutMs = 2_000;
const verdictMs = 50;
/** The maximum number of frames that are queued while the network path is blocked. Further messages are dropped. */
const heldMax = 2_000;
const lateMsMax = 1_500;
/** The interval between TCP retransmissions on a blocked path. */
const retryUs = 1_000_000;
const stalledUs = 6_000_000;

/** The transport that opens a lane. */
interface LaneOwner extends PeerPort {
  readonly network: SimNetwork;
  readonly id: NodeId;
  readonly urls: readonly string[];
  laneUp(peer: NodeId): void;
}

/** A connection between two members. */
interface Link {
  readonly target: PeerPort;
  readonly stream: OrderedStream;
  readonly forth: SimPath;
  readonly back: SimPath;
  readonly connection: Connection;
  /** true once a message was too large for the path. Later ones are lost, until a keep-alive timeout disconnects */
  isStalled?: boolean;
}

/** Simulates OutboundLane: one of the two streams to a peer. The stream reopens after a break. */
export class PeerLane {
  readonly #own: LaneOwner;
  readonly #peer: PeerAddress;
  readonly #lane: 'urgent' | 'bulk';
  #link: Link | undefined;
  #backoffMs = backoffMinMs;
  #stopped = false;
  #inDoubt = false;
  #verdict: SimEvent | undefined;
  /** messages that are sent at the same moment share a frame */
  #frame: Message[] = [];
  #frameAtUs = -1;

  constructor(own: LaneOwner, peer: PeerAddress, lane: 'urgent' | 'bulk') {
    this.#own = own;
    this.#peer = peer;
    this.#lane = lane;
    this.#connect();
  }

  get up(): boolean {
    return this.#link !== undefined;
  }

  get peer(): NodeId {
    return this.#peer.id;
  }

  /** Returns false if the message is dropped. */
  send(message: Message): boolean {
    const link = this.#link;
    if (link === undefined || link.stream.held >= heldMax) return false;
    const { random, faults, queue } = link.forth;
    if (!link.isStalled && messageBytes(message) > faults.messageBytesMax) {
      link.isStalled = true;
      queue.add(stalledUs, undefined, () => link.connection.expire());
    }
    if (link.isStalled || chance(random, faults.drop)) return true;
    if (chance(random, faults.duplicate)) this.#deliverLate(link, message);
    if (chance(random, faults.reorder)) {
      this.#deliverLate(link, message);
      return true;
    }
    if (this.#frameAtUs === queue.timeUs) {
      this.#frame.push(message);
      return true;
    }
    const frame = [message];
    this.#frame = frame;
    this.#frameAtUs = queue.timeUs;
    // if the connection breaks here, earlier messages still arrive, but this one and later ones are lost
    if (chance(random, faults.breaks)) queue.add(0, undefined, () => link.connection.reset());
    else link.stream.send(() => this.#deliver(link, frame));
    return true;
  }

  /** Called if this side closes the lane, or its process has ended. */
  stop(): void {
    this.#stopped = true;
    this.#cancelVerdict();
    this.#disconnect();
  }

  /** Called if the peer's process has ended but its machine is still up. */
  targetEnded(target: PeerPort): void {
    const link = this.#link;
    if (link?.target !== target) return;
    const { back } = link;
    const learn = (): void => {
      if (this.#link !== link) return;
      // the path is blocked, so only the keep-alive or TCP's next retransmission reveals that the peer has exited
      if (back.blocked) back.queue.add(retryUs, this.#own.life, learn);
      else this.#break(link);
    };
    back.queue.add(back.delayUs(), this.#own.life, learn);
  }

  /** Called if the peer has restarted as a new process. The old connection breaks. */
  targetReplaced(target: PeerPort): void {
    const old = this.#link?.target;
    if (old !== undefined && old !== target) this.targetEnded(old);
  }

  #connect(): void {
    const { life, network } = this.#own;
    const url = this.#peer.urls[0];
    if (this.#stopped || url === undefined) return;
    const from = this.#own.place;
    const to = network.placeOf(url);
    if (to === undefined) return this.#connectFailed(this.#nextBackoffMs());
    const forth = network.path(from, to);
    const back = network.path(to, from);
    forth.queue.add(forth.delayUs() + back.delayUs(), life, () => {
      if (this.#stopped) return;
      const target = network.listening(to);
      const silent = forth.blocked || back.blocked || target?.life.paused === true || network.isDark(to);
      if (silent) forth.queue.add(acceptTimeoutMs * 1000, life, () => this.#connectFailed(this.#nextBackoffMs()));
      else if (target === undefined) this.#connectFailed(this.#nextBackoffMs());
      else if (!target.isMember(this.#own.clusterId, this.#peer.id)) this.#connectFailed(backoffRefusedMs);
      else if (target.hasRemoved(this.#own.id)) this.#removed();
      else this.#accepted(target, forth, back);
    });
  }

  #accepted(target: PeerPort, forth: SimPath, back: SimPath): void {
    this.#inDoubt = false;
    this.#cancelVerdict();
    this.#backoffMs = backoffMinMs;
    const end = (): void => this.#break(link);
    const connection: Connection = { expire: end, reset: end };
    const link: Link = { target, forth, back, connection, stream: new OrderedStream(forth, target.life) };
    this.#link = link;
    forth.connections.add(connection);
    back.connections.add(connection);
    this.#frameAtUs = -1;
    this.#own.laneUp(this.#peer.id);
    target.called(this.#own.id, this.#own.urls);
  }

  /** Called if the network or the peer breaks an open connection. */
  #break(link: Link): void {
    if (this.#link !== link) return;
    this.#disconnect();
    const { queue } = link.forth;
    queue.add(0, this.#own.life, () => {
      if (this.#stopped) return;
      // The peer may still be there. Only a refused new connection shows that it is gone
      this.#inDoubt = true;
      this.#cancelVerdict();
      this.#verdict = queue.add(verdictMs * 1000, this.#own.life, () => this.#closed());
      this.#connect();
    });
  }

  #connectFailed(retryAfterMs: number): void {
    if (this.#stopped) return;
    this.#connectLater(retryAfterMs);
    if (!this.#inDoubt) return;
    this.#cancelVerdict();
    this.#closed();
  }

  #removed(): void {
    this.#own.events.onRemoved?.(this.#peer.id);
    this.#connectFailed(backoffRefusedMs);
  }

  #closed(): void {
    if (this.#lane === 'urgent') this.#own.events.onPeerClosed(this.#peer.id);
  }

  #cancelVerdict(): void {
    if (this.#verdict !== undefined) this.#verdict.action = undefined;
  }

  #connectLater(delayMs: number): void {
    this.#own.network.queue.add(delayMs * 1000, this.#own.life, () => this.#connect());
  }

  #nextBackoffMs(): number {
    const now = this.#backoffMs;
    this.#backoffMs = Math.min(now * 2, backoffMaxMs);
    return now;
  }

  #disconnect(): void {
    const link = this.#link;
    if (link === undefined) return;
    this.#link = undefined;
    link.stream.close();
    link.forth.connections.delete(link.connection);
    link.back.connections.delete(link.connection);
  }

  #deliver(link: Link, frame: readonly Message[]): void {
    // this frame has arrived, so later messages of the same instant need a new frame
    if (frame === this.#frame) this.#frameAtUs = -1;
    if (link.target.hasRemoved(this.#own.id)) {
      link.back.queue.add(link.back.delayUs(), this.#own.life, () => {
        if (this.#link !== link) return;
        this.#disconnect();
        this.#removed();
      });
      return;
    }
    link.target.receive(frame);
  }

  /** Delivers a message after a random delay, so out of order. It arrives even if the connection breaks meanwhile. */
  #deliverLate({ forth, target }: Link, message: Message): void {
    const delayUs = forth.delayUs() + forth.random.next() * lateMsMax * 1000;
    forth.queue.add(delayUs, target.life, () => {
      if (!forth.blocked) target.receive([message]);
    });
  }
}
