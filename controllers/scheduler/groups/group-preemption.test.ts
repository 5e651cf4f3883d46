import t from 'tap';
import type { Pod } from '../../../api/types/core-v1.ts';
import type { PodGroup } from '../../../api/types/scheduling-v1beta1.ts';
import { podGroups } from '../../../client/resources.ts';
import { ClusterCache } from '../cache/cluster-cache.ts';
import { planGroupPreemption } from './group-preemption.ts';
import { podInfoOf } from '../cache/pod-info.ts';
import { node } from '../testing/scheduled-cluster.ts';
import { StoredObjects } from '../testing/stored-objects.ts';

const pod = (name: string, priority: number, nodeName?: string, group?: string): Pod => ({
  metadata: { name, uid: name, namespace: 'default' },
  spec: { containers: [], priority, nodeName, ...(group && { schedulingGroup: { podGroupName: group } }) },
  status: { startTime: '2026-01-01T00:00:00Z' },
});
const whole: PodGroup = {
  metadata: { name: 'whole', namespace: 'default' },
  spec: { schedulingPolicy: { basic: {} }, disruptionMode: { all: {} }, priority: 2 },
};

interface Case {
  /** the pods that already run, each as [name, priority, node, group] */
  readonly placed: readonly (readonly [string, number, string, string?])[];
  /** the incoming group fits if at most this many other pods remain */
  readonly room: number;
  readonly expected: string;
}

const cases: Readonly<Record<string, Case>> = {
  'the pods with the lowest priority are evicted': {
    placed: [
      ['a', 1, 'n1'],
      ['b', 3, 'n2'],
      ['c', 2, 'n2'],
      ['d', 20, 'n1'],
    ],
    room: 2,
    expected: 'c a',
  },
  'pods of a group with disruptionMode all are evicted together': {
    placed: [
      ['a', 1, 'n1'],
      ['w1', 2, 'n1', 'whole'],
      ['w2', 2, 'n2', 'whole'],
      ['d', 3, 'n2'],
    ],
    room: 2,
    expected: 'w1 w2',
  },
  'no eviction would free enough room': {
    placed: [
      ['a', 1, 'n1'],
      ['d', 20, 'n1'],
    ],
    room: 0,
    expected: 'no room',
  },
  'there is no pod to evict': {
    placed: [['d', 20, 'n1']],
    room: 0,
    expected: 'No preemption victims found for incoming preemptor',
  },
};

for (const [title, { placed, room, expected }] of Object.entries(cases)) {
  void t.test(`planGroupPreemption: ${title}`, (t) => {
    const stored = new StoredObjects();
    stored.add(podGroups, whole);
    const cache = new ClusterCache(stored.listers);
    for (const name of ['n1', 'n2']) cache.setNode(node(name));
    for (const [name, priority, on, group] of placed) cache.setPod(pod(name, priority, on, group));
    const names = (): string[] => cache.nodes.flatMap(({ pods }) => [...pods.keys()]).sort();
    const before = names();
    const info = podInfoOf(pod('incoming', 10));
    const plan = planGroupPreemption(cache, 10, [], {
      place: () => (names().length <= room ? [{ info, node: 'n1' }] : 'no room'),
      fits: () => names().length <= room,
    });
    t.equal(typeof plan === 'string' ? plan : plan.victims.map(({ metadata }) => metadata?.name).join(' '), expected);
    t.strictSame(names(), before, 'the cache is unchanged');
    t.end();
  });
}
