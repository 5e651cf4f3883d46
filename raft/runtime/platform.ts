import { systemClock, type Clock } from '../../base/clock.ts';
import { systemRandom, type Random } from '../../base/random.ts';
import type { Message, NodeId } from '../core/types.ts';
import { systemDisk, type Disk } from './disk/disk.ts';
import { Transport, type TransportOptions } from './transport/transport.ts';
import type { PeerAddress, RaftNode } from './types.ts';

/** All connections of one member to its peers. */
export interface PeerTransport {
  /** the bound port of each listen URL, in the same order */
  readonly ports: readonly number[];
  /** traffic counters by peer, if the transport keeps any */
  readonly traffic?: RaftNode['peerTraffic'];
  /** true if both outgoing streams to the peer, urgent and bulk, are open */
  isUp(peer: NodeId): boolean;
  /** replaces the list of peers, and disconnects from the others, unless `AddressBook` still has their addresses */
  setPeers(peers: readonly PeerAddress[]): void;
  /** never waits; drops messages that it cannot send, and calls `onUnreachable` */
  send(message: Message): void;
  /** resolves when the snapshot is durable at the peer */
  sendSnapshot(offer: Message, chunks: AsyncIterable<Uint8Array>): Promise<void>;
  close(): Promise<void>;
}

/** A member's access to the outside: time, randomness, disk and network. */
export interface RaftPlatform {
  readonly clock: Clock;
  readonly random: Random;
  readonly disk: Disk;
  startTransport(options: TransportOptions): Promise<PeerTransport>;
}

export const systemPlatform: RaftPlatform = {
  clock: systemClock,
  random: systemRandom,
  disk: systemDisk,
  startTransport: (options) => Transport.start(options),
};
