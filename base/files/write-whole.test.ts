import { mkdirSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { writeWhole, writeWholeSync } from './write-whole.ts';

for (const write of [writeWhole, writeWholeSync]) {
  void t.test(`${write.name} replaces a file and its mode, and leaves no other file`, async (t) => {
    const dir = t.testdir({ key: 'old and longer' });
    await Promise.resolve(write(join(dir, 'key'), 'new'));
    t.equal(readFileSync(join(dir, 'key'), 'utf8'), 'new');
    t.equal(statSync(join(dir, 'key')).mode & 0o777, 0o600);
    t.strictSame(readdirSync(dir), ['key']);
  });

  void t.test(`${write.name} names the file in an error, and removes its temporary file`, async (t) => {
    const dir = t.testdir();
    const path = join(dir, 'folder');
    mkdirSync(path);
    await t.rejects(async () => write(path, 'text'), { code: 'EISDIR', path });
    t.strictSame(readdirSync(dir), ['folder']);
  });
}

void t.test('after concurrent writes, the file has the complete content of one write', async (t) => {
  const path = join(t.testdir(), 'state');
  const texts = ['a', 'b', 'c'].map((letter) => letter.repeat(700_000));
  await Promise.all(texts.map((text) => writeWhole(path, text)));
  t.ok(texts.includes(readFileSync(path, 'utf8')));
});

void t.test('writeWholeSync creates missing folders with mode 0700', (t) => {
  const dir = t.testdir();
  writeWholeSync(join(dir, 'a', 'b', 'state'), 'text');
  t.equal(statSync(join(dir, 'a', 'b')).mode & 0o777, 0o700);
  t.end();
});
