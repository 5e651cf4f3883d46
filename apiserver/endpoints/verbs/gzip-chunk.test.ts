import { gunzipSync } from 'node:zlib';
import t from 'tap';
import { gzipChunk } from './gzip-chunk.ts';

void t.test('gzipChunk turns each chunk into a complete gzip file with a flush block after its data', async (t) => {
  const texts = ['{"type":"ADDED"}\n', '', 'ä'.repeat(100_000), 'x'.repeat(4095)];
  const files = await Promise.all(texts.map((text) => Promise.resolve(gzipChunk(Buffer.from(text)))));
  t.equal(gunzipSync(Buffer.concat(files)).toString(), texts.join(''));
  // without this flush block, Go clients see an event only when the next one arrives
  const flushed = Buffer.from([0, 0, 0xff, 0xff, 1, 0, 0, 0xff, 0xff]);
  for (const [i, file] of files.entries())
    t.strictSame(file.subarray(-17, -8), flushed, `file ${i} has a flush block before its trailer`);
  t.ok((files[2] as Buffer).length < 2_000, 'long chunks are compressed');
});
