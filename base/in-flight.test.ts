import { GCProfiler } from 'node:v8';
import t from 'tap';
import { InFlight } from './in-flight.ts';
import { seededRandom } from './random.ts';

/** Makes random changes, some of them during iterations, and returns all that it saw. */
function observations(map: InFlight<number, number> | Map<number, number>, seed: number): unknown[] {
  const random = seededRandom(seed);
  const seen: unknown[] = [];
  const change = (): void => {
    const key = random.below(12);
    if (random.below(500) === 0) map.clear();
    else if (random.below(2) === 0) map.set(key, seen.length);
    else seen.push(map.delete(key));
    seen.push(map.size, map.has(key), map.get(key), map instanceof Map ? [...map.values()][0] : map.oldest);
  };
  for (let round = 0; round < 300; round++) {
    change();
    for (const value of map.values()) {
      seen.push(value);
      if (random.below(4) === 0) break;
      for (let left = random.below(4); left > 0; left--) change();
    }
  }
  return seen;
}

void t.test('InFlight behaves like a Map, also when it changes during an iteration', (t) => {
  for (let seed = 1; seed <= 20; seed++)
    t.equal(observations(new InFlight(), seed).join(), observations(new Map(), seed).join(), `seed ${seed}`);
  t.end();
});

void t.test('deleted values do not reach the old generation', (t) => {
  const map = new InFlight<number, number[]>();
  const valueBytes = 800;
  const count = 300_000;
  map.set(-1, []);
  // allocate enough that the map's table moves to the old generation, like that of an idle connection
  for (let i = 0; i < count; i++) map.set(-1, Array<number>(valueBytes / 8));
  const profiler = new GCProfiler();
  profiler.start();
  for (let i = 0; i < count; i++) {
    map.set(i, Array<number>(valueBytes / 8));
    map.delete(i - 16);
  }
  const minor = profiler.stop().statistics.filter(({ gcType }) => gcType === 'Scavenge');
  const oldBytes = ({ heapSpaceStatistics }: (typeof minor)[number]['afterGC']): number =>
    heapSpaceStatistics.find(({ spaceName }) => spaceName === 'old_space')!.spaceUsedSize;
  const promoted = minor.reduce((sum, gc) => sum + Math.max(0, oldBytes(gc.afterGC) - oldBytes(gc.beforeGC)), 0);
  t.ok(minor.length > 0);
  t.ok(promoted < (count * valueBytes) / 100, `${promoted} bytes`);
  t.end();
});
