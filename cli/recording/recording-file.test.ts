import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { unpackRecording, writeRecording } from './recording-file.ts';

// with the larger size, the archive is still being read when the error occurs
for (const size of [2, 2 ** 20]) {
  void t.test(`unpackRecording tells a file system error from a damaged recording (${size} bytes)`, async (t) => {
    const folder = t.testdir({ text: 'not an archive' });
    const file = join(folder, 'run.tar.gz');
    const files = ['about.json', 'store.db'].map((path) => ({ path, content: randomBytes(size) }));
    await writeRecording(file, files, 0);
    await t.rejects(unpackRecording(file, join(folder, 'text', 'below')), /^cannot unpack .*ENOTDIR/);
    await t.rejects(unpackRecording(join(folder, 'none'), join(folder, 'a')), /none: no such file$/);
    await t.rejects(unpackRecording(join(folder, 'text'), join(folder, 'a')), /is damaged: incorrect header check$/);
    await writeRecording(file, [...files, ...files], 0);
    await t.rejects(unpackRecording(file, join(folder, 'b')), /is damaged: EEXIST/);
    for (const path of ['../outside.log', 'pods/../../outside.log']) {
      await writeRecording(file, [{ path, content: randomBytes(size) }], 0);
      await t.rejects(unpackRecording(file, join(folder, 'c')), /is damaged: unexpected entry/, path);
    }
  });
}

void t.test('a recording that tar has repacked opens, unless its about.json is wrong', async (t) => {
  const about = { format: 1, cluster: 'shop', network: {} };
  const unpack = (text: string) => {
    const folder = t.testdir({ files: { 'about.json': text, 'store.db': 'data', logs: { 'node-1.log': 'line' } } });
    execFileSync('tar', ['czf', '../run.tar.gz', '.'], { cwd: join(folder, 'files') });
    return unpackRecording(join(folder, 'run.tar.gz'), join(folder, 'out'));
  };
  t.strictSame(await unpack(JSON.stringify(about)), about);
  t.equal(readFileSync(join(t.testdirName, 'out/logs/node-1.log'), 'utf8'), 'line');
  for (const text of ['', '{', 'null', '{}', JSON.stringify({ ...about, format: 2 })]) {
    await t.rejects(unpack(text), /is damaged: about.json is not/, text);
  }
});
