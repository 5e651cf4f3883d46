import { randomBytes } from 'node:crypto';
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
