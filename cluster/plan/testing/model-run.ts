/**
 * One seeded run of the model: random commands and faults, then a phase without faults. The run checks the numbered
 * rules in docs/internals/machines.md.
 */
import { type Random, seededRandom } from '../../../base/random.ts';
import { UserError } from '../../../base/user-error.ts';
import { isVoting, otherMachines, ownMachine } from '../../state/config/machine-table.ts';
import { yieldsToDuplicate } from '../../link/conflicts.ts';
import { mayChangeVoters, nextVoterChange } from '../../members/table-changes.ts';
import { tableOf } from '../../members/testing/fake-machines.ts';
import { lossesText, newestTable } from '../../members/status/fault-tolerance.ts';
import { type MemberRequest, removerOf } from '../plan-members.ts';
import { ModelCommand, StepFailure, type Work } from './model-command.ts';
import { ModelJoins } from './model-joins.ts';
import { askMachines, damagedOn } from './model-views.ts';
import {
  type Host,
  type PlantedBug,
  Violation,
  World,
  emptyReplica,
  isRemovedOrHalted,
  isVoter,
  stopHost,
  votersIn,
} from './model-world.ts';

/** The initial clusters, in the notation of `tableOf`. A number stands for a single machine with that many replicas. */
const beginnings = ['A B C', 'A B C -w', 'A B C D E', 'A B C d', 'AAA b', 'AAA b c', 'A B', 3, 5] as const;
const turns = 60;
const calmRounds = 8;

interface Running {
  readonly title: string;
  readonly command: ModelCommand;
  readonly work: Work;
  /** true for background work of a link or balancer, which runs concurrently with the user's commands */
  readonly isDuty: boolean;
}

function worldOf(beginning: string | number, planted: readonly PlantedBug[]): World {
  const world = new World(planted);
  const whole = tableOf(typeof beginning === 'number' ? 'A'.repeat(beginning) : beginning);
  const table = typeof beginning === 'number' ? undefined : whole;
  const members = whole.machines.flatMap(({ replicas, isLearner }) =>
    replicas.map((number) => ({ id: world.newId(), name: `replica-${number}`, isLearner, hasStarted: true })),
  );
  const log = { history: 0, index: 1, members, table, lease: undefined };
  world.acknowledged.push(log);
  world.hosts = whole.machines.map(({ name, key, replicas }) => ({
    name,
    key,
    table: table && { ...table, own: key },
    replicas: replicas.map((id) => ({ ...emptyReplica(`replica-${id}`), id, log, runs: true })),
    isLinked: table !== undefined,
    isHalted: false,
    side: 0,
    servedAt: 0,
  }));
  return world;
}

const copyOf = (host: Host): Host => ({ ...host, replicas: host.replicas.map((replica) => ({ ...replica })) });

export class ModelRun {
  readonly trace: string[] = [];
  /** the first word of each command that completed successfully */
  readonly completed: string[] = [];
  readonly #random: Random;
  readonly #world: World;
  readonly #joins: ModelJoins;
  #running: Running[] = [];
  #snapshot: Host | undefined;
  #build = 0;

  constructor(seed: number, planted: readonly PlantedBug[] = []) {
    this.#random = seededRandom(seed);
    const beginning = this.#pick(beginnings)!;
    this.trace.push(`begin with ${beginning}`);
    this.#world = worldOf(beginning, planted);
    this.#joins = new ModelJoins(this.#world, this.#random);
  }

  /** Runs the model. Throws a Violation if a rule is broken. */
  run(): void {
    for (let turn = 0; turn < turns; turn++) {
      const host = this.#pick(this.#world.hosts)!;
      const choice = this.#random.below(20);
      if (choice >= 9 && this.#running.length === 0) continue;
      if (choice < 2) this.#fault(host);
      else if (choice < 6) this.#runUserCommand(host);
      else if (choice < 8) this.#duties(host);
      else if (choice < 9) this.#checkStatus(host);
      else this.#advance(this.#pick(this.#running));
      this.#guarded(() => this.#world.settle());
      if (turn % 4 === 0) this.#write();
    }
    this.#calm();
  }

  #pick<T>(list: readonly T[]): T | undefined {
    return list[this.#random.below(list.length)];
  }

  /** Simulates a client's write. Also expires the lease on /kuorum/change if its holder has exited or is cut off. */
  #write(): void {
    for (const store of this.#world.stores()) {
      const holder = this.#running.find(({ command }) => command === store.log.lease)?.command;
      const isRenewed = holder !== undefined && this.#world.areLinked(holder.host, store.host);
      this.#world.commit(store, isRenewed ? {} : { lease: undefined });
    }
  }

