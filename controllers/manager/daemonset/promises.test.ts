import t from 'tap';
import { isReady } from '../../../api/meta/conditions.ts';
import { isPodActive } from '../../../api/pods/pod-phase.ts';
import type { DaemonSet } from '../../../api/types/apps-v1.ts';
import type { Node, Pod, Taint } from '../../../api/types/core-v1.ts';
import { seededRandom, type Random } from '../../../base/random.ts';
import { daemonPod, nodeOf, suitability } from './daemon-pod.ts';
import { planDaemons } from './plan.ts';

const nodeNames = ['a', 'b', 'c', 'd', 'e'];
const effects = [undefined, undefined, undefined, 'NoSchedule', 'NoExecute'];
const serves = (pod: Pod): boolean => isPodActive(pod) && isReady(pod);

/** Simulates a DaemonSet with random spec changes, node taints and pod failures. */
class Simulation {
  readonly log: string[] = [];
  readonly #random: Random;
  #nodes: Node[] = nodeNames.map((name) => ({ metadata: { name }, spec: {} }));
  #pods: Pod[] = [];
  #set: DaemonSet = { metadata: { name: 'd', uid: 'd' }, spec: { template: { spec: { containers: [] } } } };
  #version = 0;
  #made = 0;

  constructor(random: Random) {
    this.#random = random;
    this.changeStrategy();
  }

  changeStrategy(): void {
    const bound = 1 + this.#random.below(3);
    const rollingUpdate =
      this.#random.below(2) === 0 ? { maxSurge: bound, maxUnavailable: 0 } : { maxSurge: 0, maxUnavailable: bound };
    this.#set = { ...this.#set, spec: { ...this.#set.spec, updateStrategy: { rollingUpdate } } as DaemonSet['spec'] };
    this.log.push(JSON.stringify(rollingUpdate));
  }

  update(): void {
    this.#version++;
    const tolerations = this.#random.below(3) === 0 ? [{ key: 'x', operator: 'Exists' }] : [];
    this.#set = { ...this.#set, spec: { ...this.#set.spec, template: { spec: { containers: [], tolerations } } } };
    this.log.push(`update to v${this.#version}${tolerations.length > 0 ? ', which tolerates taint x' : ''}`);
  }

