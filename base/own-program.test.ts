import { mkdirSync, symlinkSync, unlinkSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import t from 'tap';
import { programFileUnseenIn } from './own-program.ts';

void t.test('programFileUnseenIn finds each program file that is missing or outdated below another root', (t) => {
  const root = t.testdir();
  for (let file = programFileUnseenIn(root); file !== undefined; file = programFileUnseenIn(root)) {
    mkdirSync(dirname(root + file), { recursive: true });
    writeFileSync(root + file, 'an older version');
    t.equal(programFileUnseenIn(root), file);
    unlinkSync(root + file);
    symlinkSync(file, root + file);
  }
  unlinkSync(root + process.execPath);
  t.equal(programFileUnseenIn(root), process.execPath);
  t.end();
});
