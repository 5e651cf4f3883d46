import { createWriteStream, existsSync, readFileSync, readdirSync } from 'node:fs';
import { appendFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import t from 'tap';
import { writeByPart } from './part-file.ts';

void t.test('concurrent writers of one file all succeed, and the file holds the content of one writer', async (t) => {
  const file = join(t.testdir(), 'a.db');
  const write = (letter: string): Promise<void> =>
    writeByPart(file, async (part) => {
      for (let i = 0; i < 3; i++) await appendFile(part, letter);
    });
  await Promise.all(['a', 'b', 'c'].map(write));
  t.match(readFileSync(file, 'utf8'), /^(aaa|bbb|ccc)$/);
});

void t.test('writeByPart deletes only the .part files that dead writers left for the same target', async (t) => {
  const kept = [`a.db.${process.pid}-ab.part`, 'a.db.part', 'b.db.999999999-ab.part'];
  const dir = t.testdir(Object.fromEntries([...kept, 'a.db.999999999-ab.part'].map((name) => [name, ''])));
  await writeByPart(join(dir, 'a.db'), (part) => writeFile(part, ''));
  t.strictSame(readdirSync(dir).sort(), ['a.db', ...kept]);
});

void t.test('if writeByPart fails, the error names the target file, and no .part file remains', async (t) => {
  const dir = t.testdir({ folder: {} });
  for (const [name, code] of Object.entries({ folder: 'EISDIR', 'missing/a.db': 'ENOENT' })) {
    const path = join(dir, name);
    await t.rejects(
      writeByPart(path, (part) => writeFile(part, '')),
      { code, path: new RegExp(`${name}$`) },
    );
  }
  t.strictSame(readdirSync(dir), ['folder']);
});

void t.test('if the disk is full, the error names the target file', { skip: !existsSync('/dev/full') }, async (t) => {
  const path = join(t.testdir(), 'a.db');
  await t.rejects(
    writeByPart(path, () => pipeline(['x'], createWriteStream('/dev/full'))),
    { code: 'ENOSPC', path },
  );
});