  taint(): void {
    const effect = effects[this.#random.below(effects.length)];
    const taints: Taint[] = effect === undefined ? [] : [{ key: 'x', effect }];
    const name = nodeNames[this.#random.below(nodeNames.length)];
    this.#nodes = this.#nodes.map((node) => (node.metadata?.name === name ? { ...node, spec: { taints } } : node));
    this.log.push(`taint ${name} ${effect ?? 'removed'}`);
  }

  /** Counts the nodes that should have a pod, and how many of them have a serving pod. */
  #count(): { desired: number; served: number; serving: number } {
    const suits = suitability(this.#set);
    const meant = this.#nodes.filter((node) => suits(node).mayRun).map(({ metadata }) => metadata?.name);
    const served = new Set(this.#pods.filter(serves).map(nodeOf));
    return { desired: meant.length, served: meant.filter((name) => served.has(name)).length, serving: served.size };
  }

  /** Runs one sync of the controller. Returns the guarantee that it violated, if any. */
  sync(): string | undefined {
    const before = this.#count();
    const plan = planDaemons({ set: this.#set, pods: this.#pods, nodes: this.#nodes, hash: this.#hash, nowMs: 0 });
    const suits = suitability(this.#set);
    const isSentAway = (pod: Pod): boolean =>
      this.#nodes.some((node) => node.metadata?.name === nodeOf(pod) && !suits(node).mayStay);
    const sentAway = new Set(plan.delete.filter((pod) => serves(pod) && isSentAway(pod)).map(nodeOf)).size;
    const kept = this.#pods.filter((pod) => isPodActive(pod) && !plan.delete.includes(pod));
    const updated = new Set(kept.filter((pod) => this.#isNew(pod)).map(nodeOf));
    const useless = kept.find((pod) => !this.#isNew(pod) && !isReady(pod) && updated.has(nodeOf(pod)));
    if (useless) return `the unready ${useless.metadata?.name} stays beside its replacement`;
    if (plan.delete.length > 0) this.#delete(plan.delete);
    else plan.create.forEach((node) => this.#create(node));
    const after = this.#count();
    const { maxSurge = 0, maxUnavailable = 1 } = this.#set.spec?.updateStrategy?.rollingUpdate ?? {};
    const least = before.desired - Number(maxUnavailable);
    if (after.served < Math.min(before.served, least))
      return `${after.served} nodes have a serving pod, but at least ${least} must`;
    const needed = Math.min(before.serving, before.desired) - sentAway;
    if (maxSurge !== 0 && after.serving < needed) return `${after.serving} pods serve, but at least ${needed} must`;
    return undefined;
  }

  get #hash(): string {
    return `v${this.#version}`;
  }

  #isNew(pod: Pod): boolean {
    return pod.metadata?.labels?.['controller-revision-hash'] === this.#hash;
  }

  #delete(pods: readonly Pod[]): void {
    this.#pods = this.#pods.map((pod) =>
      pods.includes(pod) ? { ...pod, metadata: { ...pod.metadata, deletionTimestamp: 'now' } } : pod,
    );
    this.log.push(`delete ${pods.map(({ metadata }) => metadata?.name).join(' ')}`);
  }

  #create(node: string): void {
    const { metadata, spec } = daemonPod(this.#set, node, this.#hash);
    const name = `${node}-${this.#hash}-${this.#made++}`;
    const creationTimestamp = new Date(this.#made * 1000).toISOString();
    this.#pods.push({ metadata: { ...metadata, name, creationTimestamp }, spec, status: { phase: 'Pending' } });
    this.log.push(`create ${name}`);
  }

  /**
   * Fakes the scheduler and the kubelets: pods are bound to nodes that admit them, start, and disappear when they are
   * deleted.
   */
  live(mayBreak: boolean): void {
    const suits = suitability(this.#set);
    const chance = (): boolean => !mayBreak || this.#random.below(3) === 0;
    this.#pods = this.#pods
      .filter(({ metadata }) => metadata?.deletionTimestamp === undefined || !chance())
      .map((pod) => {
        const node = this.#nodes.find(({ metadata }) => metadata?.name === nodeOf(pod));
        if (!node || !chance()) return pod;
        if (!pod.spec?.nodeName && !suits(node).mayRun) return pod;
        const isReady = !mayBreak || this.#random.below(8) !== 0;
        const spec = { containers: [], ...pod.spec, nodeName: node.metadata?.name };
        const conditions = [{ type: 'Ready', status: isReady ? 'True' : 'False' }];
        return { ...pod, spec, status: { phase: 'Running', conditions } };
      });
    this.log.push(
      `serving: ${this.#pods
        .filter(serves)
        .map(({ metadata }) => metadata?.name)
        .join(' ')}`,
    );
  }

  /** True if every node that should have a pod has one, and all pods are ready and up to date. */
  get isRolledOut(): boolean {
    const { desired, served } = this.#count();
    return served === desired && this.#pods.every((pod) => serves(pod) && this.#isNew(pod));
  }
}

function faultOf(seed: number): string | undefined {
  const random = seededRandom(seed);
  const simulation = new Simulation(random);
  const explain = (fault: string): string => `seed ${seed}: ${fault}\n${simulation.log.join('\n')}`;
  for (let step = 0; step < 60; step++) {
    const chance = random.below(30);
    if (chance === 0) simulation.changeStrategy();
    else if (chance === 1) simulation.update();
    else if (chance < 4) simulation.taint();
    else if (chance < 16) simulation.live(true);
    else {
      const fault = simulation.sync();
      if (fault) return explain(fault);
    }
  }
  for (let round = 0; round < 60; round++) {
    const fault = simulation.sync();
    if (fault) return explain(fault);
    simulation.live(false);
  }
  return simulation.isRolledOut ? undefined : explain('the rollout does not finish');
}

void t.test('a DaemonSet keeps its availability guarantees under random changes, and finishes its rollout', (t) => {
  const seeds = Array.from({ length: 300 }, (_, i) => i + 1);
  t.equal(
    seeds.map(faultOf).find((fault) => fault !== undefined),
    undefined,
  );
  t.end();
});
