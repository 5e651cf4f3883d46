import { createServer, type AddressInfo } from 'node:net';
import t from 'tap';
import { eventually } from '../../../testing/eventually.ts';
import { GrpcError, grpcCode, type StreamHandler } from '../server.ts';
import { serveGrpc } from './grpc-server.ts';
import { GrpcStream } from './grpc-stream.ts';

type Test = Pick<typeof t, 'teardown'>;

const bytes = { decode: (b: Uint8Array) => b, encode: (b: Uint8Array) => b };
const path = '/test.Echo/Stream';

async function serve(test: Test, handle: StreamHandler<Uint8Array, Uint8Array>): Promise<string> {
  const method = { kind: 'bidi-stream' as const, path, request: bytes, response: bytes, handle };
  const server = await serveGrpc({ urls: ['http://127.0.0.1:0'], methods: [method] });
  test.teardown(() => server.close());
  return `http://127.0.0.1:${server.ports[0]}`;
}

function open(test: Test, url: string, maxMessageBytes = 8 * 1024 * 1024) {
  const seen = { messages: [] as Uint8Array[], drains: 0, ends: [] as string[] };
  const stream = new GrpcStream(
    { url, path, metadata: { name: 'me' }, maxMessageBytes },
    {
      onMessage: (message) => void seen.messages.push(message),
      onDrain: () => void seen.drains++,
      onEnd: (code, text) => void seen.ends.push(`${code} ${text}`),
    },
  );
  test.teardown(() => stream.close());
  return { stream, seen };
}

void t.test('messages of all sizes pass in both directions, in order and with flow control', async (t) => {
  const url = await serve(t, async (stream) => {
    for await (const message of stream.requests) {
      stream.send(message);
      await stream.drained();
    }
  });
  const { stream, seen } = open(t, url);
  const sizes = [0, 1, 100, 16_379, 16_380, 70_000, 3_000_000, 5];
  const taken = sizes.map((size, i) => stream.send(Buffer.alloc(size, i + 1)));
  t.notOk(taken[6], 'sending three megabytes causes backpressure');
  await eventually('all messages are echoed', () => seen.messages.length === sizes.length);
  t.strictSame(
    seen.messages.map((message) => [message.length, message[0]]),
    sizes.map((size, i) => [size, size === 0 ? undefined : i + 1]),
  );
  await eventually('drained', () => seen.drains > 0);
  t.strictSame(seen.ends, []);
});

void t.test('the call ends with the status code and message that the server sent', async (t) => {
  const url = await serve(t, () => Promise.reject(new GrpcError(grpcCode.failedPrecondition, 'not ours: 100 % – ü')));
  const { seen } = open(t, url);
  await eventually('end', () => seen.ends.length > 0);
  t.strictSame(seen.ends, ['9 not ours: 100 % – ü']);
});

void t.test('a refused or invalid connection calls onEnd once, and close() does not call it', async (t) => {
  const silent = createServer((socket) =>
    socket
      .resume()
      .on('error', () => {})
      .end('HTTP/1.1 400 Bad Request\r\n\r\n'),
  );
  await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
  const { port } = silent.address() as AddressInfo;
  const nonsense = open(t, `http://127.0.0.1:${port}`);
  await eventually('end', () => nonsense.seen.ends.length > 0);
  await new Promise((resolve) => silent.close(resolve));
  const refused = open(t, `http://127.0.0.1:${port}`);
  await eventually('end', () => refused.seen.ends.length > 0);
  t.match(refused.seen.ends, [/^14 .*ECONNREFUSED/]);
  const url = await serve(t, async (stream) => {
    for await (const _ of stream.requests) stream.send(Buffer.from('x'));
  });
  const closed = open(t, url);
  closed.stream.send(Buffer.from('y'));
  await eventually('answer', () => closed.seen.messages.length > 0);
  closed.stream.close();
  t.ok(closed.stream.send(Buffer.from('z')), 'messages sent after close are dropped');
  t.strictSame([nonsense.seen.ends.length, refused.seen.ends.length, closed.seen.ends.length], [1, 1, 0]);
});

void t.test('a message above the size limit ends the call, even if it arrives in one frame', async (t) => {
  const url = await serve(t, async (stream) => {
    for (const size of [100, 101]) stream.send(Buffer.alloc(size));
    await stream.drained();
  });
  const { seen } = open(t, url, 100);
  await eventually('end', () => seen.ends.length > 0);
  t.strictSame(seen.ends, ['8 grpc: received message larger than max (101 vs. 100)']);
  t.equal(seen.messages.length, 1);
});
