import { serveGrpc } from '../../../wire/grpc/frames/grpc-server.ts';
import type { MessageQueue } from '../../../wire/grpc/frames/message-queue.ts';
import { GrpcError, grpcCode, type GrpcServer, type Method, type ServerStream } from '../../../wire/grpc/server.ts';
import { systemClock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { Message, NodeId } from '../../core/types.ts';
import type { PeerAddress, TlsFiles } from '../types.ts';
import { AddressBook } from './address-book.ts';
import { dialUrl } from './dial-url.ts';
import { decodeMessages } from './message-codec.ts';
import { OutboundLane } from './outbound-lane.ts';
import { OutboundSnapshot } from './outbound-snapshot.ts';
import {
  answerBytesMax,
  bytesCodec,
  callerUrls,
  checkCaller,
  frameBytesMax,
  identityFields,
  laneOf,
  messagesPath,
  removedRefusal,
  snapshotPath,
} from './peer-protocol.ts';
import type { Identity, Lane } from './peer-protocol.ts';
import { PeerTraffic } from './peer-traffic.ts';
import { decodeFrames, encodeFrames } from './snapshot-frames.ts';

export interface TransportEvents {
  onMessages(messages: readonly Message[]): void;
  /** the peer closed its connection and accepts no new one; may be called several times */
  onPeerClosed(peer: NodeId): void;
  /** a message to the peer was dropped */
  onUnreachable(peer: NodeId): void;
  onPeerUp(peer: NodeId): void;
  /** the peer says that this member has been removed from the cluster */
  onRemoved?(peer: NodeId): void;
  /** resolves when the snapshot is durable; if it rejects, the error goes to the sending peer */
  onSnapshot(offer: Message, chunks: AsyncIterable<Uint8Array>): Promise<void>;
}

/** A filter for tests and fault injection: it returns true to drop the message. */
export type DropMessage = (direction: 'out' | 'in', peer: NodeId, message: Message) => boolean;

export interface TransportOptions {
  readonly own: Identity;
  readonly listenUrls: readonly string[];
  readonly tls: TlsFiles | undefined;
  readonly log: Log;
  readonly events: TransportEvents;
  readonly dropMessage: DropMessage | undefined;
  /** returns true for a removed member; we refuse its connections */
  readonly isRemoved?: ((id: NodeId) => boolean) | undefined;
  /** additional gRPC methods to serve on the peer port */
  readonly methods?: readonly Method[] | undefined;
}

interface Peer {
  readonly address: PeerAddress;
  readonly lanes: Readonly<Record<Lane, OutboundLane>>;
}

const accepted = new Uint8Array(0);
/**
 * Keep-alive pings detect peers that are partitioned or suspended. If such a peer was sending us a snapshot, we cannot
 * receive one from a new leader until the dead connection is closed.
 */
const limits = { keepAliveMs: 5_000, keepAliveAnswerMs: 5_000 };

/** All connections of one member to its peers. */
export class Transport {
  readonly traffic = new Map<NodeId, PeerTraffic>();
  readonly #options: TransportOptions;
  readonly #book: AddressBook;
  readonly #peers = new Map<NodeId, Peer>();
  readonly #snapshots = new Set<OutboundSnapshot>();
  #server: GrpcServer | undefined;
  #stopped = false;

  private constructor(options: TransportOptions) {
    this.#options = options;
    this.#book = new AddressBook(options.own.id, options.isRemoved);
  }

  static async start(options: TransportOptions): Promise<Transport> {
    const transport = new Transport(options);
    const { tls } = options;
    transport.#server = await serveGrpc({
      urls: options.listenUrls,
      methods: transport.#methods(),
      ...(tls !== undefined && { tls }),
      maxRequestBytes: frameBytesMax,
      limits,
    });
    return transport;
  }

  /** the listening ports, in the order of `listenUrls` */
  get ports(): readonly number[] {
    return this.#server?.ports ?? [];
  }

  isUp(peer: NodeId): boolean {
    const lanes = this.#peers.get(peer)?.lanes;
    return lanes !== undefined && lanes.urgent.up && lanes.bulk.up;
  }

  setPeers(addresses: readonly PeerAddress[]): void {
    this.#book.list(addresses);
    this.#openLanes();
  }

  #openLanes(): void {
    if (this.#stopped) return;
    const wanted = this.#book.peers;
    for (const [id, peer] of this.#peers) {
      if (sameUrls(wanted.get(id), peer.address)) continue;
      this.#peers.delete(id);
      this.traffic.delete(id);
      peer.lanes.urgent.stop();
      peer.lanes.bulk.stop();
    }
    for (const [id, address] of wanted) {
      if (this.#peers.has(id) || address.urls.length === 0) continue;
      this.traffic.set(id, new PeerTraffic(systemClock));
      this.#peers.set(id, {
        address,
        lanes: { urgent: this.#openLane(address, 'urgent'), bulk: this.#openLane(address, 'bulk') },
      });
    }
  }

  send(message: Message): void {
    const { dropMessage, events } = this.#options;
    if (dropMessage?.('out', message.to, message) === true) return;
    const sent = this.#peers.get(message.to)?.lanes[laneOf(message)].send(message) ?? false;
    const traffic = this.traffic.get(message.to);
    if (sent) return traffic?.sent(message);
    if (traffic !== undefined) traffic.failures++;
    events.onUnreachable(message.to);
  }

  /** Sends a snapshot; resolves when it is durable at the peer. */
  async sendSnapshot(offer: Message, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const peer = this.#peers.get(offer.to);
    const { own, tls, dropMessage } = this.#options;
    if (peer === undefined || this.#stopped) throw new Error(`the address of member ${offer.to} is not known`);
    if (dropMessage?.('out', offer.to, offer) === true) throw new Error('dropped by a test');
    const snapshot = new OutboundSnapshot({
      url: dialUrl(peer.lanes.bulk.url),
      path: snapshotPath,
      metadata: identityFields(own, offer.to, 'snapshot'),
      tls,
      maxMessageBytes: answerBytesMax,
    });
    this.#snapshots.add(snapshot);
    try {
      await snapshot.send(encodeFrames(offer, chunks));
    } finally {
      this.#snapshots.delete(snapshot);
    }
  }

  async close(): Promise<void> {
    this.#stopped = true;
    for (const { lanes } of this.#peers.values()) {
      lanes.urgent.stop();
      lanes.bulk.stop();
    }
    this.#peers.clear();
    for (const snapshot of this.#snapshots) snapshot.cancel('this member is stopping');
    await this.#server?.close(0);
  }

  #openLane(peer: PeerAddress, lane: Lane): OutboundLane {
    const { own, tls, log, events } = this.#options;
    const traffic = this.traffic.get(peer.id)!;
    return new OutboundLane({
      own,
      peer,
      lane,
      tls,
      log,
      onUp: () => this.isUp(peer.id) && events.onPeerUp(peer.id),
      onSent: (bytes) => (traffic.sentBytes += bytes),
      onClosed: () => lane === 'urgent' && events.onPeerClosed(peer.id),
      onRemoved: () => events.onRemoved?.(peer.id),
    });
  }

  #methods(): Method[] {
    const codecs = { request: bytesCodec, response: bytesCodec };
    return [
      { kind: 'bidi-stream', path: messagesPath, ...codecs, handle: (stream) => this.#receiveMessages(stream) },
      { kind: 'bidi-stream', path: snapshotPath, ...codecs, handle: (stream) => this.#receiveSnapshot(stream) },
      ...(this.#options.methods ?? []),
    ];
  }

  async #receiveMessages(stream: ServerStream<Uint8Array, Uint8Array>): Promise<void> {
    const { own, events, dropMessage, isRemoved } = this.#options;
    const from = this.#callerOf(stream);
    stream.send(accepted);
    for (const lane of Object.values(this.#peers.get(from)?.lanes ?? {})) lane.skipBackoff();
    // serveGrpc gives each handler its requests as a MessageQueue
    await (stream.requests as MessageQueue<Uint8Array>).consume((bytes) => {
      if (this.#stopped) return;
      // a member that was removed while connected stays a peer for a moment, in which a leader can still hand over
      if (isRemoved?.(from) === true && !this.#peers.has(from)) throw removedRefusal(from);
      const messages = this.#decode(from, bytes).filter(
        (message) => message.from === from && message.to === own.id && dropMessage?.('in', from, message) !== true,
      );
      this.traffic.get(from)?.received(bytes.length, messages);
      if (messages.length > 0) events.onMessages(messages);
    });
  }

  /** Decodes messages. Malformed input ends the stream, is logged on both sides, and never reaches the Raft core. */
  #decode(from: NodeId, bytes: Uint8Array): Message[] {
    try {
      return decodeMessages(bytes);
    } catch (error) {
      const { own, log } = this.#options;
      log.warn(
        { peer: from, error: messageOf(error) },
        'refused a message from a peer; check that it runs the same version',
      );
      throw new GrpcError(
        grpcCode.failedPrecondition,
        `member ${own.id} refuses a message from member ${from}: ${messageOf(error)}. Do both run the same version?`,
      );
    }
  }

  #callerOf(stream: ServerStream<Uint8Array, Uint8Array>): NodeId {
    const from = checkCaller(this.#options.own, stream);
    if (this.#options.isRemoved?.(from) === true) throw removedRefusal(from);
    if (this.#book.called(from, callerUrls(stream))) this.#openLanes();
    return from;
  }

  async #receiveSnapshot(stream: ServerStream<Uint8Array, Uint8Array>): Promise<void> {
    const { own, events, dropMessage } = this.#options;
    const from = this.#callerOf(stream);
    const { offer, chunks } = await decodeFrames(stream.requests);
    if (offer.from !== from || offer.to !== own.id || this.#stopped || dropMessage?.('in', from, offer) === true) {
      throw new GrpcError(grpcCode.failedPrecondition, `member ${own.id} does not accept this snapshot`);
    }
    await events.onSnapshot(offer, chunks);
    stream.send(accepted);
  }
}

function sameUrls(a: PeerAddress | undefined, b: PeerAddress): boolean {
  return a !== undefined && a.urls.length === b.urls.length && a.urls.every((url, i) => url === b.urls[i]);
}
