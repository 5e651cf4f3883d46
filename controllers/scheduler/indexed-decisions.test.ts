import t from 'tap';
import type { Node, Pod, PodAffinityTerm, TopologySpreadConstraint } from '../../api/types/core-v1.ts';
import type { LabelSelector } from '../../api/types/meta-v1.ts';
import { seededRandom, type Random } from '../../base/random.ts';
import { namespaces } from '../../client/resources.ts';
import { ClusterCache } from './cache/cluster-cache.ts';
import { chooseNode } from './choose-node.ts';
import type { ClusterEvent, FilterPlugin } from './framework.ts';
import { queueingHintOf } from './known-refusals.ts';
import { podInfoOf } from './cache/pod-info.ts';
import { PodFilter } from './pod-filter.ts';
import { interPodAffinityFilter, interPodAffinityScore } from './plugins/inter-pod-affinity.ts';
import { podTopologySpreadFilter, podTopologySpreadScore } from './plugins/pod-topology-spread.ts';
import { StoredObjects } from './testing/stored-objects.ts';
import { affinityRefusal, affinityScore, spreadRefusal, spreadScore } from './testing/reference-plugins.ts';
import type { PlainCluster } from './testing/reference-plugins.ts';

const host = 'kubernetes.io/hostname';
const keys = ['zone', 'rack', host];
const namespaceNames = ['one', 'two', 'three'];

/** Generates random objects. It uses few label values, so that most selectors match something. */
class RandomObjects {
  readonly random: Random;
  #uids = 0;

  constructor(seed: number) {
    this.random = seededRandom(seed);
  }

  of<T>(items: readonly T[]): T {
    return items[this.random.below(items.length)] as T;
  }
  maybe<T>(item: () => T, share = 0.5): T | undefined {
    return this.random.next() < share ? item() : undefined;
  }
  some<T>(item: () => T): T[] {
    return Array.from({ length: this.random.below(3) }, item);
  }

  labels(): Record<string, string> {
    const labels: Record<string, string> = {};
    for (const key of ['app', 'tier', 'rev']) if (this.random.next() < 0.8) labels[key] = this.of(['a', 'b']);
    return labels;
  }

  selector(): LabelSelector | undefined {
    const expression = (): NonNullable<LabelSelector['matchExpressions']>[number] => {
      const operator = this.of(['In', 'NotIn', 'Exists', 'DoesNotExist'] as const);
      const values = operator.endsWith('In') ? [this.of(['a', 'b']), this.of(['a', 'c'])] : undefined;
      return { key: this.of(['app', 'tier']), operator, values };
    };
    return this.maybe(
      () => ({
        matchLabels: this.maybe((): Record<string, string> => ({ app: this.of(['a', 'b']) })),
        matchExpressions: this.maybe(() => [expression()]),
      }),
      0.95,
    );
  }

  term(): PodAffinityTerm {
    return {
      topologyKey: this.of(keys),
      labelSelector: this.selector(),
      namespaces: this.maybe(() => [this.of(namespaceNames), this.of(namespaceNames)], 0.3),
      namespaceSelector: this.maybe(() => this.of([{}, { matchLabels: { app: 'a' } }]), 0.3),
      matchLabelKeys: this.maybe(() => ['rev'], 0.2),
      mismatchLabelKeys: this.maybe(() => ['rev'], 0.1),
    };
  }

  affinity() {
    const weighted = () => ({ weight: 1 + this.random.below(100), podAffinityTerm: this.term() });
    return {
      requiredDuringSchedulingIgnoredDuringExecution: this.maybe(() => [this.term()], 0.4),
      preferredDuringSchedulingIgnoredDuringExecution: this.some(weighted),
    };
  }

  constraint(): TopologySpreadConstraint {
    return {
      topologyKey: this.of(keys),
      maxSkew: 1 + this.random.below(2),
      whenUnsatisfiable: this.of(['DoNotSchedule', 'ScheduleAnyway']),
      labelSelector: this.selector(),
      minDomains: this.maybe(() => 3, 0.2),
      matchLabelKeys: this.maybe(() => ['rev'], 0.2),
      nodeAffinityPolicy: this.of(['Honor', 'Ignore', undefined]),
      nodeTaintsPolicy: this.of(['Honor', 'Ignore', undefined]),
    };
  }

