import { systemClock } from '../../base/clock.ts';
import type { Clock } from '../../base/clock.ts';
import { systemRandom } from '../../base/random.ts';
import type { Random } from '../../base/random.ts';
import type { Message, NodeId } from '../core/types.ts';
import { systemDisk } from './disk/disk.ts';
import type { Disk } from './disk/disk.ts';
import { Transport } from './transport/transport.ts';
import type { TransportOptions } from './transport/transport.ts';
import type { PeerAddress, RaftNode } from './types.ts';

/** All connections of one member to its peers. */
export interface PeerTransport {
  /** in the order of the listening URLs */
  readonly ports: readonly number[];
  /** counters by peer, if it keeps any */
  readonly traffic?: RaftNode['peerTraffic'];
  /** both connections to the peer are open */
  isUp(peer: NodeId): boolean;
  /** also disconnects from peers that are not in the list */
  setPeers(peers: readonly PeerAddress[]): void;
  /** never waits; drops messages that it cannot send, and calls `onUnreachable` */
  send(message: Message): void;
  /** sends an image; resolves when it is durable at the peer */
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
