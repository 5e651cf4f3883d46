import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import t from 'tap';
import { decompressed } from './decompress.ts';

/** Each of these zstd streams contains the byte `a`. */
const streams = {
  'the shortest header': '28b52ffd 2001 090000 61',
  'a window and a checksum': '28b52ffd 0400 090000 61 5b6e8ca9',
  'a long size': '28b52ffd e0 0100000000000000 090000 61',
  'a skippable frame': '28b52ffd 2001 090000 61 502a4d18 02000000 0102',
};

void t.test('decompressed reads all zstd frames, wherever a chunk ends', async (t) => {
  for (const [name, hex] of Object.entries(streams)) {
    const whole = Buffer.from(hex.replaceAll(' ', '').repeat(3), 'hex');
    for (let at = 1; at < whole.length; at++) {
      const chunks = Readable.from([whole.subarray(0, at), whole.subarray(at)]);
      t.equal(await text(await decompressed(chunks)), 'aaa', `${name}, split at ${at}`);
    }
  }
});