  /** Runs `action` and checks rule 1: a majority that was serving still serves, unless a fault has occurred. */
  #guarded(action: () => void): void {
    const world = this.#world;
    const { faults } = world;
    const before = world.stores().map(({ log }) => log.history);
    action();
    if (before.length === 0 || faults !== world.faults) return;
    const after = world.stores().map(({ log }) => log.history);
    const isStopped = before.some((history) => !after.includes(history) && !world.overruled.has(history));
    if (isStopped) throw new Violation(1, 'a healthy majority was stopped');
  }

  #interrupt(isHit: (running: Running) => boolean): void {
    this.#running = this.#running.filter((running) => !isHit(running));
  }

  #stop(host: Host): void {
    stopHost(host);
    this.#interrupt(({ command }) => command.host === host);
  }

  /** True if the cluster would still have every write after the host lost its copy of the data. */
  #hasSpareCopy(host: Host): boolean {
    const store = this.#world.storeOf(host);
    if (store === undefined || this.#running.length > 0 || store.log.members.length > store.reached.length)
      return false;
    const own = host.table ? host.replicas.length : 1;
    return votersIn(store.log).length > 2 * own && host.replicas.every(({ role }) => role === undefined);
  }

  #fault(host: Host): void {
    const world = this.#world;
    const replica = this.#pick(host.replicas);
    const victim = this.#pick(this.#running);
    const faults: Record<string, () => unknown> = {
      'power cut': () => this.#stop(host),
      // half of the crashes also unmount the replica's disk
      crash: () => replica?.runs && Object.assign(replica, { runs: false, isUnmounted: world.now % 2 === 0 }),
      partition: () => (host.side = 1 - host.side),
      'end of the partition': () => world.hosts.forEach((each) => (each.side = 0)),
      interruption: () => this.#interrupt((running) => running === victim),
      'lost disk': () =>
        replica && this.#hasSpareCopy(host) && Object.assign(replica, emptyReplica(replica.name), { damage: 'lost' }),
      rollback: () => this.#rollBack(host),
      clone: () => this.#clone(host),
    };
    const [name, fault] = this.#pick(Object.entries(faults))!;
    this.trace.push(`${host.name}: ${name}${name === 'interruption' ? ` of ${victim?.title}` : ''}`);
    world.faults++;
    fault();
  }

  /**
   * Takes a snapshot of a machine's disk, or rolls the disk back to the last snapshot. A real cluster detects a
   * rollback only if its leader was elected before the rollback, so the model picks at random whether it is detected.
   */
  #rollBack(any: Host): void {
    const snapshot = this.#snapshot;
    const host = this.#world.hosts.find(({ key }) => key === (snapshot ?? any).key);
    if (host?.table === undefined || !this.#hasSpareCopy(host)) return;
    this.#snapshot = snapshot ? undefined : copyOf(host);
    if (snapshot === undefined || snapshot.replicas[0]?.log?.history !== host.replicas[0]?.log?.history) return;
    Object.assign(host, snapshot, { side: host.side });
    this.#stop(host);
    if (this.#random.below(2) === 0) for (const replica of host.replicas) replica.damage = 'rolled back';
  }

  /** Starts a copy of a machine while the original is connected, and checks that only the copy stops. */
  #clone(host: Host): void {
    if (this.#world.peersOf(host).length < 2) return;
    const clone = { ...copyOf(host), name: `copy of ${host.name}` };
    const isAccepted = this.#random.below(2) === 0;
    clone.isHalted = yieldsToDuplicate({ ownAgeMs: 0, twinAgeMs: this.#world.now + 1, isAccepted });
    host.isHalted = yieldsToDuplicate({ ownAgeMs: this.#world.now + 1, twinAgeMs: 0, isAccepted: true });
    if (!clone.isHalted || host.isHalted) throw new Violation(1, `${host.name} stopped, or its copy kept running`);
  }

  #begin(host: Host, title: string, work: (command: ModelCommand) => Work, isDuty = false): void {
    const isBusy = this.#running.some(
      (each) => each.command.host === host && (!isDuty || !each.isDuty || each.title === title),
    );
    if (isRemovedOrHalted(host) || isBusy) return;
    const command = new ModelCommand(this.#world, host, () => this.#running.map((each) => each.command));
    this.trace.push(`${host.name}$ ${title}`);
    this.#running.push({ title, command, work: work(command), isDuty });
  }

  #change(host: Host, wish: MemberRequest, isDuty = false): void {
    this.#begin(host, Object.values(wish).join(' '), (command) => command.change(wish), isDuty);
  }

  #runUserCommand(host: Host): void {
    const replica = this.#pick(host.replicas)?.name;
    const upgrade = (each: Host): void => this.#begin(each, 'upgrade', (command) => command.upgrade(this.#build));
    const ofMember = (wish: 'add' | 'promote' | 'remove' | 'replace') => () =>
      replica && this.#change(host, { do: wish, replica });
    const up = (): void => this.#begin(host, 'up', (command) => command.up());
    const upgradeAll = (): void => {
      this.#build++;
      for (const each of this.#world.hosts) if (each.replicas.length > 0) upgrade(each);
    };
    const onOne = [ofMember('remove'), ofMember('promote')];
    const onSeveral = [() => this.#remove(host), () => this.#join(host), () => this.#recover(host)];
    this.#pick([up, up, upgradeAll, ofMember('replace'), ofMember('add'), ...(host.table ? onSeveral : onOne)])!();
  }

  /** `kuorum machine remove`, or `kuorum leave` if the chosen machine is the host itself. */
  #remove(host: Host, gone = this.#pick(host.table!.machines)): void {
    if (isRemovedOrHalted(host) || !host.isLinked || gone === undefined) return;
    const peers = this.#world.peersOf(host);
    try {
      const { key } = removerOf(
        host.table!,
        gone,
        peers.map((peer) => peer.key),
      );
      this.#change(
        peers.find((peer) => peer.key === key)!,
        { do: 'remove-machine', key: gone.key },
        true,
      );
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
    }
  }

  #join(inviter: Host): void {
    const host = this.#joins.attempt(inviter, this.trace);
    if (host !== undefined) this.#begin(host, 'join', (joining) => joining.up());
  }

  #recover(host: Host): void {
    if (isRemovedOrHalted(host)) return;
    if (this.#random.below(4) > 0) {
      this.#world.faults++; // counts as a fault, because `kuorum down` stops the machine on purpose
      this.#stop(host);
    }
    this.#begin(host, 'recover', (command) => command.recover());
  }

  #duties(host: Host): void {
    if (!this.#world.storeOf(host) || host.replicas.length === 0 || (host.table && !host.isLinked)) return;
    const isHealing = host.replicas.some(({ isHealing, id, runs }) => isHealing && (runs || id === undefined));
    if (damagedOn(host).length > 0 || isHealing) this.#change(host, { do: 'heal' }, true);
    if (host.table === undefined) return;
    const peers = this.#world.peersOf(host);
    const isUp = ({ key }: { key: string }): boolean => peers.some((peer) => peer.key === key);
    if (mayChangeVoters(host.table, isUp)) this.#change(host, { do: 'choose-voters' }, true);
    else if (this.#random.below(4) === 0) this.#change(host, { do: 'tidy' }, true);
  }

  #advance(running: Running | undefined): void {
    if (running === undefined) return;
    const { title, command, work } = running;
    const end = (how: string): void => {
      this.trace.push(`${command.host.name}: ${title} ${how}`);
      this.#interrupt((each) => each === running);
      command.release();
    };
    if (isRemovedOrHalted(command.host)) return this.#interrupt((each) => each === running);
    this.#guarded(() => {
      try {
        if (work.next().done !== true) return;
        end('is done');
        this.completed.push(title.split(' ')[0]!);
      } catch (error) {
        if (!(error instanceof UserError || error instanceof StepFailure)) throw error;
        end(`fails: ${error.message}`);
        if (error instanceof StepFailure && command.faultsAtPlan === this.#world.faults) {
          throw new Violation(2, `${title} failed halfway without a fault; the planner should have refused it`);
        }
      }
    });
  }

  /** Checks rule 5: `kuorum status` tells the truth about which failures the cluster survives. Returns that text. */
  #checkStatus(host: Host): string {
    if (host.table === undefined || isRemovedOrHalted(host)) return '';
    const reports = askMachines(this.#world, host);
    const table = newestTable(host.table, reports);
    const text = lossesText(table, reports);
    const history = host.replicas.find(({ log }) => log)?.log?.history;
    const store = this.#world.stores().find(({ log }) => log.history === history);
    const votesOn = ({ replicas }: Host): number =>
      replicas.filter((each) => store?.reached.includes(each) && isVoter(each, store.log)).length;
    const votes = this.#world.hosts.map(votesOn);
    const survives = store && votes.reduce((a, b) => a + b) - Math.max(...votes) > votersIn(store.log).length / 2;
    const isFalse = text.includes('takes no writes')
      ? store !== undefined
      : text.startsWith('The cluster survives') && !survives;
    if (history !== undefined && isFalse) throw new Violation(5, `${host.name} says: ${text}`);
    return text;
  }

  #finishCommands(): void {
    for (let turn = 0; this.#running.length > 0; turn++) {
      if (turn > 1000) throw new Violation(4, `${this.#running[0]?.title} never ends`);
      this.#advance(this.#pick(this.#running));
      this.#guarded(() => this.#world.settle());
      if (turn % 4 === 0) this.#write();
    }
  }

  /** Checks rule 4: after the faults, the advice in `kuorum status` and in errors is enough to heal the cluster. */
  #calm(): void {
    const world = this.#world;
    this.trace.push('the faults end');
    world.faults++;
    for (const host of world.hosts) host.side = 0;
    for (const replica of world.hosts.flatMap(({ replicas }) => replicas)) replica.isUnmounted = false;
    for (let round = 0; round < calmRounds; round++) {
      world.settle();
      this.#finishCommands();
      if (this.#trouble() === undefined) return;
      for (const host of world.hosts) {
        this.#checkStatus(host);
        this.#followAdvice(host);
        this.#finishCommands();
        this.#duties(host);
        this.#finishCommands();
      }
    }
    throw new Violation(4, this.#trouble() ?? 'the cluster needed too many rounds to become healthy');
  }

  #followAdvice(host: Host): void {
    const world = this.#world;
    const isGone = (key: string): boolean =>
      world.hosts.some(
        (each) => each.key === key && (isRemovedOrHalted(each) || each.table!.removed.includes(host.key)),
      );
    const gone = otherMachines(host.table).find(({ key }) => isGone(key));
    const broken = host.replicas.find(
      (each) => each.damage !== undefined && each.role === undefined && !damagedOn(host).includes(each),
    );
    const isStopped = host.replicas.some(({ runs, role }) => role !== 'removed' && (!runs || role !== undefined));
    if (broken && world.storeOf(host)) this.#change(host, { do: 'replace', replica: broken.name });
    else if (isStopped || (host.table && !host.isLinked)) this.#begin(host, 'up', (command) => command.up());
    this.#finishCommands();
    const serving = world.stores()[0]?.host;
    const isToBeRemoved = this.trace.at(-1)!.includes('remove this one there');
    if (isToBeRemoved && serving) this.#remove(serving, ownMachine(host.table!));
    if (gone && world.storeOf(host)) this.#remove(host, gone);
  }

  /** Returns the first health problem, or undefined if there is none. */
  #trouble(): string | undefined {
    const stores = this.#world.stores();
    if (stores.length === 0) return 'no majority serves';
    const troubles = stores.map(({ host, log, reached }) => {
      const wanted = host.table?.machines.flatMap((machine) =>
        machine.replicas.map((n) => `replica-${n} ${isVoting(machine)}`),
      );
      const ofHost = host.replicas.filter(({ role }) => role !== 'removed').map(({ name }) => `${name} true`);
      const actual = reached.filter(({ role }) => !role).map((each) => `${each.name} ${isVoter(each, log)}`);
      const isWhole =
        (wanted ?? ofHost).toSorted().join() === actual.toSorted().join() && actual.length === log.members.length;
      if (!isWhole)
        return `wanted: ${String(wanted ?? ofHost)}; working: ${String(actual)}; members: ${log.members.length}`;
      return host.table && nextVoterChange(host.table, () => true)
        ? 'a change of the voters is still pending'
        : undefined;
    });
    return troubles.find((trouble) => trouble !== undefined);
  }
}