  pod(nodeName?: string): Pod {
    const uid = `u${++this.#uids}`;
    return {
      metadata: { name: uid, uid, namespace: this.of(namespaceNames), labels: this.labels() },
      spec: {
        containers: [],
        nodeName,
        nodeSelector: this.maybe((): Record<string, string> => ({ zone: 'z1' }), 0.1),
        affinity: this.maybe(() => ({
          podAffinity: this.maybe(() => this.affinity()),
          podAntiAffinity: this.affinity(),
        })),
        topologySpreadConstraints: this.some(() => this.constraint()),
      },
    };
  }

  node(name: string): Node {
    const labels: Record<string, string> = { [host]: name };
    for (const key of ['zone', 'rack']) if (this.random.next() < 0.9) labels[key] = this.of(['z1', 'z2', 'z3']);
    const taints = this.maybe(() => [{ key: 'k', effect: 'NoSchedule' as const }], 0.2);
    return { metadata: { name, labels }, spec: { taints }, status: { allocatable: { pods: '110' } } };
  }
}

/** Holds the same objects in the scheduler's cache and in plain lists. */
class CacheWithLists {
  readonly maker: RandomObjects;
  readonly nodes = new Map<string, Node>();
  readonly pods = new Map<string, Pod>();
  readonly #stored = new StoredObjects();
  readonly cache = new ClusterCache(this.#stored.listers);

  constructor(seed: number) {
    this.maker = new RandomObjects(seed);
  }

  get plain(): PlainCluster {
    const namespaceLabels = Object.fromEntries(
      this.#stored
        .lister(namespaces)
        .list()
        .map(({ metadata }) => [metadata?.name ?? '', metadata?.labels ?? {}]),
    );
    return { nodes: [...this.nodes.values()], pods: [...this.pods.values()], namespaceLabels };
  }

  /** Changes one object; returns the resulting events for the scheduler. */
  step(): readonly ClusterEvent[] {
    const { maker } = this;
    const names = Array.from({ length: 6 }, (_, i) => `n${i}`);
    const known = maker.of([...this.pods.values(), undefined]);
    const steps: (() => readonly ClusterEvent[])[] = [
      () => this.#setNode(maker.node(maker.of(names))),
      () => this.#removeNode(maker.of(names)),
      () => this.#setNamespace(maker.of(namespaceNames)),
      () => (known ? this.#setPod({ ...known, metadata: { ...known.metadata, labels: maker.labels() } }) : []),
      () => (known ? this.#setPod({ ...known, metadata: { ...known.metadata, deletionTimestamp: 'now' } }) : []),
      () => this.#removePod(known?.metadata?.uid ?? ''),
    ];
    // add more pods than are removed
    if (maker.random.next() < 0.5) return this.#setPod(maker.pod(maker.of(names)));
    return maker.of(steps)();
  }

  #setNode(node: Node): ClusterEvent[] {
    const change = this.nodes.has(node.metadata?.name ?? '') ? 'node-changed' : 'node-added';
    this.nodes.set(node.metadata?.name ?? '', node);
    this.cache.setNode(node);
    return [{ change }];
  }
  #removeNode(name: string): ClusterEvent[] {
    if (this.nodes.delete(name)) this.cache.removeNode(name);
    return [{ change: 'node-removed' }];
  }
  #setNamespace(name: string): ClusterEvent[] {
    this.#stored.add(namespaces, { metadata: { name, labels: this.maker.labels() } });
    this.cache.namespaceChanged();
    return [{ change: 'namespace-changed' }];
  }
  #setPod(pod: Pod): readonly ClusterEvent[] {
    this.pods.set(pod.metadata?.uid ?? '', pod);
    return this.cache.setPod(pod);
  }
  #removePod(uid: string): ClusterEvent[] {
    this.pods.delete(uid);
    return [{ change: 'pod-removed', pod: this.cache.removePod(uid) }];
  }
}

const words: readonly [RegExp, string][] = [
  [/existing pods/, 'existing'],
  [/anti-affinity/, 'anti-affinity'],
  [/pod affinity/, 'affinity'],
  [/missing/, 'label'],
  [/spread/, 'skew'],
];
const inShort = (reason: string | undefined): string | undefined =>
  reason === undefined ? undefined : words.find(([pattern]) => pattern.test(reason))?.[1];

const affinityScoring = interPodAffinityScore();
const spreadScoring = podTopologySpreadScore();
const seeds = 60;
const steps = 30;

