import t from 'tap';
import type { Deployment, ReplicaSet } from '../../../api/types/apps-v1.ts';
import { seededRandom, type Random } from '../../../base/random.ts';
import { fenceposts, isRollingUpdate, replicasOf, wantedReplicas } from './fenceposts.ts';
import { isScalingEvent, newSetReplicas, planNewSet, planOldSets, planScale, type Resize } from './plan.ts';
import { sizeAnnotations } from './revisions.ts';

/** A ReplicaSet object, whose status may be stale, and its actual numbers of serving and broken pods. */
interface Model {
  set: ReplicaSet;
  serving: number;
  broken: number;
  /** true if no pod of this version ever becomes available */
  readonly isBad: boolean;
}

const sum = (numbers: readonly number[]): number => numbers.reduce((total, n) => total + n, 0);

/** A Deployment whose ReplicaSets lag behind, whose pods fail at random, and whose spec can change at any time. */
class Simulation {
  readonly models: Model[] = [];
  readonly log: string[] = [];
  readonly #random: Random;
  #deployment: Deployment = { metadata: { name: 'd' }, spec: { template: {} } };
  #version = { name: 'v00', isBad: false };

  constructor(random: Random) {
    this.#random = random;
    this.scale();
    this.changeBounds();
  }

  get #newest(): Model | undefined {
    return this.models.find(({ set }) => set.metadata?.name === this.#version.name);
  }

