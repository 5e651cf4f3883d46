import { createServer as createHttp2Server, type Http2Server, type ServerHttp2Stream } from 'node:http2';
import { connect, createServer, type AddressInfo, type Server } from 'node:net';
import t from 'tap';
import { sleep } from '../../../base/clock.ts';
import { eventually } from '../../../testing/eventually.ts';
import { serveGrpcJs } from '../grpc-js-server.ts';
import { GrpcError, grpcCode } from '../server.ts';
import type { GrpcServer, GrpcServerOptions, Method, ServerStream } from '../server.ts';
import { TestCa } from '../../../testing/certificates.ts';
import { pemTls } from '../tls.ts';
import { CallError } from './client-connection.ts';
import { GrpcClient } from './grpc-client.ts';
import { serveGrpc } from './grpc-server.ts';

type Test = Pick<typeof t, 'teardown'>;

const asIs = { decode: (bytes: Uint8Array) => bytes, encode: (bytes: Uint8Array) => bytes };
const timeoutMs = 5_000;
const echo = '/test.Echo/Once';
const talk = '/test.Echo/Talk';
const never = '/test.Echo/Never';
const fail = '/test.Echo/Fail';
const failAtLength = '/test.Echo/FailAtLength';
const large = '/test.Echo/Large';

const methods: readonly Method[] = [
  { kind: 'unary', path: echo, request: asIs, response: asIs, handle: (request: Uint8Array) => request },
  { kind: 'unary', path: never, request: asIs, response: asIs, handle: () => new Promise(() => {}) },
  {
    kind: 'unary',
    path: fail,
    request: asIs,
    response: asIs,
    handle: () => Promise.reject(new GrpcError(grpcCode.failedPrecondition, 'not now: 100 % – ü')),
  },
  {
    kind: 'unary',
    path: failAtLength,
    request: asIs,
    response: asIs,
    handle: () => Promise.reject(new GrpcError(grpcCode.internal, `too long: ${'ü'.repeat(50_000)}`)),
  },
  { kind: 'unary', path: large, request: asIs, response: asIs, handle: () => Buffer.alloc(60_000_000) },
  {
    kind: 'bidi-stream',
    path: talk,
    request: asIs,
    response: asIs,
    async handle(stream: ServerStream<Uint8Array, Uint8Array>) {
      for await (const request of stream.requests) {
        stream.send(request);
        await stream.drained();
      }
    },
  },
];

function clientOf(test: Test, port: number): GrpcClient {
  const client = new GrpcClient(`http://127.0.0.1:${port}`);
  test.teardown(() => client.close());
  return client;
}

async function connected(test: Test, serve: (options: GrpcServerOptions) => Promise<GrpcServer>): Promise<GrpcClient> {
  const server = await serve({ urls: ['http://127.0.0.1:0'], methods, maxRequestBytes: 64 * 1024 * 1024 });
  test.teardown(() => server.close());
  return clientOf(test, server.ports[0]!);
}

async function listening(test: Test, server: Server | Http2Server): Promise<number> {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  test.teardown(() => void server.close());
  return (server.address() as AddressInfo).port;
}

const failureOf = async (call: Promise<unknown>): Promise<CallError> => {
  const error = await call.then(
    () => new Error('it succeeded'),
    (failure: unknown) => failure,
  );
  if (error instanceof CallError) return error;
  throw error;
};

const sizes = [0, 1, 100, 16_379, 16_380, 70_000, 9_000_000];

void t.test('a long error message is truncated, and does not affect other calls', async (t) => {
  const client = await connected(t, serveGrpc);
  const other = client.unary(never, Buffer.of(), 1000);
  t.match(await failureOf(client.unary(failAtLength, Buffer.of(), timeoutMs)), {
    code: grpcCode.internal,
    message: /^too long: ü{100,}$/,
  });
  t.equal((await failureOf(other)).code, grpcCode.deadlineExceeded);
});

void t.test('a large response does not block other calls', async (t) => {
  const client = await connected(t, serveGrpc);
  const answer = client.unary(large, Buffer.of(), 60_000);
  let taken = 0;
  const arrived = { yet: false };
  void answer.then(() => (arrived.yet = true));
  for (; !arrived.yet; taken++) await client.unary(echo, Buffer.of(1), 60_000);
  t.equal((await answer).length, 60_000_000);
  t.ok(taken > 1, `${taken} calls`);
});

