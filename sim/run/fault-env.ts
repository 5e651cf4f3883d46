import { CorruptFileError } from '../../raft/runtime/disk/disk-error.ts';
import { MemberRemovedError } from '../../store/etcd/driver/membership.ts';
import type { NodeId } from '../../raft/core/types.ts';
import type { CrashOptions, Endpoint, LinkFaults, Place, SimClient, SimMember, Simulator } from '../simulator/types.ts';
import type { RunStats } from './stats.ts';

const restartAfterMs = 1000;
const supervisedEveryMs = 500;

/**
 * Applies faults to a cluster. Several faults may hit the same member or link at once. The member or link recovers only
 * when the last of these faults ends.
 */
export class FaultEnv {
  readonly sim: Simulator;
  readonly stats: RunStats;
  readonly admin: SimClient;
  readonly clientNames: readonly string[];
  /** members with a flipped bit on their disk, never more than a minority */
  readonly rotten = new Set<Place>();
  /** members that stay down permanently, because they left the cluster or detected damage on their disk */
  readonly retired = new Set<Place>();
  readonly #down = new Map<Place, number>();
  readonly #paused = new Map<Place, number>();
  readonly #blocks = new Map<string, number>();
  readonly #peerFaults = new Set<Partial<LinkFaults>>();
  readonly #snapshotActions = new Set<(to: SimMember) => void>();
  readonly #failedSince = new Map<Place, number>();
  /** members whose removal was requested */
  readonly leaving = new Set<Place>();
  membershipBusy = false;
  /** true once the fault phase has ended; no new fault may begin after that */
  over = false;

  constructor(sim: Simulator, stats: RunStats, clientNames: readonly string[]) {
    this.sim = sim;
    this.stats = stats;
    this.clientNames = clientNames;
    this.admin = sim.client('admin');
  }

  /**
   * Restarts members that exited by themselves, as a service manager does.
   * Retires members that refuse to start because their disk is damaged.
   */
  supervise(): void {
    this.sim.after(supervisedEveryMs, () => {
      for (const member of this.sim.cluster.members) this.#checkMember(member);
      this.supervise();
    });
  }

  /** the members that still belong to the cluster */
  get members(): readonly SimMember[] {
    return this.sim.cluster.members.filter(({ place }) => !this.retired.has(place));
  }

  get alive(): readonly SimMember[] {
    return this.members.filter(({ life }) => life === 'running' || life === 'starting');
  }

  /**
   * The voters, according to the running member with the highest applied index.
   * Members whose removal was requested are left out.
   */
  get voters(): readonly SimMember[] {
    const [newest] = this.alive.flatMap(({ status }) => status ?? []).sort((a, b) => b.applied - a.applied);
    const ids = newest?.confState.voters ?? [];
    return this.sim.cluster.members.filter(({ id, place }) => ids.includes(id) && !this.leaving.has(place));
  }

  any(pick: number, from: readonly SimMember[] = this.alive): SimMember | undefined {
    return from[Math.floor(pick * from.length)];
  }

  /** Returns the leader, or any member if there is none. */
  leader(pick: number): SimMember | undefined {
    return this.sim.cluster.leader() ?? this.any(pick);
  }

  /** Returns the members shuffled, with `pick` as the seed. */
  shuffled(pick: number): SimMember[] {
    const members = [...this.members];
    for (let i = members.length - 1, draw = pick; i > 0; i--) {
      draw = (draw * 997.13 + 0.37) % 1;
      const j = Math.floor(draw * (i + 1));
      [members[i], members[j]] = [members[j]!, members[i]!];
    }
    return members;
  }

  /** Calls `action` once, when a leader sends a member a snapshot. Returns a function that cancels this. */
  onSnapshotOffered(action: (to: SimMember) => void): () => void {
    this.#snapshotActions.add(action);
    return () => this.#snapshotActions.delete(action);
  }

  snapshotOffered(to: NodeId): void {
    const [action] = this.#snapshotActions;
    const member = this.sim.cluster.members.find(({ id }) => id === to);
    if (action === undefined || member === undefined || !this.alive.includes(member)) return;
    this.#snapshotActions.delete(action);
    action(member);
  }

  /** Crashes a member. It stays down until the caller calls the returned function. */
  crash(member: SimMember, options: CrashOptions): () => void {
    const { place } = member;
    // ignore a crash that is triggered after the fault phase has ended
    if (this.over) return () => {};
    this.sim.cluster.crash(place, options);
    this.#paused.delete(place);
    this.stats.add('crashes');
    return this.#holdDown(place);
  }

  stop(member: SimMember): () => void {
    this.sim.cluster.stop(member.place);
    this.stats.add('stops');
    return this.#holdDown(member.place);
  }