  /** The number of pods that serve now, and will still serve once the ReplicaSets have caught up. */
  get #kept(): number {
    return sum(this.models.map(({ set, serving }) => Math.min(serving, replicasOf(set))));
  }

  get #size(): number {
    return sum(this.models.map(({ set }) => replicasOf(set)));
  }

  get isRolledOut(): boolean {
    const wanted = wantedReplicas(this.#deployment);
    return this.models.every((model) => model.serving === (model === this.#newest ? wanted : 0) && model.broken === 0);
  }

  scale(): void {
    const replicas = this.#random.below(14);
    this.#deployment = { ...this.#deployment, spec: { ...this.#deployment.spec, template: {}, replicas } };
    this.log.push(`scale to ${replicas}`);
  }

  changeBounds(): void {
    const bound = (): number | string => (this.#random.below(2) ? this.#random.below(5) : `${this.#random.below(6)}0%`);
    const rollingUpdate = { maxSurge: bound(), maxUnavailable: bound() };
    const isRecreated = this.#random.below(5) === 0;
    const strategy = isRecreated ? { type: 'Recreate' } : { type: 'RollingUpdate', rollingUpdate };
    this.#deployment = { ...this.#deployment, spec: { ...this.#deployment.spec, template: {}, strategy } };
    this.log.push(JSON.stringify(strategy));
  }

  update(isBad: boolean): void {
    this.#version = { name: `v${String(this.models.length).padStart(2, '0')}`, isBad };
    this.log.push(`update to ${isBad ? 'bad ' : ''}${this.#version.name}`);
  }

  pause(paused: boolean): void {
    this.#deployment = { ...this.#deployment, spec: { ...this.#deployment.spec, template: {}, paused } };
    this.log.push(paused ? 'pause' : 'resume');
  }

  rollBack(): void {
    const { set, isBad } = this.models[this.#random.below(this.models.length)] ?? {};
    if (set) this.#version = { name: set.metadata?.name ?? '', isBad: isBad === true };
    this.log.push(`back to ${this.#version.name}`);
  }

  /** Runs one sync of the Deployment controller. Returns the guarantee that it violated, if any. */
  sync(): string | undefined {
    const kept = this.#kept;
    const size = this.#size;
    this.#carryOut();
    const { maxSurge, maxUnavailable } = fenceposts(this.#deployment);
    const wanted = wantedReplicas(this.#deployment);
    if (!isRollingUpdate(this.#deployment)) return undefined;
    if (this.#kept < Math.min(kept, wanted - maxUnavailable)) {
      return `${this.#kept} of ${kept} serving pods are left, but ${wanted - maxUnavailable} are required`;
    }
    return this.#size > Math.max(size, wanted + maxSurge)
      ? `${this.#size} pods, but at most ${wanted + maxSurge} are allowed`
      : undefined;
  }

  #carryOut(): void {
    const deployment = this.#deployment;
    const newest = this.#newest;
    const old = this.models.filter((model) => model !== newest).map(({ set }) => set);
    const all = this.models.map(({ set }) => set);
    if (deployment.spec?.paused || isScalingEvent(deployment, all)) {
      this.#resize(planScale(deployment, newest?.set, old));
    } else if (!isRollingUpdate(deployment)) {
      this.#recreate(old, newest);
    } else if (newest) {
      const grow = planNewSet(deployment, newest.set, old);
      this.#resize(grow ? [grow] : planOldSets(deployment, newest.set, old));
    } else this.#create(newSetReplicas(deployment, 0, old));
  }

  #recreate(old: readonly ReplicaSet[], newest: Model | undefined): void {
    const remaining = this.models.filter((model) => model !== newest && model.serving + model.broken > 0);
    if (old.some((set) => replicasOf(set) > 0)) this.#resize(old.map((set) => ({ set, replicas: 0 })));
    else if (remaining.length > 0) return;
    else if (newest) this.#resize([planNewSet(this.#deployment, newest.set, old) ?? []].flat());
    else this.#create(newSetReplicas(this.#deployment, 0, old));
  }

  #create(replicas: number): void {
    const { name, isBad } = this.#version;
    const creationTimestamp = new Date(1e12 + this.models.length * 1000).toISOString();
    const metadata = { name, creationTimestamp, generation: 1, annotations: sizeAnnotations(this.#deployment) };
    this.models.push({ set: { metadata, spec: { replicas } }, serving: 0, broken: 0, isBad });
    this.log.push(`${name}: ${replicas}`);
  }

  #resize(resizes: readonly Resize[]): void {
    for (const { set, replicas } of resizes) {
      const model = this.models.find((each) => each.set === set);
      const isChanged = replicas !== replicasOf(set);
      const generation = (set.metadata?.generation ?? 0) + Number(isChanged);
      const metadata = { ...set.metadata, generation, annotations: sizeAnnotations(this.#deployment) };
      if (model) model.set = { ...set, metadata, spec: { replicas } };
      if (isChanged) this.log.push(`${set.metadata?.name ?? ''}: ${replicasOf(set)} → ${replicas}`);
    }
  }

  /** Simulates a ReplicaSet's next step: pods become available or fail. Scaling down deletes broken pods first. */
  follow(model: Model, mayBreak: boolean): void {
    const { set, isBad } = model;
    const starting = isBad ? 0 : mayBreak ? this.#random.below(model.broken + 1) : model.broken;
    const breaking = mayBreak && this.#random.below(6) === 0 ? this.#random.below(model.serving + 1) : 0;
    const serving = Math.min(model.serving + starting - breaking, replicasOf(set));
    Object.assign(model, { serving, broken: replicasOf(set) - serving });
    const status = {
      replicas: replicasOf(set),
      availableReplicas: serving,
      observedGeneration: set.metadata?.generation,
    };
    model.set = { ...set, status };
    this.log.push(`${set.metadata?.name ?? ''} has ${serving} serving, ${model.broken} broken`);
  }
}

/** Returns the guarantee that the run with this seed violated, if any. */
function faultOf(seed: number): string | undefined {
  const random = seededRandom(seed);
  const simulation = new Simulation(random);
  const explain = (fault: string): string => `seed ${seed}: ${fault}\n${simulation.log.join('\n')}`;
  for (let step = 0; step < 60; step++) {
    const chance = random.below(40);
    if (chance === 0) simulation.scale();
    else if (chance === 1) simulation.changeBounds();
    else if (chance < 4) simulation.update(random.below(2) === 0);
    else if (chance === 4) simulation.rollBack();
    else if (chance === 5) simulation.pause(random.below(3) === 0);
    else if (chance < 20) {
      const fault = simulation.sync();
      if (fault) return explain(fault);
    } else {
      const model = simulation.models[random.below(simulation.models.length)];
      if (model) simulation.follow(model, true);
    }
  }
  simulation.pause(false);
  simulation.update(false);
  for (let round = 0; round < 100; round++) {
    const fault = simulation.sync();
    if (fault) return explain(fault);
    for (const model of simulation.models) simulation.follow(model, false);
  }
  return simulation.isRolledOut ? undefined : explain('a good version is not rolled out in the end');
}

void t.test('a Deployment keeps its guarantees in random histories, and finally rolls out a good version', (t) => {
  const seeds = Array.from({ length: 1500 }, (_, i) => i + 1);
  t.equal(
    seeds.map(faultOf).find((fault) => fault !== undefined),
    undefined,
  );
  t.end();
});