for (const [name, serve] of [
  ['our server', serveGrpc],
  ['grpc-js', serveGrpcJs],
] as const) {
  void t.test(`${name}: each of many concurrent calls gets its own response, whatever the size`, async (t) => {
    const client = await connected(t, serve);
    const requests = [...sizes, ...Array.from({ length: 500 }, (_, i) => i)].map((size, i) => Buffer.alloc(size, i));
    const answers = await Promise.all(requests.map((request) => client.unary(echo, request, timeoutMs)));
    t.ok(answers.every((answer, i) => requests[i]!.equals(answer)));
  });

  void t.test(
    `${name}: a stream carries messages both ways in order, and ends when both sides have finished`,
    async (t) => {
      const client = await connected(t, serve);
      const heard: number[] = [];
      const ends: unknown[] = [];
      const stream = client.stream(
        talk,
        { hasleader: 'true' },
        { message: (bytes) => void heard.push(bytes.length), ended: (error) => void ends.push(error) },
      );
      for (const size of sizes) stream.write(Buffer.alloc(size));
      stream.end();
      await eventually('the end', () => ends.length > 0);
      t.strictSame([heard, ends], [sizes, [undefined]]);
    },
  );

  void t.test(
    `${name}: failed calls reject with the server's status, slow ones with DeadlineExceeded; cancelled ones report nothing`,
    async (t) => {
      const client = await connected(t, serve);
      t.match(await failureOf(client.unary(fail, Buffer.of(), timeoutMs)), {
        code: grpcCode.failedPrecondition,
        message: 'not now: 100 % – ü',
        unsent: false,
      });
      t.match(await failureOf(client.unary('/test.Echo/Nothing', Buffer.of(), timeoutMs)), {
        code: grpcCode.unimplemented,
      });
      t.match(await failureOf(client.unary(never, Buffer.of(), 200)), {
        code: grpcCode.deadlineExceeded,
        unsent: false,
      });
      let ends = 0;
      const stream = client.stream(talk, {}, { message: () => {}, ended: () => void ends++ });
      stream.write(Buffer.of(1));
      stream.cancel();
      stream.write(Buffer.of(2));
      t.strictSame(
        Buffer.from(await client.unary(echo, Buffer.from('still there'), timeoutMs)).toString(),
        'still there',
      );
      t.equal(ends, 0);
      const cut = failureOf(client.unary(never, Buffer.of(), timeoutMs));
      await client.unary(echo, Buffer.of(), timeoutMs);
      client.close();
      t.match(await cut, { code: grpcCode.unavailable, unsent: false });
      t.match(await failureOf(client.unary(echo, Buffer.of(), timeoutMs)), { unsent: true });
    },
  );
}

void t.test('serverStream: the server waits for a slow reader, and notices when the reader stops', async (t) => {
  const part = Buffer.alloc(64 * 1024, 7);
  const endless = '/test.Echo/Endless';
  let sent = 0;
  let stopped = false;
  const handle = async (stream: ServerStream<Uint8Array, Uint8Array>): Promise<void> => {
    stream.signal.addEventListener('abort', () => (stopped = true), { once: true });
    for (; !stream.signal.aborted; sent++) if (!stream.send(part)) await stream.drained();
  };
  const method: Method = { kind: 'server-stream', path: endless, request: asIs, response: asIs, handle };
  const server = await serveGrpc({ urls: ['http://127.0.0.1:0'], methods: [method] });
  t.teardown(() => server.close());
  const client = clientOf(t, server.ports[0]!);
  const settled = async (): Promise<number> => {
    let before = -1;
    await eventually('the server waits', async () => {
      const isStill = sent === before;
      before = sent;
      await sleep(50);
      return isStill && sent > 0;
    });
    return sent;
  };
  const messages = client.serverStream(endless, Buffer.of());
  await messages.next();
  const first = await settled();
  t.ok(first * part.length < 32 * 1024 * 1024, `${first} messages are buffered`);
  for (let i = 0; i < first; i++) await messages.next();
  await eventually('the server continues', () => sent > first);
  await messages.return();
  await eventually('the handler stops', () => stopped);

  const abort = new AbortController();
  const others = client.serverStream(endless, Buffer.of(), { signal: abort.signal });
  stopped = false;
  await others.next();
  abort.abort();
  t.equal((await others.next()).done, true, 'an aborted call ends without an error');
  await t.rejects(client.serverStream('/test.Echo/Nothing', Buffer.of()).next(), { code: grpcCode.unimplemented });
});

void t.test('a call to an unreachable server is reported as unsent, and the next call reconnects', async (t) => {
  const probe = createServer();
  const port = await listening(t, probe);
  await new Promise((resolve) => probe.close(resolve));
  const client = clientOf(t, port);
  t.match(await failureOf(client.unary(echo, Buffer.of(), timeoutMs)), {
    code: grpcCode.unavailable,
    message: /ECONNREFUSED/,
    unsent: true,
  });
  const server = await serveGrpc({ urls: [`http://127.0.0.1:${port}`], methods });
  t.teardown(() => server.close());
  t.equal((await client.unary(echo, Buffer.of(1), timeoutMs)).length, 1);
  await server.close();
  t.match(await failureOf(client.unary(echo, Buffer.of(), timeoutMs)), { code: grpcCode.unavailable });
});

