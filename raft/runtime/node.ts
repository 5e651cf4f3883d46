import type { Random } from '../../base/random.ts';
import { RawNode } from '../core/raw-node.ts';
import type { RaftConfig, RawNodeApi } from '../core/types.ts';
import type { ReachFaultPoint } from './fault-point.ts';
import { LogWindow } from './log/log-window.ts';
import { RaftMember } from './member.ts';
import { systemPlatform, type RaftPlatform } from './platform.ts';
import { recover, type Recovered } from './log/recover.ts';
import { idleHeartbeatMs, ticksPerHeartbeat } from './ticker.ts';
import type { DropMessage } from './transport/transport.ts';
import type { RaftNodeOptions } from './types.ts';
import type { DiskFault } from './wal/wal.ts';

const mebibyte = 1024 * 1024;

/** Limits for work in flight; see RaftConfig in raft/core. */
const limits = {
  maxSizePerMessageBytes: mebibyte,
  maxInflightMessages: 256,
  maxInflightBytes: 32 * mebibyte,
  maxUncommittedBytes: 64 * mebibyte,
  maxCommittedBytesPerReady: 8 * mebibyte,
} as const;

/**
 * The heartbeat interval of an idle Raft group, as a fraction of the election timeout. This is a fallback for timeouts
 * so short that heartbeats cannot be aligned with other periodic work (see `idleHeartbeatMs`).
 */
const restingShare = 1 / 3;
/**
 * An idle leader sends heartbeats when the process wakes up for its periodic work. If the wake-up is this many ticks
 * late, the core's own heartbeat timer sends them instead.
 */
const beatSpareTicks = 2;

/** Replacements for the clock, disk, network and other parts, for tests, simulation and fault injection. */
export interface RaftNodeHooks extends Partial<RaftPlatform> {
  readonly dropMessage?: DropMessage;
  readonly diskFault?: DiskFault;
  readonly faultPoint?: ReachFaultPoint;
  /** wraps the core, to observe or replace its calls */
  readonly wrapCore?: (core: RawNode) => RawNodeApi;
  /** the size of a log segment; default 16 MiB */
  readonly segmentBytes?: number;
}

/**
 * Starts a member: locks its data directory, reads the log, brings the state machine up to date, and listens for peers.
 * Rejects if it cannot listen on the peer URL. Also rejects with a DataDirLockedError, WrongDataDirError,
 * CorruptFileError or DiskError, whose message says what to do. After a rejection, nothing stays open.
 */
export async function openRaftNode(options: RaftNodeOptions, hooks: RaftNodeHooks = {}): Promise<RaftMember> {
  const { clock, random, disk, startTransport } = { ...systemPlatform, ...hooks };
  const log = options.log.child({ member: options.id });
  const lock = await disk.lock(options.dataDir);
  let recovered: Recovered | undefined;
  let member: RaftMember | undefined;
  try {
    recovered = await recover(options, { clock, random, disk }, log, hooks);
    const { state } = recovered;
    const window = new LogWindow(state.mark, state.hardState, state.entries, () => member?.offeredSnapshot());
    const raw = new RawNode(coreConfig(options, window, recovered.applied, random));
    member = new RaftMember({
      options,
      clock,
      random,
      log,
      lock,
      recovered,
      window,
      raw: hooks.wrapCore?.(raw) ?? raw,
      faultPoint: hooks.faultPoint,
    });
    const transport = await startTransport({
      own: { id: options.id, clusterId: options.clusterId, urls: options.advertisePeerUrls },
      listenUrls: options.listenPeerUrls,
      tls: options.tls,
      log,
      events: member,
      dropMessage: hooks.dropMessage,
      isRemoved: options.isRemoved,
      methods: options.peerMethods,
    });
    member.start(transport);
    transport.setPeers(options.peers ?? options.initialMembers);
    return member;
  } catch (error) {
    await (member?.crash() ?? recovered?.wal.abandon());
    await lock.release();
    throw error;
  }
}

function restingHeartbeatTicks({ electionMs, heartbeatMs }: RaftNodeOptions, electionTicks: number): number {
  const beatMs = idleHeartbeatMs(electionMs);
  if (beatMs === undefined) return Math.max(ticksPerHeartbeat, Math.floor(electionTicks * restingShare));
  return Math.ceil((beatMs / heartbeatMs) * ticksPerHeartbeat) + beatSpareTicks;
}

function coreConfig(options: RaftNodeOptions, storage: LogWindow, applied: number, random: Random): RaftConfig {
  const heartbeatsPerElection = options.electionMs / options.heartbeatMs;
  const electionTicks = Math.max(2 * ticksPerHeartbeat, Math.round(heartbeatsPerElection * ticksPerHeartbeat));
  return {
    id: options.id,
    heartbeatTicks: ticksPerHeartbeat,
    restingHeartbeatTicks: restingHeartbeatTicks(options, electionTicks),
    electionTicks,
    storage,
    applied,
    random: (bound) => random.below(bound),
    preVote: true,
    checkQuorum: true,
    disableProposalForwarding: false,
    stepDownOnRemoval: true,
    lazyCommit: true,
    ...limits,
  };
}
