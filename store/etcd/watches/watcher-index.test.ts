import t from 'tap';
import { seededRandom } from '../../../base/random.ts';
import { inRange, type KeyRange } from '../../mvcc/key-name.ts';
import { WatcherIndex } from './watcher-index.ts';

void t.test('WatcherIndex visits exactly the watchers whose range contains the key, each once', async (t) => {
  const random = seededRandom(11);
  const bytes = ['\0', '/', '0', 'a', '\xfe', '\xff'];
  const name = (): string => Array.from({ length: random.below(4) }, () => bytes[random.below(bytes.length)]).join('');
  const rangeOf = (start: string): KeyRange => {
    const afterPrefix = start.slice(0, -1) + String.fromCharCode(start.charCodeAt(start.length - 1) + 1);
    const kind = random.below(6);
    if (kind === 0) return { start, end: undefined, single: true };
    if (kind === 1) return { start, end: undefined, single: false };
    return { start, end: kind === 2 ? name() : afterPrefix, single: false };
  };
  const index = new WatcherIndex<{ id: number; options: { range: KeyRange } }>();
  const watchers: { id: number; options: { range: KeyRange } }[] = [];
  for (let id = 0; id < 500; id++) {
    watchers.push({ id, options: { range: rangeOf(name()) } });
    index.add(watchers.at(-1)!);
    if (random.below(3) === 0) index.delete(watchers.splice(random.below(watchers.length), 1)[0]!);
    const key = name();
    const visited: number[] = [];
    index.visit(key, (watcher) => visited.push(watcher.id));
    visited.sort((a, b) => a - b);
    const expected = watchers.filter(({ options }) => inRange(options.range, key)).map((watcher) => watcher.id);
    t.strictSame(visited, expected, `step ${id}`);
  }
  for (const watcher of watchers) index.delete(watcher);
  t.ok(index.isEmpty);
});