  pause({ place }: SimMember): () => void {
    const { cluster } = this.sim;
    const life = cluster.members[place]!.starts;
    this.#paused.set(place, (this.#paused.get(place) ?? 0) + 1);
    cluster.pause(place);
    return once(() => {
      // there is nothing to resume if the paused process has crashed since
      if (cluster.members[place]!.starts !== life || !this.#paused.has(place)) return;
      const left = this.#paused.get(place)! - 1;
      this.#paused.set(place, left);
      if (left > 0) return;
      this.#paused.delete(place);
      cluster.resume(place);
    });
  }

  block(pairs: readonly (readonly [Endpoint, Endpoint])[]): () => void {
    const { network } = this.sim;
    for (const [from, to] of pairs) {
      const key = `${from}>${to}`;
      const count = this.#blocks.get(key) ?? 0;
      if (count === 0) network.block(from, to);
      this.#blocks.set(key, count + 1);
    }
    return once(() => {
      for (const [from, to] of pairs) {
        const key = `${from}>${to}`;
        const count = (this.#blocks.get(key) ?? 1) - 1;
        this.#blocks.set(key, count);
        if (count === 0) network.unblock(from, to);
      }
    });
  }

  /** Partitions the network: cuts the links between members that are in different `groups`. */
  separate(groups: readonly (readonly SimMember[])[]): () => void {
    const pairs: [Endpoint, Endpoint][] = [];
    for (const a of groups) {
      for (const b of groups) {
        if (a !== b) for (const from of a) for (const to of b) pairs.push([from.place, to.place]);
      }
    }
    return this.block(pairs);
  }

  peerFaults(faults: Partial<LinkFaults>): () => void {
    this.#peerFaults.add(faults);
    this.#setPeerFaults();
    return once(() => {
      this.#peerFaults.delete(faults);
      this.#setPeerFaults();
    });
  }

  /** Applies faults to the links from a member to the others, but not to the reverse direction. */
  outboundFaults({ place }: SimMember, faults: Partial<LinkFaults>): () => void {
    const others = this.members.filter((other) => other.place !== place);
    const set = (to: Partial<LinkFaults> | undefined): void => {
      for (const other of others) this.sim.network.setLinkFaults(place, other.place, to);
    };
    set(faults);
    return () => set(undefined);
  }

  /** Runs a membership change, unless another one is still running. */
  membership(change: () => Promise<void>): void {
    if (this.membershipBusy) return;
    this.membershipBusy = true;
    void change().finally(() => {
      this.membershipBusy = false;
    });
  }

  /** Keeps a member down for the rest of the run. */
  retire(place: Place): void {
    if (this.retired.has(place)) return;
    this.retired.add(place);
    this.sim.trace('nemesis', () => `${this.sim.cluster.members[place]!.name} stays down from now on`);
    this.sim.cluster.crash(place, { kind: 'process' });
  }

  /** Ends all faults, and starts all members that are not retired. */
  healAll(): void {
    const { cluster, network } = this.sim;
    this.over = true;
    network.heal();
    this.#snapshotActions.clear();
    this.#blocks.clear();
    this.#peerFaults.clear();
    this.#down.clear();
    this.#paused.clear();
    for (const member of cluster.members) {
      const { place, disk, clock } = member;
      if (member.paused) cluster.resume(place);
      // clear any pending `trap` callback: a disk has only one, so replace it and then remove the replacement
      disk.trap('read', 1, () => {})();
      disk.setStuck(false);
      disk.setFull(false);
      disk.setErrors({});
      disk.setShortWrites(0);
      disk.setSlowness(1);
      disk.slowSyncs(0, 0);
      clock.setDrift(0);
      this.bringUp(place);
    }
  }

  bringUp(place: Place): void {
    const { cluster } = this.sim;
    const member = cluster.members[place]!;
    if (this.retired.has(place) || (this.#down.get(place) ?? 0) > 0) return;
    // kill a member that does not stop, as a service manager does
    if (member.life === 'stopping') cluster.crash(place, { kind: 'process' });
    cluster.start(place);
  }

  #holdDown(place: Place): () => void {
    this.#down.set(place, (this.#down.get(place) ?? 0) + 1);
    return once(() => {
      this.#down.set(place, Math.max(0, (this.#down.get(place) ?? 0) - 1));
      this.bringUp(place);
    });
  }

  /** Sets each fault parameter of the peer links to its worst value among the active faults. */
  #setPeerFaults(): void {
    const worst: Record<string, number> = {};
    for (const faults of this.#peerFaults) {
      for (const [field, value] of Object.entries(faults)) worst[field] = Math.max(worst[field] ?? 0, value);
    }
    this.sim.network.setPeerFaults(worst);
  }

  #checkMember(member: SimMember): void {
    const { place, life, error } = member;
    const { nowMs } = this.sim;
    if (this.retired.has(place) || (life !== 'failed' && (life !== 'down' || error === undefined))) {
      this.#failedSince.delete(place);
      return;
    }
    if (error instanceof CorruptFileError) {
      this.#refused(member, error);
      return;
    }
    if (error instanceof MemberRemovedError) {
      this.#removed(member, error);
      return;
    }
    const since = this.#failedSince.getOrInsert(place, nowMs);
    if (nowMs - since >= restartAfterMs) this.bringUp(place);
  }

  #removed({ place, name }: SimMember, error: MemberRemovedError): void {
    this.retire(place);
    this.stats.add('removed members ended');
    if (this.leaving.has(place)) return;
    const text = `${name} reports that it was removed, but no removal was requested: ${error.message}`;
    this.sim.fail({ kind: 'check', timeMs: this.sim.nowMs, place, error: new Error(text, { cause: error }) });
  }

  #refused({ place, name }: SimMember, error: CorruptFileError): void {
    this.retired.add(place);
    this.stats.add('damage refused by name');
    this.sim.trace('nemesis', () => `${name} stays down: ${error.message}`);
    if (this.rotten.has(place)) return;
    const text = `${name} reports damage, but no fault damaged its disk: ${error.message}`;
    this.sim.fail({ kind: 'check', timeMs: this.sim.nowMs, place, error: new Error(text, { cause: error }) });
  }
}

function once(action: () => void): () => void {
  let done = false;
  return () => {
    if (done) return;
    done = true;
    action();
  };
}
