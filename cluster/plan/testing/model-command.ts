/**
 * A running `kuorum` command in the model. It gets its steps from the real planner, and yields wherever a fault or
 * another command can interleave.
 */
import { UserError } from '../../../base/user-error.ts';
import { otherMachines, ownMachine, withOnlyOwnReplicas, type MachineTable } from '../../state/config/machine-table.ts';
import { layoutOf } from '../../state/layout/layout.ts';
import { restartObstacle } from '../../members/majority.ts';
import { withChanged, withoutMachine } from '../../members/table-changes.ts';
import { type MemberRequest, planMembers } from '../plan-members.ts';
import { planRecovery } from '../plan-recovery.ts';
import { planUpgrade } from '../plan-upgrade.ts';
import { plan } from '../plan.ts';
import { type Step, kindOf } from '../steps/steps.ts';
import { askMachines, configOf, damagedOn, findingOf, observeHost, observeMembers } from './model-views.ts';
import {
  type Host,
  type Member,
  type Replica,
  type Store,
  Violation,
  type World,
  emptyReplica,
  isVoter,
  votersIn,
} from './model-world.ts';

export type Work = Generator<void, void>;

/** The store or a process has not done what a step asked for. */
export class StepFailure extends Error {}

type StepOf<K> = Extract<Step, { do: K }>;

export class ModelCommand {
  readonly host: Host;
  /** how many faults had occurred when the current plan was made; undefined outside of a planned membership change */
  faultsAtPlan: number | undefined;
  /** true if another command has changed members or versions since the current plan was made */
  isOvertaken = false;
  readonly #world: World;
  readonly #all: () => readonly ModelCommand[];
  #hasLease = false;

  constructor(world: World, host: Host, all: () => readonly ModelCommand[]) {
    this.#world = world;
    this.host = host;
    this.#all = all;
  }

  *change(wish: MemberRequest): Work {
    yield* this.#hold();
    const store = this.#store();
    if (store.log.table) this.#world.adopt(this.host, store.log.table);
    const steps = planMembers(wish, observeMembers(this.#world, this.host, store));
    this.#notePlan();
    yield* this.#perform(steps);
    this.faultsAtPlan = undefined;
  }

  *up(): Work {
    yield* this.#perform(plan({ config: configOf(this.host) }, observeHost(this.host)).steps);
  }

  *upgrade(build: number): Work {
    yield* this.#hold();
    const store = this.#store();
    const voting = this.host.table ? votersIn(store.log).map(({ name }) => name) : [];
    const wish = { leader: store.leader.name, reached: this.#healthy(), voting, allowsOutage: false };
    const { steps, voters } = planUpgrade(layoutOf(configOf(this.host)), observeHost(this.host, build), wish);
    this.#notePlan();
    for (const step of steps) if (step.do === 'restart') yield* this.#restart(step.component, voters, build);
  }

  *recover(): Work {
    const { host } = this;
    const world = this.#world;
    const { step, report } = planRecovery({
      running: Object.entries(observeHost(host).processes).flatMap(([name, state]) =>
        state === 'running' ? name : [],
      ),
      hasStarted: true,
      findings: host.replicas.map(findingOf),
      table: world.planted.includes('recover asks nobody') ? undefined : host.table,
      reports: askMachines(world, host),
    });
    if (step === undefined) throw new UserError(report.at(-1)!);
    const base = this.#replica(step.replica);
    if (base.log === undefined || host.table === undefined)
      throw new Violation(1, `${base.name} has no data to recover`);
    if (
      host.replicas.some(
        ({ log, damage }) => !damage && log?.history === base.log!.history && log.index > base.log!.index,
      )
    ) {
      throw new Violation(1, `recover on ${host.name} dropped writes that another of its replicas has`);
    }
    const isAsked = (other: Host): boolean =>
      world.canDial(host, other) && otherMachines(host.table).some(({ key }) => key === other.key);
    const serving = world.stores().filter(({ log }) => log.history === base.log?.history);
    if (
      world.hosts.some((other) => isAsked(other) && other.replicas.some((each) => serving[0]?.reached.includes(each)))
    ) {
      throw new Violation(1, `recover on ${host.name} went ahead although a majority was reachable`);
    }
    const members = [{ id: base.id!, name: base.name, isLearner: false, hasStarted: true }];
    base.log = { ...base.log, members, lease: undefined, history: world.acknowledged.length };
    world.acknowledged.push(base.log);
    Object.assign(base, { role: undefined, isHealing: false });
    host.replicas = host.replicas.map((each) => (each === base ? each : emptyReplica(each.name, 'joins')));
    host.table = withOnlyOwnReplicas(host.table, world.now);
    yield* this.up();
  }

  changeTable(change: (table: MachineTable) => MachineTable): MachineTable {
    const store = this.#store();
    this.#world.adopt(this.host, store.log.table!);
    const table = { ...change(this.host.table!), version: this.host.table!.version + 1 };
    this.#world.commit(store, { table });
    this.#world.adopt(this.host, table);
    return table;
  }

  release(): void {
    const store = this.#world.storeOf(this.host);
    if (store?.log.lease === this) this.#world.commit(store, { lease: undefined });
  }

  #store(): Store {
    const store = this.#world.storeOf(this.host);
    if (store === undefined) throw new StepFailure('no majority');
    return store;
  }

  #replica(name: string): Replica {
    const replica = this.host.replicas.find((each) => each.name === name);
    if (replica === undefined) throw new StepFailure(`${name} is not here`);
    return replica;
  }

  #healthy(): string[] {
    const store = this.#world.storeOf(this.host);
    return (
      store?.reached.filter((each) => isVoter(each, store.log) && each.role !== 'leaves').map(({ name }) => name) ?? []
    );
  }

