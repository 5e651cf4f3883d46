import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { ClusterCache } from './cache/cluster-cache.ts';
import { podInfoOf } from './cache/pod-info.ts';
import { feasibleNodes, feasibleNodesToFind } from './choose-node.ts';
import { StoredObjects } from './testing/stored-objects.ts';

void t.test('feasibleNodesToFind is a share of the nodes in large clusters', (t) => {
  t.strictSame(
    [3, 100, 1000, 5000].map((nodes) => feasibleNodesToFind(nodes)),
    [3, 100, 420, 500],
  );
  t.end();
});

void t.test('a sample has its share of each zone, and finds the only node that fits', (t) => {
  for (let seed = 0; seed < 40; seed++) {
    const random = seededRandom(seed);
    const count = 101 + random.below(900);
    const zones = 2 + random.below(5);
    const cache = new ClusterCache(new StoredObjects().listers);
    for (let i = 0; i < count; i++) {
      const zone = seed % 2 === 0 ? Math.floor((i * zones) / count) : i % zones;
      const labels = { zone: String(zone), number: String(i) };
      cache.setNode({ metadata: { name: `n${i}`, labels }, status: { allocatable: { pods: '110' } } });
    }
    const sampleFor = (nodeSelector = {}) => {
      const pod = podInfoOf({ metadata: { name: 'p', uid: 'p' }, spec: { containers: [], nodeSelector } });
      return feasibleNodes(pod, cache, { random, startAt: random.below(count) }).nodes;
    };
    const sample = sampleFor();
    const sizes = [...Map.groupBy(sample, ({ labels }) => labels['zone']).values()].map(({ length }) => length);
    t.ok(sizes.length === zones && Math.min(...sizes) > sample.length / zones / 2, `seed ${seed}: ${sizes.join()}`);
    t.equal(sampleFor({ number: String(random.below(count)) }).length, 1, `seed ${seed}: one node fits`);
  }
  t.end();
});
