import { type Clock, systemClock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import { type Random, systemRandom } from '../../../base/random.ts';
import { serveGrpc } from '../../../wire/grpc/frames/grpc-server.ts';
import { openRaftNode } from '../../../raft/runtime/node.ts';
import type { RaftNode, RaftNodeOptions, TlsFiles } from '../../../raft/runtime/types.ts';
import type { Backend } from '../../backend/backend.ts';
import type { PasswordHasher } from '../auth/passwords.ts';
import { callPeerOver } from '../peers/call-peer.ts';
import { type HoldPorts, holdPorts } from '../peers/hold-ports.ts';
import { LevelBackend } from '../../backend/level-backend.ts';
import { type ResolveHost, resolveBySystem } from '../peers/peer-addresses.ts';
import type { CallPeer } from '../driver/ask-peer.ts';
import type { PortPlatform } from '../client-port/client-port.ts';

/** A member's clock, randomness and I/O, which a simulation replaces. */
export interface MemberPlatform extends PortPlatform {
  readonly clock: Clock;
  readonly random: Random;
  openRaft(options: RaftNodeOptions): Promise<RaftNode>;
  openBackend(dir: string, log: Log): Promise<Backend>;
  /** sends requests between members outside Raft; without it, no member can join a running cluster */
  callPeer?(tls: TlsFiles | undefined, reuseUntil?: AbortSignal): CallPeer;
  readonly holdPorts?: HoldPorts;
  /** resolves host names to compare peer URLs by address; if absent, they are compared as strings */
  readonly resolveHost?: ResolveHost;
  /** default: bcrypt */
  readonly passwords?: PasswordHasher;
}

export const systemMemberPlatform: MemberPlatform = {
  clock: systemClock,
  random: systemRandom,
  openRaft: (options) => openRaftNode(options),
  openBackend: (dir, log) => LevelBackend.open(dir, log),
  callPeer: callPeerOver,
  holdPorts,
  resolveHost: resolveBySystem,
  serve: serveGrpc,
};
