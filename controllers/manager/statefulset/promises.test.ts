import t from 'tap';
import { isReady } from '../../../api/meta/conditions.ts';
import { isPodActive } from '../../../api/pods/pod-phase.ts';
import type { StatefulSet, StatefulSetSpec } from '../../../api/types/apps-v1.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { seededRandom, type Random } from '../../../base/random.ts';
import { isWanted, ordinalOf, planPods, revisionOf } from './plan.ts';

const serves = (pod: Pod): boolean => isPodActive(pod) && isReady(pod);
const nameOf = ({ metadata }: Pod): string => metadata?.name ?? '';

/** A StatefulSet that is scaled and updated while its pods start, fail and disappear. */
class Simulation {
  readonly log: string[] = [];
  readonly #random: Random;
  #set: StatefulSet = { metadata: { name: 's' }, spec: { template: {}, selector: {} } };
  #pods: Pod[] = [];
  #current = 'v0';
  #version = 0;

  constructor(random: Random) {
    this.#random = random;
    this.#change({ podManagementPolicy: random.below(2) === 0 ? 'Parallel' : 'OrderedReady' });
    this.scale();
    this.changeStrategy();
  }

  get #isParallel(): boolean {
    return this.#set.spec?.podManagementPolicy === 'Parallel';
  }

  #change(spec: Partial<StatefulSetSpec>): void {
    this.#set = { ...this.#set, spec: { template: {}, selector: {}, ...this.#set.spec, ...spec } };
    this.log.push(JSON.stringify(spec));
  }

  scale(): void {
    this.#change({ replicas: this.#random.below(7), ordinals: { start: this.#random.below(2) } });
  }

  changeStrategy(partition = this.#random.below(3)): void {
    const maxUnavailable = 1 + this.#random.below(3);
    this.#change({ updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition, maxUnavailable } } });
  }

  update(): void {
    this.#version++;
    this.log.push(`update to v${this.#version}`);
  }

  #serving(): number {
    return this.#pods.filter((pod) => serves(pod) && isWanted(this.#set, ordinalOf(this.#set, pod) ?? 0)).length;
  }

  /** Runs one sync of the controller. Returns the violated guarantee, if any. */
  sync(): string | undefined {
    const update = `v${this.#version}`;
    const steps = planPods({ set: this.#set, pods: this.#pods, current: this.#current, update, nowMs: 0 });
    const before = this.#serving();
    const doomed = steps.flatMap((step) => (step.action === 'delete' ? [step.pod] : []));
    if (doomed.length > 0) this.#delete(doomed);
    else for (const step of steps) if (step.action === 'create') this.#create(step.ordinal, step.revision);
    if (!this.#isParallel && steps.length > 1 && !this.#isUpdating(doomed))
      return 'an ordered set took several steps in one sync';
    const { replicas = 1, updateStrategy } = this.#set.spec ?? {};
    const least = replicas - Number(updateStrategy?.rollingUpdate?.maxUnavailable);
    const after = this.#serving();
    return after < Math.min(before, least) ? `${after} pods are ready, expected at least ${least}` : undefined;
  }

  /** True if all these deletions belong to a rolling update. Only a rolling update may delete several pods at once. */
  #isUpdating(doomed: readonly Pod[]): boolean {
    return doomed.every(
      (pod) => revisionOf(pod) !== `v${this.#version}` && isWanted(this.#set, ordinalOf(this.#set, pod) ?? 0),
    );
  }

  #delete(pods: readonly Pod[]): void {
    this.#pods = this.#pods.map((pod) =>
      pods.includes(pod) ? { ...pod, metadata: { ...pod.metadata, deletionTimestamp: 'now' } } : pod,
    );
    this.log.push(`delete ${pods.map(nameOf).join(' ')}`);
  }

  #create(ordinal: number, revision: string): void {
    const labels = { 'controller-revision-hash': revision };
    this.#pods.push({ metadata: { name: `s-${ordinal}`, labels }, status: { phase: 'Pending' } });
    this.log.push(`create s-${ordinal} of ${revision}`);
  }

  live(mayBreak: boolean): void {
    const chance = (): boolean => !mayBreak || this.#random.below(3) === 0;
    this.#pods = this.#pods
      .filter(({ metadata }) => metadata?.deletionTimestamp === undefined || !chance())
      .map((pod) => {
        if (!chance()) return pod;
        const fate = mayBreak ? this.#random.below(10) : 9;
        const conditions = [{ type: 'Ready', status: fate > 1 ? 'True' : 'False' }];
        return { ...pod, status: { phase: fate === 0 ? 'Failed' : 'Running', conditions } };
      });
    this.log.push(`serving: ${this.#pods.filter(serves).map(nameOf).join(' ')}`);
  }

  get isRolledOut(): boolean {
    const isNew = (pod: Pod): boolean => revisionOf(pod) === `v${this.#version}`;
    const { replicas } = this.#set.spec ?? {};
    return this.#pods.length === replicas && this.#serving() === replicas && this.#pods.every(isNew);
  }
}

function faultOf(seed: number): string | undefined {
  const random = seededRandom(seed);
  const simulation = new Simulation(random);
  const explain = (fault: string): string => `seed ${seed}: ${fault}\n${simulation.log.join('\n')}`;
  for (let step = 0; step < 80; step++) {
    const chance = random.below(40);
    if (chance === 0) simulation.scale();
    else if (chance === 1) simulation.changeStrategy();
    else if (chance === 2) simulation.update();
    else if (chance < 20) simulation.live(true);
    else {
      const fault = simulation.sync();
      if (fault) return explain(fault);
    }
  }
  simulation.changeStrategy(0);
  for (let round = 0; round < 60; round++) {
    const fault = simulation.sync();
    if (fault) return explain(fault);
    simulation.live(false);
  }
  return simulation.isRolledOut ? undefined : explain('the rollout does not finish');
}

void t.test('a StatefulSet keeps its guarantees during random changes and failures, and completes its rollout', (t) => {
  const seeds = Array.from({ length: 1500 }, (_, i) => i + 1);
  t.equal(
    seeds.map(faultOf).find((fault) => fault !== undefined),
    undefined,
  );
  t.end();
});
