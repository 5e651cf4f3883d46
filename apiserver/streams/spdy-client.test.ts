import { duplexPair } from './testing/duplex-pair.ts';
import { inflateSync, constants } from 'node:zlib';
import t from 'tap';
import { TestClock } from '../../base/testing/test-clock.ts';
import { SpdyClient } from './spdy-client.ts';

const settled = (): Promise<void> => new Promise((resolve) => setImmediate(() => setImmediate(resolve)));
const data = (id: number, flags: number, text: string): Buffer => {
  const head = Buffer.alloc(8);
  head.writeUInt32BE(id, 0);
  head.writeUInt32BE(((flags << 24) | text.length) >>> 0, 4);
  return Buffer.concat([head, Buffer.from(text)]);
};

/** Returns the decompressed header block of the first SYN_STREAM frame. */
function firstHeaders(frame: Buffer): string {
  const block = frame.subarray(18, 8 + frame.readUIntBE(5, 3));
  return inflateSync(block, { finishFlush: constants.Z_SYNC_FLUSH }).toString('latin1');
}

void t.test('SpdyClient opens streams, and delivers the data of each', async (t) => {
  const [near, far] = duplexPair();
  const sent: Buffer[] = [];
  far.on('data', (chunk: Buffer) => sent.push(chunk));
  const heard: string[] = [];
  const client = new SpdyClient(near, Buffer.alloc(0));
  const stream = (name: string) =>
    client.open(
      { streamType: name },
      { data: (chunk) => heard.push(`${name} ${chunk.toString()}`), end: () => heard.push(`${name} ends`) },
    );
  const stdin = stream('stdin');
  stream('stdout');
  stdin.write(Buffer.from('ls'));
  stdin.end();
  // the server sends a stdout frame in two pieces, ends stdout, and resets stdin
  const frames = Buffer.concat([data(3, 0, 'bin'), data(3, 1, '')]);
  far.write(frames.subarray(0, 9));
  far.write(frames.subarray(9));
  far.write(Buffer.from([0x80, 3, 0, 3, 0, 0, 0, 8, 0, 0, 0, 1, 0, 0, 0, 5]));
  await settled();
  t.strictSame(heard, ['stdout bin', 'stdout ends', 'stdin ends']);
  const all = Buffer.concat(sent);
  t.equal(all.subarray(0, 4).toString('hex'), '80030001', 'SYN_STREAM of SPDY 3');
  t.equal(all.readUInt32BE(8), 1, 'client stream IDs are odd');
  t.equal(firstHeaders(all), '\0\0\0\x01\0\0\0\x0astreamtype\0\0\0\x05stdin');
  t.ok(all.includes(data(1, 0, 'ls')));
  t.ok(all.includes(data(1, 1, '')));
});

void t.test('SpdyClient answers pings and ends all streams when the connection closes', async (t) => {
  const [near, far] = duplexPair();
  const sent: Buffer[] = [];
  far.on('data', (chunk: Buffer) => sent.push(chunk));
  const ping = Buffer.from([0x80, 3, 0, 6, 0, 0, 0, 4, 0, 0, 0, 2]);
  const client = new SpdyClient(near, ping);
  let ended = false;
  client.open({ streamtype: 'error' }, { data: () => {}, end: () => (ended = true) });
  await settled();
  t.strictSame(sent[0], ping);
  near.destroy();
  await settled();
  t.ok(ended);
});

void t.test('SpdyClient reads a frame byte by byte, and refuses oversized frames', async (t) => {
  const [near, far] = duplexPair();
  far.resume();
  const heard: string[] = [];
  const client = new SpdyClient(near, Buffer.alloc(0));
  client.open(
    { streamtype: 'stdout' },
    { data: (chunk) => heard.push(chunk.toString()), end: () => heard.push('end') },
  );
  const text = 'x'.repeat(5_000);
  for (const byte of Buffer.concat([data(1, 0, text), data(1, 0, 'y')])) far.write(Buffer.from([byte]));
  await settled();
  t.strictSame(heard, [text, 'y']);
  near.on('error', () => {});
  far.write(Buffer.from([0, 0, 0, 1, 0, 0xff, 0xff, 0xff]));
  await settled();
  t.ok(near.destroyed);
  t.equal(heard.at(-1), 'end');
});

void t.test('SpdyClient pings a quiet connection, and does not answer the answer', async (t) => {
  const [near, far] = duplexPair();
  const sent: string[] = [];
  far.on('data', (chunk: Buffer) => {
    sent.push(chunk.toString('hex'));
    far.write(chunk);
  });
  const clock = new TestClock();
  void new SpdyClient(near, Buffer.alloc(0), (ms, ping) => clock.every(ms, ping));
  clock.advance(30_000);
  await settled();
  t.strictSame(sent, ['800300060000000400000003']);
});