void t.test('after random changes, decisions from the indexes equal decisions from a full scan', (t) => {
  const seen = new Set<string | undefined>();
  for (let seed = 1; seed <= seeds; seed++) {
    const both = new CacheWithLists(seed);
    for (let step = 0; step < steps; step++) {
      both.step();
      const { cache, plain, maker } = both;
      const pod = maker.pod();
      const info = podInfoOf(pod);
      const of = cache.nodes.map(({ name }) => both.nodes.get(name) as Node);
      const refusals = (plugin: FilterPlugin): (string | undefined)[] => {
        const filter = new PodFilter(info, cache, [], [plugin]);
        return cache.nodes.map((node) => inShort(filter.refusal(node)?.reasons[0]));
      };
      const expected = {
        affinity: of.map((node) => affinityRefusal(plain, pod, node)),
        spread: of.map((node) => spreadRefusal(plain, pod, node)),
        affinityScores: of.map((node) => affinityScore(plain, pod, node)),
        spreadScores: of.map((node) => spreadScore(plain, pod, node)),
      };
      const drawn = affinityScoring.prepareScore(info, cache, cache.nodes);
      const spread = spreadScoring.prepareScore(info, cache, cache.nodes);
      const found = {
        affinity: refusals(interPodAffinityFilter),
        spread: refusals(podTopologySpreadFilter()),
        affinityScores: cache.nodes.map((node) => (drawn ? affinityScoring.score(drawn, node) : 0)),
        spreadScores: cache.nodes.map((node) => (spread ? spreadScoring.score(spread, node) : 0)),
      };
      for (const reason of [...expected.affinity, ...expected.spread]) seen.add(reason);
      if (JSON.stringify(found) === JSON.stringify(expected)) continue;
      t.strictSame(found, expected, `seed ${seed}, step ${step}`);
      t.end();
      return;
    }
  }
  t.strictSame(
    [...seen].map(String).sort(),
    ['affinity', 'anti-affinity', 'existing', 'label', 'skew', 'undefined'],
    'each outcome occurred',
  );
  t.end();
});

void t.test('a PodFilter that is updated with added and removed pods decides like a newly built one', (t) => {
  for (let seed = 1; seed <= seeds; seed++) {
    const both = new CacheWithLists(seed);
    for (let step = 0; step < steps; step++) both.step();
    const { cache, maker, pods } = both;
    const info = podInfoOf(maker.pod());
    const filter = new PodFilter(info, cache);
    const leaving = [...pods.values()].filter(
      ({ spec }) => cache.nodeNamed(spec?.nodeName ?? '') && maker.random.next() < 0.3,
    );
    const coming = Array.from({ length: 4 }, () => maker.pod(maker.of(cache.nodes.map(({ name }) => name))));
    const moves: (() => void)[] = [
      ...leaving.map((pod) => () => filter.remove(cache.nodeNamed(pod.spec?.nodeName ?? '')!, podInfoOf(pod))),
      ...(cache.nodes.length === 0 ? [] : coming).map(
        (pod) => () => filter.add(cache.nodeNamed(pod.spec?.nodeName ?? '')!, podInfoOf(pod)),
      ),
    ];
    const answers = (by: PodFilter): (string | undefined)[] =>
      cache.nodes.map((node) => by.refusal(node)?.reasons.join());
    for (const move of moves) move();
    const after = answers(filter);
    for (const pod of leaving) cache.removePod(pod.metadata?.uid ?? '');
    for (const pod of cache.nodes.length === 0 ? [] : coming) cache.setPod(pod);
    t.strictSame(after, answers(new PodFilter(info, cache)), `seed ${seed}`);
  }
  t.end();
});

void t.test('an unschedulable pod is woken by any event that makes it schedulable', (t) => {
  let fitted = 0;
  let slept = 0;
  for (let seed = 1; seed <= seeds; seed++) {
    const both = new CacheWithLists(seed);
    const { cache, maker } = both;
    const options = { random: seededRandom(seed) };
    for (let step = 0; step < steps; step++) {
      const info = podInfoOf(maker.pod());
      const before = chooseNode(info, cache, options);
      const events = both.step();
      if (before.node !== undefined) continue;
      const isWoken = events.some(queueingHintOf(info, before.plugins, cache));
      const fits = chooseNode(info, cache, options).node !== undefined;
      if (fits) fitted++;
      if (!isWoken) slept++;
      if (fits && !isWoken) t.fail(`seed ${seed}, step ${step}: ${before.message} ${JSON.stringify(events)}`);
    }
  }
  t.ok(fitted > 20, `${fitted} pods became schedulable`);
  t.ok(slept > 20, `${slept} pods were not woken`);
  t.end();
});
