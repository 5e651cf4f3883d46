import { eventually } from '../../../testing/eventually.ts';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '../../../base/clock.ts';
import { silentLog, type Log } from '../../../base/log.ts';
import { freePort } from '../../../testing/ports.ts';
import type { Message, NodeId } from '../../core/types.ts';
import type { RaftMember } from '../member.ts';
import { openRaftNode } from '../node.ts';
import { RaftUnavailableError, type PeerAddress, type RaftNodeOptions } from '../types.ts';
import type { DiskFault } from '../wal/wal.ts';
import { ToyStateMachine } from './toy-state-machine.ts';

export interface ToyNode {
  readonly id: NodeId;
  readonly dataDir: string;
  readonly stateMachine: ToyStateMachine;
  readonly member: RaftMember;
  readonly port: number;
}

const askAgainMs = 1_000;
const defaultTimeoutMs = 60_000;
const clusterId = '00000000000000c1';
export const toyId = (n: number): NodeId => n.toString(16).padStart(16, '0');

/** A Raft group for tests: real members in one process, each with its own loopback port and temporary folder. */
export class ToyGroup {
  readonly #base: string;
  readonly #options: Partial<RaftNodeOptions>;
  readonly #ids: NodeId[];
  readonly #ports = new Map<NodeId, number>();
  readonly live = new Map<NodeId, ToyNode>();
  /** if set, drops the messages for which it returns true */
  drop: ((from: NodeId, to: NodeId, message: Message) => boolean) | undefined;
  log: Log = silentLog;
  /** if set, runs in the middle of each restore of a member's state machine */
  duringRestore: ((id: NodeId) => Promise<void>) | undefined;
  /** if set, runs before each write and sync of a member's log */
  diskFault: ((id: NodeId, ...of: Parameters<DiskFault>) => ReturnType<DiskFault>) | undefined;

  private constructor(base: string, size: number, options: Partial<RaftNodeOptions>) {
    this.#base = base;
    this.#options = options;
    this.#ids = Array.from({ length: size }, (_, i) => toyId(i + 1));
  }

  static async start(size: number, options: Partial<RaftNodeOptions> = {}): Promise<ToyGroup> {
    const group = new ToyGroup(await mkdtemp(join(tmpdir(), 'kuorum-raft-')), size, options);
    await Promise.all(group.#ids.map((id) => group.open(id)));
    return group;
  }

  dataDir(id: NodeId): string {
    return join(this.#base, id);
  }

  async open(id: NodeId, change: Partial<RaftNodeOptions> = {}): Promise<ToyNode> {
    const dataDir = this.dataDir(id);
    // not an ephemeral port: the kernel could give such a port to another process while the member is down
    const port = this.#ports.get(id) ?? (await freePort());
    const urls = [`http://127.0.0.1:${port}`];
    const stateMachine = new ToyStateMachine(dataDir);
    stateMachine.duringRestore = this.duringRestore && (() => this.duringRestore!(id));
    const member = await openRaftNode(
      {
        id,
        clusterId,
        dataDir,
        listenPeerUrls: urls,
        advertisePeerUrls: urls,
        initialMembers: this.addresses(),
        initialState: 'new',
        stateMachine,
        heartbeatMs: 50,
        electionMs: 500,
        snapshotCount: 10_000,
        catchUpEntries: 5_000,
        log: this.log,
        ...this.#options,
        ...change,
      },
      {
        dropMessage: (direction, peer, message) =>
          direction === 'out' && this.drop !== undefined && this.drop(id, peer, message),
        diskFault: (...of) => this.diskFault?.(id, ...of),
      },
    );
    const node = { id, dataDir, stateMachine, member, port };
    this.#ports.set(id, port);
    if (!this.#ids.includes(id)) this.#ids.push(id);
    this.live.set(id, node);
    for (const { member } of this.live.values()) member.setPeers(this.addresses());
    return node;
  }

  addresses(): PeerAddress[] {
    return this.#ids.map((id) => {
      const port = this.#ports.get(id);
      return { id, urls: port === undefined ? [] : [`http://127.0.0.1:${port}`] };
    });
  }

  async crash(id: NodeId): Promise<void> {
    const node = this.live.get(id);
    this.live.delete(id);
    await node?.member.crash();
  }

  /** The leader that a majority follows. */
  async leader(): Promise<ToyNode> {
    return await eventually('a leader', () => {
      const nodes = [...this.live.values()];
      const found = nodes.find(({ member }) => member.status().role === 'leader');
      if (found === undefined) return undefined;
      const followers = nodes.filter(({ member }) => member.status().leader === found.id);
      return followers.length * 2 > this.#ids.length ? found : undefined;
    });
  }

  follower(): ToyNode {
    return [...this.live.values()].find(({ member }) => member.status().role !== 'leader')!;
  }

  /** Repeats the proposal until the node has applied the value, because a proposal can be lost in a leader change. */
  async write(node: ToyNode, value: string, timeoutMs = defaultTimeoutMs): Promise<void> {
    let askAgainAt = 0;
    const isApplied = (): true | undefined => {
      if (node.stateMachine.values.includes(value)) return true;
      if (systemClock.monotonicMs() < askAgainAt) return undefined;
      try {
        node.member.propose(Buffer.from(value));
        askAgainAt = systemClock.monotonicMs() + askAgainMs;
      } catch (error) {
        if (!(error instanceof RaftUnavailableError)) throw error;
      }
      return undefined;
    };
    await eventually(`${value} applied`, isApplied, timeoutMs);
  }

  /** Waits until all live members have applied `value`, and have applied the same number of values. */
  async agreeOn(value: string): Promise<void> {
    await eventually(`all hold ${value}`, () => {
      const all = [...this.live.values()].map(({ stateMachine }) => stateMachine.values);
      return all.every((values) => values.includes(value) && values.length === all[0]!.length) || undefined;
    });
  }

  async stop(): Promise<void> {
    await Promise.all([...this.live.values()].map(({ member }) => member.stop()));
    this.live.clear();
    await rm(this.#base, { recursive: true, force: true });
  }
}

/** Starts a group, and stops it when the test ends. */
export async function startGroup(
  t: { teardown(fn: () => unknown): unknown },
  size: number,
  options: Parameters<typeof ToyGroup.start>[1] = {},
): Promise<ToyGroup> {
  const group = await ToyGroup.start(size, options);
  t.teardown(() => group.stop());
  return group;
}
