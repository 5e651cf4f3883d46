import { join } from 'node:path';
import t from 'tap';
import { unpackRecording, writeRecording } from './recording-file.ts';

void t.test('unpackRecording tells a file system error from a damaged recording', async (t) => {
  const folder = t.testdir({ text: 'not an archive' });
  const file = join(folder, 'run.tar.gz');
  const files = ['about.json', 'store.db'].map((path) => ({ path, content: Buffer.from('{}') }));
  await writeRecording(file, files, 0);
  await t.rejects(unpackRecording(file, join(folder, 'text', 'below')), /^cannot unpack .*ENOTDIR/);
  await t.rejects(unpackRecording(join(folder, 'text'), join(folder, 'a')), /is damaged/);
  await writeRecording(file, [...files, ...files], 0);
  await t.rejects(unpackRecording(file, join(folder, 'b')), /is damaged/);
});
