import { Socket } from 'node:net';
import t from 'tap';
import { Connection } from './connection.ts';
import { errorCode, frameFlag, frameType, preface } from './frame.ts';
import { FrameWriter } from './frame-writer.ts';
import { OutBuffer } from './out-buffer.ts';
import { SendingStream } from './sending-stream.ts';

class Stream extends SendingStream {
  readonly halfClosed = false;
  headersSent = false;
}

class Writer extends FrameWriter<Stream> {
  protected override sentAll(): void {}
}

class Streams extends Map<number, Stream> {
  failure: string | undefined;
  open = (id: number): void => void this.set(id, new Stream(id, 0));
  drop = ({ id }: Stream): void => void this.delete(id);
  cancelAll = (why?: string): void => void (this.failure = why);
  receive(): void {}
  headers(): void {}
}

/** Opens and cancels 3,000 streams in each round. Returns the error that ends the connection, if any. */
function failureAfterCancels(
  openMs: number,
  isAnswered: boolean,
  rounds = 3,
  concurrentStreamsMax = 3000,
): string | undefined {
  let nowMs = 5000;
  const socket = new Socket().destroy();
  const streams = new Streams();
  const connection = new Connection(socket, {
    concurrentStreamsMax,
    streamWindow: 1000,
    headerListBytesMax: 1000,
    writer: new Writer(socket, () => {}),
    streams,
    readHead: () => ({}),
    nowMs: () => nowMs,
  });
  const out = new OutBuffer();
  const send = (type: number, flags: number, id: number, payload = Buffer.alloc(0)): void => {
    out.frameHeader(payload.length, type, flags, id);
    connection.receive(Buffer.concat([...out.take(), payload]));
  };
  connection.receive(preface);
  send(frameType.settings, 0, 0);
  for (let round = 0; round < rounds; round++) {
    for (let i = 0; i < 3000; i++) send(frameType.headers, frameFlag.endHeaders, 6000 * round + 2 * i + 1);
    nowMs += openMs;
    for (const stream of streams.values()) {
      stream.headersSent = isAnswered;
      send(frameType.rstStream, 0, stream.id, Buffer.of(0, 0, 0, errorCode.cancel));
    }
  }
  return streams.failure;
}

void t.test('only resets of new streams without a response count as a flood', (t) => {
  t.equal(failureAfterCancels(0, true), undefined, 'watches and single keep-alives');
  t.equal(failureAfterCancels(1000, false), undefined, 'calls that time out together');
  t.equal(failureAfterCancels(100, false), 'more than 1000 reset frames in a second', 'rapid resets');
  t.end();
});

void t.test('a client may reset many new streams at once, but may not keep doing so', (t) => {
  const flood = 'more than 1000 reset frames in a second';
  t.equal(failureAfterCancels(300, false, 6, 100_000), undefined, 'calls that time out during an election');
  t.equal(failureAfterCancels(0, false, 1, 100_000), undefined, 'calls that arrive with their resets after a stall');
  t.equal(failureAfterCancels(300, false, 20, 100_000), flood, 'lasting resets');
  t.equal(failureAfterCancels(0, false, 1, 1000), flood, 'more resets than the client may have streams');
  t.end();
});
