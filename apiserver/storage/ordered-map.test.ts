import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { OrderedMap } from './ordered-map.ts';

void t.test('OrderedMap counts the keys that start with a prefix', (t) => {
  const map = new OrderedMap<number>();
  const keys = ['/p/b/2', '/p/a/1', '/p/b/10', '/p/b-c/1', '/p/b0/1', '/p/c/1', '/p/b/é', '/q/1'];
  for (const [i, key] of keys.entries()) map.set(key, i);
  for (const [prefix, count] of Object.entries({ '/p/': 7, '/p/b/': 3, '/p/a/': 1, '/p/x/': 0, '/q/': 1 })) {
    t.equal(map.count(prefix), count, prefix);
    t.equal([...map.range(prefix)].length, count, prefix);
  }
  map.delete('/p/b/10');
  t.equal(map.count('/p/b/'), 2);
  t.end();
});

void t.test('OrderedMap stays sorted after additions and deletions', (t) => {
  const random = seededRandom(7);
  const map = new OrderedMap<string>();
  const known = new Set<string>();
  const inOrder = (): string[] => [...known].sort((a, b) => (a < b ? -1 : 1));
  for (let step = 0; step < 3000; step++) {
    const key = `/k/${random.below(500)}`;
    if (random.below(4) === 0) t.equal(map.delete(key), known.delete(key));
    else {
      map.set(key, key);
      known.add(key);
    }
    if (random.below(20) === 0) t.strictSame([...map.range('/k/')], inOrder());
  }
  t.strictSame([...map.range('/k/')], inOrder());
  t.equal(map.count('/k/'), map.size);
  t.end();
});
