import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { defaultFrameBytes, frameHeaderBytes, preface, type Frame } from './frame.ts';
import { FrameReader } from './frame-reader.ts';

function bytesOf({ type, flags, streamId, payload }: Frame): Buffer {
  const header = Buffer.alloc(frameHeaderBytes);
  header.writeUIntBE(payload.length, 0, 3);
  header[3] = type;
  header[4] = flags;
  header.writeUInt32BE(streamId, 5);
  return Buffer.concat([header, payload]);
}

const dataFrame = (bytes: number, streamId = 1): Frame => ({
  type: streamId % 10,
  flags: bytes % 256,
  streamId,
  payload: Buffer.alloc(bytes, `stream ${streamId}`),
});

void t.test('each frame is delivered as soon as its last byte arrives, wherever the chunks end', async (t) => {
  const sizes = [0, 0, 1, 8, 9, 10, 300, defaultFrameBytes];
  const chunkSizes = [0, 1, 2, 9, 23, 24, 25, 500, 20_000, 65_536];
  const failedSeeds: number[] = [];
  for (let seed = 1; seed <= 300; seed++) {
    const random = seededRandom(seed);
    const frames = Array.from({ length: 12 }, (_, i) => bytesOf(dataFrame(sizes[random.below(sizes.length)]!, i)));
    const start = seed % 2 === 0 ? preface : Buffer.alloc(0);
    const sent = Buffer.concat([start, ...frames]);
    const reader = new FrameReader(start.length > 0);
    const read: Buffer[] = [];
    let readBytes = start.length;
    let isLate = false;
    for (let at = 0; at < sent.length;) {
      const chunk = sent.subarray(at, at + chunkSizes[random.below(chunkSizes.length)]!);
      at += chunk.length;
      reader.read(chunk, (frame) => {
        read.push(bytesOf(frame));
        readBytes += read.at(-1)!.length;
      });
      isLate ||= readBytes + (frames[read.length]?.length ?? Infinity) <= at;
    }
    if (isLate || !Buffer.concat([start, ...read]).equals(sent)) failedSeeds.push(seed);
  }
  t.strictSame(failedSeeds, []);
});

void t.test('only a frame that spans two chunks is copied', async (t) => {
  const sent = Buffer.concat([1, 2, 3].map((id) => bytesOf(dataFrame(defaultFrameBytes, id))));
  const reader = new FrameReader(false);
  const isView: boolean[] = [];
  for (const chunk of [sent.subarray(0, 100), sent.subarray(100)]) {
    reader.read(chunk, ({ payload }) => isView.push(payload.buffer === sent.buffer));
  }
  t.strictSame(isView, [false, true, true]);
});

void t.test('a wrong preface and a frame above the limit are refused, even if they arrive byte by byte', async (t) => {
  const readBytes = (reader: FrameReader, bytes: Buffer) => () => {
    for (const byte of bytes) reader.read(Buffer.of(byte), () => {});
  };
  t.throws(readBytes(new FrameReader(), Buffer.from('PRI * HTTP/1')), /not an HTTP\/2 preface/);
  const header = bytesOf(dataFrame(defaultFrameBytes + 1)).subarray(0, frameHeaderBytes);
  t.throws(readBytes(new FrameReader(false), header), /a frame of 16385 bytes/);
});
