import t from 'tap';
import { seededRandom } from '../random.ts';
import { dataFrames, flagFin, frameBytesMax, SpdyFrameReader } from './spdy-frames.ts';

void t.test('SpdyFrameReader accepts data of any size from dataFrames, with the flags on the last frame', async (t) => {
  const random = seededRandom(1);
  const edges = [0, 1, frameBytesMax, frameBytesMax + 1, 2 * frameBytesMax, 2 ** 24];
  for (const size of [...edges, ...edges.map(() => random.below(4 * frameBytesMax))]) {
    const data = Buffer.alloc(size, 'seven b');
    const frames = new SpdyFrameReader().push(dataFrames(3, flagFin, data));
    t.ok(Buffer.concat(frames.map(({ payload }) => payload)).equals(data), `${size} bytes`);
    t.strictSame(
      frames.map(({ word, flags }) => [word, flags]),
      frames.map((_, i) => [3, i === frames.length - 1 ? flagFin : 0]),
    );
  }
});
