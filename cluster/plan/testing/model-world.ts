/**
 * A model of machines, their links and the store, for testing the rules in docs/internals/machines.md. Raft is not
 * modelled (the simulator tests it): a commit is instant on all members that the leader reaches. The model calls the
 * product's pure functions for all decisions.
 */
import { isRecoveredFrom, isVoting, otherMachines, ownMachine } from '../../state/config/machine-table.ts';
import type { Machine, MachineTable, Machines } from '../../state/config/machine-table.ts';
import { answerToRecovery, isOutvoted } from '../../link/conflicts.ts';
import type { ReplicaRole } from '../../members/replica-roles.ts';
import type { StoreMember } from '../plan-members.ts';

export interface Member extends StoreMember {
  readonly id: number;
}

/** The state of the store after a commit. */
export interface Log {
  /** the id of the history (sequence of commits) that this state belongs to. Each `kuorum recover` starts a new one */
  readonly history: number;
  readonly index: number;
  readonly members: readonly Member[];
  readonly table: MachineTable | undefined;
  /** the command that holds the lease on /kuorum/change, which lets only one command change the cluster at a time */
  readonly lease: object | undefined;
}

export interface Replica {
  readonly name: string;
  /** the member id; undefined if the replica has no data */
  id: number | undefined;
  log: Log | undefined;
  role: ReplicaRole | undefined;
  damage: string | undefined;
  isHealing: boolean;
  /** true while the replica's folder links to a disk that is not mounted */
  isUnmounted?: boolean;
  runs: boolean;
  build: number;
}

export interface Host {
  readonly name: string;
  readonly key: string;
  /** undefined in a cluster of one machine */
  table: Machines | undefined;
  replicas: Replica[];
  isLinked: boolean;
  isHalted: boolean;
  /** the host's side of a network partition. Only hosts on the same side reach each other */
  side: number;
  servedAt: number;
}

export interface Store {
  readonly leader: Replica;
  readonly log: Log;
  /** the members that follow the leader, and the leader itself */
  readonly reached: readonly Replica[];
  readonly host: Host;
}

/** Bugs of earlier versions. The test injects them to check that the model detects them. */
export type PlantedBug = 'recover asks nobody' | 'a majority obeys a recovery' | 'no lease';

export class Violation extends Error {
  constructor(rule: number, text: string) {
    super(`rule ${rule}: ${text}`);
  }
}

export const emptyReplica = (name: string, role?: ReplicaRole): Replica => ({
  name,
  role,
  id: undefined,
  log: undefined,
  damage: undefined,
  isHealing: false,
  runs: false,
  build: 0,
});

export const isRemovedOrHalted = ({ table, isHalted }: Host): boolean =>
  isHalted || (table !== undefined && !ownMachine(table));
export const votersIn = ({ members }: Log): Member[] => members.filter(({ isLearner }) => !isLearner);
export const isVoter = ({ id }: Replica, log: Log): boolean =>
  log.members.some((member) => member.id === id && !member.isLearner);
export const entryOf = ({ table }: Host, key: string): Machine | undefined =>
  table?.machines.find((machine) => machine.key === key);

export function stopHost(host: Host): void {
  host.isLinked = false;
  for (const replica of host.replicas) replica.runs = false;
}

export class World {
  hosts: Host[] = [];
  now = 0;
  /** the number of injected faults so far. It tells whether a command failed by itself or because of a fault */
  faults = 0;
  /** the last commit of each history. In this model, every commit counts as acknowledged to the client */
  readonly acknowledged: Log[] = [];
  /** the ids of the histories whose `kuorum recover` was rejected because the original majority was still serving */
  readonly overruled = new Set<number>();
  readonly planted: readonly PlantedBug[];
  #ids = 0;

  constructor(planted: readonly PlantedBug[]) {
    this.planted = planted;
  }

  newId(): number {
    return ++this.#ids;
  }

  /** True if `from` can reach `to` over the network. It does not check that `to` knows the key of `from`. */
  canDial(from: Host, to: Host): boolean {
    return to.isLinked && from.side === to.side;
  }

  areLinked(a: Host, b: Host): boolean {
    if (a === b) return true;
    return (
      a.isLinked &&
      this.canDial(a, b) &&
      a.key !== b.key &&
      entryOf(a, b.key) !== undefined &&
      entryOf(b, a.key) !== undefined
    );
  }

  peersOf(host: Host): Host[] {
    return this.hosts.filter((other) => this.areLinked(host, other));
  }

