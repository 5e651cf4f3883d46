import { appendFileSync, existsSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import t from 'tap';
import { seededRandom } from '../../../base/random.ts';
import { setLogAside } from '../set-log-aside.ts';
import { type Position, readNextChunk, recordsIn } from './log-tail.ts';
import { containerRecords, auditRecords } from './read-records.ts';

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

void t.test("a container's last output is read even without a line break, once the log is quiet", (t) => {
  const text = '2026-01-02T03:04:05Z stdout P {"ok":true}\n';
  const path = join(t.testdir({ '0.log': text }), '0.log');
  const readAfter = (ms: number) => {
    const chunk = readNextChunk({ path, older: () => [] }, undefined, statSync(path).mtimeMs + ms);
    const { records, bytes } = recordsIn(chunk!, containerRecords);
    return [records.map((record) => record.text), bytes];
  };
  t.strictSame(readAfter(1000), [[], 0]);
  t.strictSame(readAfter(60_000), [['{"ok":true}'], text.length]);
  t.end();
});

void t.test('a reader that lags behind the rotation continues at the right line', (t) => {
  const folder = t.testdir();
  const path = join(folder, '0.log');
  const first = `${path}.20260102-030401`;
  const second = `${path}.20260102-030402`;
  const third = `${path}.20260102-030500`;
  const readMs = Date.parse('2026-01-02T03:04:30Z');
  writeFileSync(second, 'b1\nb2\n');
  const position = { ...readNextChunk({ path, older: () => [second] }, undefined, readMs)!.from, offset: 3 };
  writeFileSync(`${first}.gz`, gzipSync('a1\na2\n'));
  writeFileSync(`${second}.gz`, gzipSync(`b1\nb2\n${'more\n'.repeat(5000)}`, { level: 0 }));
  writeFileSync(third, 'c1\nc2\n');
  const next = (from: Position, ...older: string[]) => {
    const chunk = readNextChunk({ path, older: () => older }, from, readMs);
    return [chunk?.bytes.toString().split('\n')[0], chunk?.hasGap];
  };
  t.strictSame(next(position, `${first}.gz`, `${second}.gz`, third), ['b2', false], 'its file was compressed');
  t.strictSame(next(position, `${first}.gz`, `${second}.gz`), ['b2', false], 'in the middle of a rotation');
  const inFirst = { ...readNextChunk({ path, older: () => [`${first}.gz`] }, undefined, readMs)!.from, offset: 3 };
  t.strictSame(next(inFirst, `${second}.gz`, third), ['b1', true], 'its file was deleted');
  const reused = { ...inFirst, file: statSync(third).ino };
  t.strictSame(next(reused, `${second}.gz`, third), ['b1', true], 'a newer file has its inode');
  t.end();
});

for (const [kind, damaged] of Object.entries({ empty: '', 'filled with zeros': '\0'.repeat(100) })) {
  void t.test(`a compressed file that is ${kind}, as after a power failure, does not block newer lines`, (t) => {
    const path = join(t.testdir({ '0.log': 'new\n', '0.log.20260102-030401.gz': damaged }), '0.log');
    const log = { path, older: () => [`${path}.20260102-030401.gz`] };
    t.equal(readNextChunk(log, undefined, 0)?.bytes.toString(), 'new\n');
    const lost = { file: 0, head: 'of a deleted file', offset: 3, atMs: 0 };
    t.equal(readNextChunk(log, lost, 0)?.bytes.toString(), 'new\n');
    t.end();
  });
}

void t.test('auditRecords exports a line that is no JSON object as plain text', async (t) => {
  t.strictSame(auditRecords(Buffer.from('null\n'), false).records, [{ timeNs: 0n, text: 'null', attributes: {} }]);
});

void t.test("an unfinished line holds back a container's other stream for at most 10 s", async (t) => {
  const textsAt = (second: number): string[] => {
    const log = `2026-01-02T03:04:00Z stdout P 50%\n2026-01-02T03:04:${second}Z stderr F slow\n`;
    return containerRecords(Buffer.from(log), false).records.map(({ text }) => text);
  };
  t.strictSame([textsAt(10), textsAt(11)], [[], ['50%', 'slow']]);
});
