/**
 * A baseline program that shows the minimum cost of a replicated put in Node.js. It has a synced log and just enough
 * HTTP/2 for the load generator, but no elections, checksums, protobuf or history. Arguments: the log file, the port to
 * listen on, and (leader only) the ports of two followers. It prints a line when it listens.
 */
import { constants, openSync, write, writeFileSync } from 'node:fs';
import { type Socket, connect, createServer } from 'node:net';

const [file = '', port, ...followerPorts] = process.argv.slice(2);
const logBytes = 60 * 2 ** 20;
const writeBytesMax = 4 * 2 ** 20;
writeFileSync(file, Buffer.alloc(logBytes + writeBytesMax), { flush: true });
const fd = openSync(file, constants.O_WRONLY | constants.O_DSYNC);

let queue: { bytes: Buffer; done: () => void }[] = [];
let isWriting = false;
let position = 0;

function flush(): void {
  if (isWriting || queue.length === 0) return;
  const group = queue;
  const bytes = Buffer.concat(group.map((each) => each.bytes));
  queue = [];
  isWriting = true;
  write(fd, bytes, 0, bytes.length, position, (error) => {
    if (error) throw error;
    for (const { done } of group) done();
    isWriting = false;
    flush();
  });
  position = (position + bytes.length) % logBytes;
}

function append(bytes: Buffer, done: () => void): void {
  queue.push({ bytes, done });
  flush();
}

/** `consume` returns how many bytes it has used. Unused bytes are passed to it again, together with the next chunk. */
function read(socket: Socket, consume: (bytes: Buffer) => number): void {
  let rest: Buffer | undefined;
  socket.on('error', () => socket.destroy());
  socket.on('data', (chunk: Buffer) => {
    const bytes = rest ? Buffer.concat([rest, chunk]) : chunk;
    const used = consume(bytes);
    rest = used < bytes.length ? bytes.subarray(used) : undefined;
  });
}

function uint32(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

/** Runs a follower. It receives entries (length, index, requests), syncs them, and responds with the last index. */
function follow(socket: Socket): void {
  read(socket, (bytes) => {
    let at = 0;
    let index = 0;
    while (at + 8 <= bytes.length && at + 8 + bytes.readUInt32BE(at) <= bytes.length) {
      index = bytes.readUInt32BE(at + 4);
      at += 8 + bytes.readUInt32BE(at);
    }
    if (at > 0) append(bytes.subarray(0, at), () => socket.write(uint32(index)));
    return at;
  });
}

const frameType = { data: 0, headers: 1, settings: 4, windowUpdate: 8 };
const flag = { none: 0, ack: 1, endStream: 1, endHeaders: 4 };
const prefaceBytes = 24;
const noBytes = Buffer.alloc(0);
const head = Buffer.from('\x88\x0f\x10\x10application/grpc', 'latin1');
/** a PutResponse with revision 1 */
const body = Buffer.from([0, 0, 0, 0, 4, 10, 2, 24, 1]);
const trailers = Buffer.from('\x00\x0bgrpc-status\x010', 'latin1');

function frame(type: number, flags: number, stream: number, payload: Buffer): Buffer {
  const bytes = Buffer.allocUnsafe(9 + payload.length);
  bytes.writeUIntBE(payload.length, 0, 3);
  bytes[3] = type;
  bytes[4] = flags;
  bytes.writeUInt32BE(stream, 5);
  payload.copy(bytes, 9);
  return bytes;
}

const answerTo = (stream: number): Buffer[] => [
  frame(frameType.headers, flag.endHeaders, stream, head),
  frame(frameType.data, flag.none, stream, body),
  frame(frameType.headers, flag.endHeaders | flag.endStream, stream, trailers),
];

const waiting: { index: number; socket: Socket; streams: number[] }[] = [];
let lastIndex = 0;
let ownIndex = 0;
let followerIndex = 0;

function commit(): void {
  while (waiting[0] !== undefined && waiting[0].index <= Math.min(ownIndex, followerIndex)) {
    const { socket, streams } = waiting.shift()!;
    socket.write(Buffer.concat(streams.flatMap(answerTo)));
  }
}

const followers = followerPorts.map((each) =>
  connect({ host: '127.0.0.1', port: Number(each), noDelay: true }).on('data', (bytes: Buffer) => {
    followerIndex = Math.max(followerIndex, bytes.readUInt32BE(bytes.length - 4));
    commit();
  }),
);

function propose(socket: Socket, streams: number[], requests: readonly Buffer[]): void {
  const index = ++lastIndex;
  const entry = Buffer.concat([Buffer.alloc(8), ...requests]);
  entry.writeUInt32BE(entry.length - 8);
  entry.writeUInt32BE(index, 4);
  waiting.push({ index, socket, streams });
  for (const follower of followers) follower.write(entry);
  append(entry, () => {
    ownIndex = index;
    commit();
  });
}

function lead(socket: Socket): void {
  let from = prefaceBytes;
  socket.write(frame(frameType.settings, flag.none, 0, noBytes));
  socket.write(frame(frameType.windowUpdate, flag.none, 0, uint32(2 ** 30)));
  read(socket, (bytes) => {
    const streams: number[] = [];
    const requests: Buffer[] = [];
    let at = from;
    from = 0;
    while (at + 9 <= bytes.length && at + 9 + bytes.readUIntBE(at, 3) <= bytes.length) {
      const end = at + 9 + bytes.readUIntBE(at, 3);
      const type = bytes[at + 3];
      if (type === frameType.settings && bytes[at + 4] !== flag.ack) socket.write(frame(type, flag.ack, 0, noBytes));
      if (type === frameType.data && end > at + 9) {
        streams.push(bytes.readUInt32BE(at + 5));
        requests.push(bytes.subarray(at + 9, end));
      }
      at = end;
    }
    if (streams.length > 0) propose(socket, streams, requests);
    return at;
  });
}

createServer({ noDelay: true }, followers.length > 0 ? lead : follow).listen(Number(port), '127.0.0.1', () =>
  console.log('listening'),
);
// exit when the benchmark exits, which closes stdin
process.stdin.resume().on('end', () => process.exit());
