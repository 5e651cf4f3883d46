import { appendFileSync, existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { seededRandom } from '../../../base/random.ts';
import { setLogAside } from '../set-log-aside.ts';
import { type Position, readNextChunk } from './log-tail.ts';

void t.test('across copies and truncations, no line is read twice, and none is skipped in silence', async (t) => {
  const folder = t.testdir();
  for (let seed = 1; seed <= 30; seed++) {
    const random = seededRandom(seed);
    const path = join(folder, `${seed}.log`);
    const log = { path, older: () => [`${path}.1`].filter((each) => existsSync(each)) };
    writeFileSync(path, '0\n');
    let written = 0;
    let next = 0;
    let position: Position | undefined;
    let rotations = 0;
    const faults: string[] = [];
    const append = (): void => appendFileSync(path, `${++written}${' '.repeat(random.below(5000))}\n`);
    const read = (): void => {
      for (let chunk; (chunk = readNextChunk(log, position, 0));) {
        const lines = chunk.bytes.toString().trim().split('\n').map(Number);
        const isExpected = lines[0] === next || (chunk.hasGap && rotations > 1 && lines[0]! > next);
        if (!isExpected) faults.push(`${lines[0]} instead of ${next}`);
        next = lines.at(-1)! + 1;
        position = { ...chunk.from, offset: chunk.from.offset + chunk.bytes.length };
      }
      rotations = 0;
    };
    read();
    for (let step = 0; step < 60; step++) {
      const choice = random.next();
      if (choice < 0.2) read();
      else if (choice < 0.4) {
        await setLogAside(path, 0);
        rotations++;
      } else append();
    }
    append();
    read();
    t.strictSame([faults, next], [[], written + 1], `seed ${seed}`);
  }
});
