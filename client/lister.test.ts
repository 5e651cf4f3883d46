import t from 'tap';
import { ObjectCache } from './lister.ts';
import type { KubeObject } from './types.ts';

const pod = (name: string, labels: Record<string, string>, resourceVersion = '1'): KubeObject => ({
  metadata: { name, namespace: 'shop', resourceVersion, labels },
});
const namesIn = (cache: ObjectCache<KubeObject>, value: string): (string | undefined)[] =>
  cache.byIndex('label', value).map(({ metadata }) => metadata?.name);

void t.test('byIndex returns exactly the objects that have the index value', (t) => {
  const cache = new ObjectCache<KubeObject>();
  cache.addIndex('label', ({ metadata }) => Object.values(metadata?.labels ?? {}));
  t.strictSame(namesIn(cache, 'red'), []);
  cache.set(pod('a', { color: 'red', again: 'red' }));
  t.strictSame(namesIn(cache, 'red'), ['a'], 'an object with the value twice is listed once');
  cache.set(pod('b', { color: 'red' }));
  cache.set(pod('c', { color: 'red' }));
  t.strictSame(namesIn(cache, 'red'), ['a', 'b', 'c']);
  cache.set(pod('b', { color: 'blue' }));
  cache.delete('shop/a');
  t.strictSame(namesIn(cache, 'red'), ['c']);
  t.strictSame(namesIn(cache, 'blue'), ['b']);
  cache.set(pod('b', { color: 'blue' }, '2'));
  t.equal(cache.byIndex('label', 'blue')[0]?.metadata?.resourceVersion, '2', 'the newest version');
  cache.delete('shop/b');
  cache.delete('shop/c');
  t.strictSame([...namesIn(cache, 'red'), ...namesIn(cache, 'blue')], []);
  t.end();
});
