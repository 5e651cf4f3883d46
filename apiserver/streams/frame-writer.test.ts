import { once } from 'node:events';
import { PassThrough, Writable } from 'node:stream';
import t from 'tap';
import { frameWriter } from './frame-writer.ts';

const frame = (header: string, bytes: number): Buffer =>
  Buffer.concat([Buffer.from(header, 'hex'), Buffer.alloc(bytes, 126)]);
const frames = [
  frame('8201', 1),
  frame('8a00', 0),
  frame('827e007e', 126),
  frame('827f0000000000010000', 65_536),
  frame('827d', 125),
  frame('8802', 2),
];
const all = Buffer.concat(frames);

void t.test('frameWriter ends a write with each frame, wherever its input is split', async (t) => {
  for (let split = 0; split < 150; split++) {
    const written: Buffer[] = [];
    const client = new Writable({
      writev(chunks: { chunk: Buffer }[], done) {
        written.push(Buffer.concat(chunks.map(({ chunk }) => chunk)));
        setImmediate(done);
      },
    });
    const writer = frameWriter(client);
    writer.write(all.subarray(0, split));
    writer.end(all.subarray(split));
    await once(client, 'finish');
    t.ok(Buffer.concat(written).equals(all));
    t.ok(endsOf(frames).every((end) => endsOf(written).includes(end)));
  }
});

void t.test('frameWriter discards output after its client has closed', async (t) => {
  const client = new PassThrough().destroy();
  await once(frameWriter(client).end(all), 'finish');
  t.equal(client.readableLength, 0);
});

function endsOf(parts: Buffer[]): number[] {
  let end = 0;
  return parts.map(({ length }) => (end += length));
}