  /** Returns a `Store` for each Raft group that has a leader with a majority. A recovery can create a second group. */
  stores(): Store[] {
    const stores: Store[] = [];
    for (const host of this.hosts) {
      for (const leader of host.replicas) {
        const { log } = leader;
        if (!leader.runs || !log || !isVoter(leader, log) || stores.some(({ reached }) => reached.includes(leader)))
          continue;
        const reached: Replica[] = [];
        for (const { replicas } of this.peersOf(host)) {
          for (const other of replicas)
            if (other.runs && log.members.some(({ id }) => id === other.id)) reached.push(other);
        }
        if (reached.some((other) => (other.log?.index ?? 0) > log.index)) continue;
        const votes = reached.filter((other) => isVoter(other, log)).length;
        if (votes > votersIn(log).length / 2) stores.push({ leader, log, reached, host });
      }
    }
    return stores;
  }

  storeOf(host: Host, stores = this.stores()): Store | undefined {
    return stores.find((store) => this.areLinked(host, store.host));
  }

  commit(store: Store, change: Partial<Log>): void {
    if (store.log !== this.acknowledged[store.log.history])
      throw new Violation(1, `${store.leader.name} leads although it lacks an acknowledged write`);
    const log = { ...store.log, ...change, index: store.log.index + 1 };
    this.acknowledged[log.history] = log;
    for (const replica of store.reached) replica.log = log;
  }

  /** Advances time by one step: linked hosts exchange their machine tables, and the store's members catch up. */
  settle(): void {
    this.now++;
    for (const host of this.hosts) {
      for (const sender of this.hosts) {
        if (host !== sender && host.isLinked && this.canDial(host, sender) && entryOf(host, sender.key))
          this.#handleNews(host, sender);
      }
    }
    for (const store of this.stores()) this.#replicate(store);
  }

  adopt(host: Host, table: MachineTable): void {
    if (host.table === undefined || table.version <= host.table.version) return;
    host.table = { ...table, own: host.key };
    const numbers = ownMachine(host.table)?.replicas ?? [];
    host.replicas = host.replicas.filter(({ name }) => numbers.some((number) => name === `replica-${number}`));
    if (isRemovedOrHalted(host)) stopHost(host);
  }

  #replicate(store: Store): void {
    const { log, reached } = store;
    for (const replica of reached) replica.log = log;
    const hasStarted = ({ id }: Member): boolean => reached.some((replica) => replica.id === id);
    if (log.members.some((member) => !member.hasStarted && hasStarted(member))) {
      this.commit(store, {
        members: log.members.map((each) => ({ ...each, hasStarted: each.hasStarted || hasStarted(each) })),
      });
    }
    for (const host of this.peersOf(store.host)) {
      if (host.replicas.some((replica) => reached.includes(replica))) host.servedAt = this.now;
      for (const replica of host.replicas.filter((each) => each.runs && !reached.includes(each))) {
        replica.runs = false;
        if (host.table !== undefined) replica.damage = 'its data belongs to a member that was removed';
      }
    }
  }

  #handleNews(host: Host, sender: Host): void {
    const own = host.table!;
    const heard = sender.table!;
    const entry = entryOf(host, sender.key)!;
    const decides = entry.replicas.length > 0;
    const works = ({ key }: Machine): boolean =>
      key === host.key ? host.replicas.some(({ runs }) => runs) : this.peersOf(host).some((peer) => peer.key === key);
    const obeys = this.planted.includes('a majority obeys a recovery');
    if (heard.recovery?.lost.includes(host.key) === true && !obeys) this.#handleRecovery(host, sender, decides);
    else if (heard.removed.includes(host.key)) {
      if (!decides || (!obeys && isOutvoted(own, entry, works))) return;
      this.adopt(host, { ...own, version: own.version + 1, machines: otherMachines(own) });
    } else if (decides && heard.version > own.version && entryOf(sender, host.key)) {
      if (!isRecoveredFrom(own, heard) || !isOutvoted(own, entry, works)) this.adopt(host, heard);
    }
  }

  #handleRecovery(host: Host, sender: Host, isFromReplica: boolean): void {
    if (host.replicas.length === 0) return;
    const answer = answerToRecovery({
      recoveredAgoMs: this.now - sender.table!.recovery!.atMs,
      servedAgoMs: this.now - host.servedAt,
      isServing: this.stores().some(({ reached }) => host.replicas.some((replica) => reached.includes(replica))),
      isFromReplica,
    });
    const hasGrown = otherMachines(sender.table).filter(isVoting).length > (sender.replicas.length > 0 ? 0 : 1);
    if (answer === 'wait' || (answer === 'overrule' && hasGrown)) return;
    const loser = answer === 'stop' ? host : sender;
    if (loser === sender) for (const { log } of sender.replicas) this.overruled.add(log?.history ?? -1);
    loser.isHalted = true;
    stopHost(loser);
  }
}
