import type { Method } from '../../wire/grpc/server.ts';
import { wholeMessage } from '../../raft/core/message.ts';
import type { Message, NodeId } from '../../raft/core/types.ts';
import type { PeerTransport } from '../../raft/runtime/platform.ts';
import { AddressBook } from '../../raft/runtime/transport/address-book.ts';
import { decodeMessages, encodeMessages } from '../../raft/runtime/transport/message-codec.ts';
import { laneOf } from '../../raft/runtime/transport/peer-protocol.ts';
import type { TransportEvents, TransportOptions } from '../../raft/runtime/transport/transport.ts';
import type { PeerAddress } from '../../raft/runtime/types.ts';
import type { ProcessLifetime } from './event-queue.ts';
import { PeerLane } from './peer-lane.ts';
import type { PeerPort, SimNetwork } from './sim-network.ts';
import { sendSnapshot } from './snapshot-stream.ts';
import type { Place } from './types.ts';

interface Peer {
  readonly address: PeerAddress;
  readonly urgent: PeerLane;
  readonly bulk: PeerLane;
}

/** Called with each outgoing message. Returns the message to send, or undefined to drop it. */
export type SentObserver = (message: Message) => Message | undefined;

/** Simulates all peer connections of a member's process. It stands in for the real, gRPC-based `Transport`. */
export class SimTransport implements PeerTransport, PeerPort {
  readonly network: SimNetwork;
  readonly place: Place;
  readonly life: ProcessLifetime;
  readonly id: NodeId;
  readonly clusterId: string;
  readonly urls: readonly string[];
  readonly events: TransportEvents;
  readonly ports: readonly number[] = [2380];
  /** the gRPC methods that the peer port serves besides those of Raft */
  readonly methods: ReadonlyMap<string, Method>;
  readonly #onSent: SentObserver;
  readonly #isRemoved: TransportOptions['isRemoved'];
  readonly #book: AddressBook;
  readonly #peers = new Map<NodeId, Peer>();
  #closed = false;

  constructor(
    network: SimNetwork,
    place: Place,
    life: ProcessLifetime,
    options: TransportOptions,
    onSent: SentObserver,
  ) {
    this.network = network;
    this.place = place;
    this.life = life;
    this.id = options.own.id;
    this.clusterId = options.own.clusterId;
    this.urls = options.own.urls ?? [];
    this.#book = new AddressBook(this.id, options.isRemoved);
    this.events = options.events;
    this.methods = new Map((options.methods ?? []).map((method) => [method.path, method]));
    this.#onSent = onSent;
    this.#isRemoved = options.isRemoved;
    network.listen(this);
  }

  isUp(peer: NodeId): boolean {
    const lanes = this.#peers.get(peer);
    return lanes !== undefined && lanes.urgent.up && lanes.bulk.up;
  }

  setPeers(addresses: readonly PeerAddress[]): void {
    this.#book.list(addresses);
    this.#openLanes();
  }

  /** Called when a peer connects and announces its addresses. */
  called(id: NodeId, urls: readonly string[]): void {
    if (this.#book.called(id, urls)) this.#openLanes();
  }

  #openLanes(): void {
    if (this.#closed) return;
    const wanted = this.#book.peers;
    for (const [id, { address, urgent, bulk }] of this.#peers) {
      if (wanted.get(id)?.urls.join() === address.urls.join()) continue;
      this.#peers.delete(id);
      urgent.stop();
      bulk.stop();
    }
    for (const [id, address] of wanted) {
      if (this.#peers.has(id) || address.urls.length === 0) continue;
      this.#peers.set(id, {
        address,
        urgent: new PeerLane(this, address, 'urgent'),
        bulk: new PeerLane(this, address, 'bulk'),
      });
    }
  }

  send(message: Message): void {
    const seen = this.#onSent(this.#copied(message));
    if (seen === undefined) return;
    this.network.messagesSent++;
    if (this.#peers.get(message.to)?.[laneOf(message)].send(seen) !== true) this.events.onUnreachable(message.to);
  }

  /**
   * Copies a message, as a real network does. The array of entries must be copied, because the sender's Raft core owns
   * it. The entries themselves are immutable, and can be shared.
   */
  #copied(message: Message): Message {
    if (this.network.encode) return decodeMessages(encodeMessages([message]))[0]!;
    if (message.entries === undefined) return message;
    return wholeMessage({ ...message, entries: message.entries.slice() }, this.id);
  }

  async sendSnapshot(offer: Message, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const address = this.#peers.get(offer.to)?.address;
    if (address === undefined || this.#closed) throw new Error(`the address of member ${offer.to} is not known`);
    if (this.#onSent(offer) === undefined) throw new Error('the snapshot is lost');
    await sendSnapshot(this.network, this, address, offer, chunks);
  }

  close(): Promise<void> {
    this.ended(false);
    return Promise.resolve();
  }

  /** Ends all connections, as if the process ended. With `silently`, peers are not told, as if the machine had died. */
  ended(silently: boolean): void {
    if (this.#closed) return;
    this.#closed = true;
    for (const { urgent, bulk } of this.#peers.values()) {
      urgent.stop();
      bulk.stop();
    }
    this.#peers.clear();
    this.network.leave(this, silently);
  }

  /** Called when a frame arrives. */
  receive(messages: readonly Message[]): void {
    if (this.#closed) return;
    const ours = messages.filter((message) => message.to === this.id);
    if (ours.length > 0) this.events.onMessages(ours);
  }

  /** Returns true if this transport is open, and belongs to that member of that cluster. */
  isMember(clusterId: string, id: NodeId): boolean {
    return this.id === id && this.clusterId === clusterId && !this.#closed;
  }

  /** Returns true if this member knows that member `id` was removed from the cluster. */
  hasRemoved(id: NodeId): boolean {
    return this.#isRemoved?.(id) === true;
  }

  laneUp(peer: NodeId): void {
    if (this.isUp(peer)) this.events.onPeerUp(peer);
  }

  *lanesTo(place: Place): Generator<PeerLane> {
    for (const { address, urgent, bulk } of this.#peers.values()) {
      if (this.network.placeOf(address.urls[0]!) !== place) continue;
      yield urgent;
      yield bulk;
    }
  }
}
