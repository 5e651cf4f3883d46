import { join } from 'node:path';
import t from 'tap';
import { seededRandom } from '../../../base/random.ts';
import type { VisitEntry } from '../backend.ts';
import { LevelBackend } from '../level-backend.ts';
import { filesInUse } from './manifest.ts';
import { mergeTables } from './merge-tables.ts';

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

async function linesOf(scan: (visit: VisitEntry) => Promise<void>): Promise<string[]> {
  const lines: string[] = [];
  await scan((key, value) => lines.push(`${hex(key)} ${hex(value)}`));
  return lines;
}

for (const seed of [1, 2, 3]) {
  void t.test(`tables contain the written entries, even while LevelDB merges them (seed ${seed})`, async (t) => {
    const directory = t.testdir();
    const random = seededRandom(seed);
    const bytes = (count: number, kinds: number): Buffer =>
      Buffer.from(Array.from({ length: count }, () => 255 - random.below(kinds)));
    const values = [0, 1, 60, 61, 300, 300, 5000, 70_000].flatMap((size) =>
      [1, 3, 256].map((kinds) => bytes(size, kinds)),
    );
    const keys = Array.from({ length: 900 }, (_, i) => bytes(i === 0 ? 40_000 : 1 + random.below(12), 4));
    const model = new Map<string, string>();
    // each open of the database adds a table file, and LevelDB merges them once there are four
    for (let start = 0; start < 12; start++) {
      const backend = await LevelBackend.open(directory);
      const check = async (when: string): Promise<void> => {
        const expected = [...model].map(([key, value]) => `${key} ${value}`).sort();
        const found = await linesOf((visit) => backend.scan(visit));
        t.ok(found.join('\n') === expected.join('\n'), `${model.size} entries ${when} ${start}`);
      };
      await check('at start');
      const ops = Array.from({ length: random.below(600) }, () => ({
        key: keys[random.below(keys.length)]!,
        value: random.below(4) === 0 ? undefined : values[random.below(1 + random.below(values.length))]!,
      }));
      await backend.write(ops);
      for (const { key, value } of ops) {
        if (value === undefined) model.delete(hex(key));
        else model.set(hex(key), hex(value));
      }
      await check('after write');
      if (random.below(6) === 0) await backend.compact();
      await backend.close();
    }
    // opening the database turns its write-ahead log into a table, so afterwards all data is in tables
    await (await LevelBackend.open(directory)).close();
    const lists = filesInUse(join(directory, 'db-1')).tables.map((file) => [file]);
    const merged = await linesOf((visit) => mergeTables(lists, visit));
    const found = merged.map((line) => line.split(' ')[0]).filter((key) => key !== hex(Buffer.from('!format')));
    t.strictSame(found, [...model.keys()].sort(), 'the manifest names all tables');
  });
}