  *#hold(): Work {
    if (this.host.table === undefined || this.#world.planted.includes('no lease')) return;
    if (this.#hasLease && this.#store().log.lease !== this) throw new StepFailure('the lease was lost');
    if (this.#hasLease) return;
    while (this.#store().log.lease !== undefined) yield;
    this.#world.commit(this.#store(), { lease: this });
    this.#hasLease = true;
  }

  #notePlan(): void {
    this.faultsAtPlan = this.#world.faults;
    this.isOvertaken = false;
  }

  #noteChange(): void {
    if (this.isOvertaken && this.faultsAtPlan !== undefined) {
      throw new Violation(3, `a change on ${this.host.name} continued although another change had run since its plan`);
    }
    const { history } = this.#store().log;
    for (const other of this.#all()) {
      if (other !== this && other.host.replicas.some(({ log }) => log?.history === history)) other.isOvertaken = true;
    }
  }

  *#restart(name: string, voters: readonly string[], build: number): Work {
    yield;
    const faults = this.#world.faults;
    if (restartObstacle(layoutOf(configOf(this.host)), name, voters, this.#healthy()))
      throw new UserError('it would cost the majority');
    yield;
    yield* this.#hold();
    this.#noteChange();
    const replica = this.#replica(name);
    replica.runs = false;
    // if a fault has happened since the check, blame an outage on that fault and not on this restart
    if (faults !== this.#world.faults) this.#world.faults++;
    yield;
    Object.assign(replica, { runs: true, build });
  }

  *#perform(steps: readonly Step[]): Work {
    for (const step of steps) {
      const { changesMembers } = kindOf(step);
      if (changesMembers) {
        yield;
        yield* this.#hold();
        this.#noteChange();
      }
      if (step.do === 'start') this.#start(step.component);
      else if (step.do === 'meet-machines' || step.do === 'wait') yield;
      else if (step.do === 'heal') yield* this.#heal();
      else if (step.do === 'reserve') for (const name of step.replicas) this.#replica(name).role = 'joins';
      else if (step.do === 'add-learner') yield* this.#addLearner(step.replica);
      else if (step.do === 'promote') yield* this.#promote(step);
      else if (step.do === 'remove') yield* this.#remove(step);
      else if (step.do === 'drop-machine') this.changeTable((table) => withoutMachine(table, step.machine.key));
      else if (step.do === 'change-machines') {
        const keys = step.machines.map(({ key }) => key);
        this.changeTable((table) => withChanged(table, keys, step.change));
      }
    }
  }

  #start(component: string): void {
    if (component === 'link') this.host.isLinked = true;
    const replica = this.host.replicas.find(({ name }) => name === component);
    if (replica === undefined || replica.damage !== undefined || replica.isUnmounted) return;
    if (replica.id === undefined)
      throw new Violation(1, `${component} was started without its data, and could vote again`);
    replica.runs = true;
  }

  *#heal(): Work {
    if (damagedOn(this.host).length > 0 || this.host.replicas.some(({ isHealing }) => isHealing))
      yield* this.change({ do: 'heal' });
  }