void t.test('an HTTP error of a proxy becomes a gRPC code, and the call does not count as unsent', async (t) => {
  const proxy = createHttp2Server(({ url }, response) => {
    const [, status, page] = url.split('/');
    response.stream.respond({ ':status': Number(status) }, { endStream: page === 'empty' });
    if (page === 'html') response.stream.end('<html></html>');
  });
  const client = clientOf(t, await listening(t, proxy));
  const codes = {
    302: grpcCode.unknown,
    400: grpcCode.internal,
    401: grpcCode.unauthenticated,
    403: grpcCode.permissionDenied,
    404: grpcCode.unimplemented,
    429: grpcCode.unavailable,
    500: grpcCode.unknown,
    502: grpcCode.unavailable,
    503: grpcCode.unavailable,
    504: grpcCode.unavailable,
  };
  for (const [status, code] of Object.entries(codes)) {
    for (const path of [`/${status}/empty`, `/${status}/html`]) {
      const error = await failureOf(client.unary(path, Buffer.of(), timeoutMs));
      t.strictSame([error.code, error.message, error.unsent], [code, `HTTP status ${status}`, false], path);
    }
  }
});

void t.test('the server never sees a call that was cancelled before the connection opened', async (t) => {
  const authority = await TestCa.make('CN=test');
  const heard: string[] = [];
  const handle = (request: Uint8Array): Uint8Array => {
    heard.push(Buffer.from(request).toString());
    return request;
  };
  const server = await serveGrpc({
    urls: ['https://127.0.0.1:0'],
    methods: [{ kind: 'unary', path: echo, request: asIs, response: asIs, handle }],
    tls: await authority.tlsFor('server'),
  });
  t.teardown(() => server.close());
  const { promise: opened, resolve: open } = Promise.withResolvers<void>();
  const gate = createServer((socket) => {
    const on = connect(server.ports[0]!, '127.0.0.1');
    void opened.then(() => socket.pipe(on).pipe(socket));
    for (const each of [socket, on]) each.on('error', () => {});
  });
  const tls = pemTls(await authority.tlsFor('client'));
  const client = new GrpcClient(`https://127.0.0.1:${await listening(t, gate)}`, tls);
  t.teardown(() => client.close());
  const early = failureOf(client.unary(echo, Buffer.from('early'), 100));
  const late = client.unary(echo, Buffer.from('late'), timeoutMs);
  t.match(await early, { code: grpcCode.deadlineExceeded, unsent: true });
  open();
  await late;
  t.strictSame(heard, ['late']);
});

void t.test('a call cut off by a disconnect is not marked unsent; a call to an HTTP/1.1 server fails', async (t) => {
  const deaf = await listening(
    t,
    createServer((socket) => socket.once('data', () => socket.destroy())),
  );
  t.match(await failureOf(clientOf(t, deaf).unary(echo, Buffer.of(), timeoutMs)), { unsent: false });
  const old = await listening(
    t,
    createServer((socket) => void socket.on('error', () => {}).write('HTTP/1.1 400 Bad Request\r\n\r\n')),
  );
  t.match(await failureOf(clientOf(t, old).unary(echo, Buffer.of(), timeoutMs)), { message: /speaks HTTP\/1/ });
});

/** Echoes the request, using node:http2. */
function echoByNode(stream: ServerHttp2Stream): void {
  stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true });
  stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }));
  stream.pipe(stream);
}

void t.test(
  'the client opens more connections if a server limits streams, and calls in progress finish after a GOAWAY',
  async (t) => {
    const server = createHttp2Server({ settings: { maxConcurrentStreams: 2 } });
    let connections = 0;
    const waiting: ServerHttp2Stream[] = [];
    server.on('session', () => void connections++);
    server.on('stream', (stream: ServerHttp2Stream) => void waiting.push(stream));
    const client = clientOf(t, await listening(t, server));
    const first = client.unary(echo, Buffer.of(1), timeoutMs);
    await eventually('the first call arrives', () => waiting.length === 1);
    const others = [2, 3, 4].map((n) => client.unary(echo, Buffer.of(n), timeoutMs));
    await eventually('all calls arrive', () => waiting.length === 4);
    t.ok(connections >= 2, `${connections} connections`);
    const before = connections;
    for (const { session } of waiting) session?.goaway(0, 2 ** 31 - 1);
    await eventually('the client has received GOAWAY', async () => {
      const call = client.unary(echo, Buffer.of(5), timeoutMs);
      await eventually('another call arrives', () => waiting.length > 4);
      for (const stream of waiting.splice(4)) echoByNode(stream);
      await call;
      return connections > before;
    });
    for (const stream of waiting) echoByNode(stream);
    t.strictSame(
      (await Promise.all([first, ...others])).map((answer) => answer[0]),
      [1, 2, 3, 4],
    );
  },
);