  /** Changes the members. Like etcd, fails unless a majority of the new voters (all, with `needsAll`) is reachable. */
  #setMembers(members: readonly Member[], needsAll: boolean): void {
    const store = this.#store();
    const voters = members.filter(({ isLearner }) => !isLearner);
    const healthy = voters.filter(({ id }) => store.reached.some((replica) => replica.id === id)).length;
    if (healthy <= voters.length / 2 || (needsAll && healthy < voters.length))
      throw new StepFailure('unhealthy cluster');
    this.#world.commit(store, { members });
  }

  #member(name: string): Member | undefined {
    return this.#store().log.members.find((member) => member.name === name);
  }

  *#addLearner(name: string): Work {
    const replica = this.#replica(name);
    if (this.#member(name)?.hasStarted === true && replica.id === undefined) throw new UserError('its data is gone');
    if (replica.isUnmounted) throw new StepFailure(`${name} has no disk`);
    replica.role = 'joins';
    if (this.#member(name) === undefined)
      Object.assign(replica, { runs: false, id: undefined, log: undefined, damage: undefined });
    const learner = { id: this.#world.newId(), name, isLearner: true, hasStarted: false };
    if (this.#member(name) === undefined) this.#setMembers([...this.#store().log.members, learner], true);
    yield;
    replica.id ??= this.#member(name)?.id;
    replica.runs = replica.id !== undefined;
  }

  *#promote({ replicas, isChosen }: StepOf<'promote'>): Work {
    const staysLearner = !isChosen && this.host.table !== undefined && ownMachine(this.host.table)?.isLearner === true;
    for (const name of replicas) {
      const id = this.#member(name)?.id;
      const { log, reached } = this.#store();
      if (!reached.some((replica) => replica.id === id)) throw new StepFailure(`${name} does not catch up`);
      if (!staysLearner)
        this.#setMembers(
          log.members.map((each) => (each.id === id ? { ...each, isLearner: false } : each)),
          false,
        );
      yield;
    }
    if (!isChosen)
      for (const name of replicas) Object.assign(this.#replica(name), { role: undefined, isHealing: false });
  }

  *#remove({ replica: name, data, next, damage }: StepOf<'remove'>): Work {
    const replica = data === 'elsewhere' ? undefined : this.#replica(name);
    const id = this.#member(name)?.id;
    if (replica !== undefined && replica.damage === undefined) replica.role = 'leaves';
    yield;
    if (id !== undefined)
      this.#setMembers(
        this.#store().log.members.filter((member) => member.id !== id),
        false,
      );
    if (replica === undefined) return;
    yield;
    Object.assign(replica, {
      runs: false,
      id: undefined,
      log: undefined,
      damage: replica.role ? undefined : 'its data was lost',
    });
    yield;
    Object.assign(replica, {
      role: next === 'gone' ? 'leaves' : next,
      damage: undefined,
      isHealing: damage !== undefined,
    });
  }
}
