import t from 'tap';
import { GrpcError, grpcCode, type GrpcServerOptions, type Method, type ServerStream } from './server.ts';
import { InProcessPort } from './in-process.ts';

const text = {
  encode: (value: string) => Buffer.from(value),
  decode: (bytes: Uint8Array) => Buffer.from(bytes).toString(),
};
const bytes = (value: string): Uint8Array => Buffer.from(value);
const ofBytes = (value: Uint8Array): string => Buffer.from(value).toString();
const codecs = { request: text, response: text };
const caller = { peer: 'me', commonName: 'Ann' };

const methods: Method[] = [
  {
    path: '/Echo',
    kind: 'unary',
    ...codecs,
    handle: (request: string, call) => `${request} of ${call.peerCommonName}`,
  },
  {
    path: '/Refuse',
    kind: 'unary',
    ...codecs,
    handle: () => {
      throw new GrpcError(grpcCode.notFound, 'none');
    },
  },
  {
    path: '/Wait',
    kind: 'unary',
    ...codecs,
    handle: (_, { signal }) => new Promise((resolve) => signal.addEventListener('abort', () => resolve('too late'))),
  },
  {
    path: '/Shout',
    kind: 'bidi-stream',
    ...codecs,
    handle: async (stream: ServerStream<string, string>) => {
      for await (const request of stream.requests) {
        if (request === 'no') throw new GrpcError(grpcCode.aborted, 'no!');
        stream.send(request.toUpperCase());
      }
    },
  },
  {
    path: '/Flood',
    kind: 'bidi-stream',
    ...codecs,
    handle: async (stream: ServerStream<string, string>) => {
      for (let i = 0; i < 100; i++) if (!stream.send('x'.repeat(65_536))) await stream.drained();
    },
  },
];

async function opened(): Promise<{ port: InProcessPort; close: () => Promise<void> }> {
  const port = new InProcessPort(() => Promise.resolve({ ports: [1], close: () => Promise.resolve() }));
  const server = await port.serve({ urls: [], methods } satisfies GrpcServerOptions);
  return { port, close: () => server.close() };
}

/** Records a stream's events in order; `over` resolves at its end. */
function listener() {
  const heard: string[] = [];
  const { promise: over, resolve } = Promise.withResolvers<void>();
  const message = (answer: Uint8Array): void => void heard.push(ofBytes(answer));
  const ended = (error?: Error): void => {
    heard.push(`end: ${error?.message ?? 'ok'}`);
    resolve();
  };
  return { heard, over, message, ended };
}

void t.test('unary calls: answers, errors, deadlines', async (t) => {
  const { port } = await opened();
  const calls = port.connect(caller);
  t.equal(ofBytes(await calls.unary('/Echo', bytes('hi'), 1000)), 'hi of Ann');
  await t.rejects(calls.unary('/Refuse', bytes(''), 1000), { code: grpcCode.notFound, message: 'none' });
  await t.rejects(calls.unary('/None', bytes(''), 1000), { code: grpcCode.unimplemented });
  await t.rejects(calls.unary('/Wait', bytes(''), 1), { code: grpcCode.deadlineExceeded });
});

void t.test('a stream answers in order, and ends when its handler ends', async (t) => {
  const { port } = await opened();
  const calls = port.connect(caller);
  const first = listener();
  const stream = calls.stream('/Shout', {}, first);
  stream.write(bytes('a'));
  stream.write(bytes('b'));
  t.strictSame(first.heard, [], 'nothing is delivered synchronously');
  stream.end();
  await first.over;
  t.strictSame(first.heard, ['A', 'B', 'end: ok']);
  const second = listener();
  calls.stream('/Shout', {}, second).write(bytes('no'));
  await second.over;
  t.strictSame(second.heard, ['end: no!']);
});

void t.test('a handler with much output does not block the event loop', async (t) => {
  const { port } = await opened();
  const all = listener();
  port.connect(caller).stream('/Flood', {}, all);
  let turns = 0;
  const count = (): void => void (turns++, all.heard.length < 101 && setImmediate(count));
  setImmediate(count);
  await all.over;
  t.equal(all.heard.length, 101);
  t.ok(turns > 10, `${turns} turns`);
});

void t.test('large messages of several calls arrive in different event loop turns', async (t) => {
  const { port, close } = await opened();
  const large = bytes('x'.repeat(65_536));
  const arrivedIn: number[] = [];
  let turns = 0;
  await new Promise<void>((resolve) => {
    const count = (): void => void (turns++, arrivedIn.length < 5 ? setImmediate(count) : resolve());
    setImmediate(count);
    for (let i = 0; i < 5; i++) {
      const listener = { message: () => void arrivedIn.push(turns), ended: () => {} };
      port.connect(caller).stream('/Shout', {}, listener).write(large);
    }
  });
  t.ok(arrivedIn[4]! - arrivedIn[0]! >= 3, arrivedIn.join());
  await close();
});

void t.test('open calls end when the server or their caller closes, and later calls are refused', async (t) => {
  const { port, close } = await opened();
  const one = port.connect(caller);
  const other = port.connect(caller);
  const heardByOne = listener();
  const heardByOther = listener();
  one.stream('/Shout', {}, heardByOne);
  other.stream('/Shout', {}, heardByOther);
  const waiting = t.rejects(one.unary('/Wait', bytes(''), 60_000), {
    code: grpcCode.unavailable,
    message: /was aborted/,
  });
  one.close();
  await Promise.all([waiting, heardByOne.over]);
  t.strictSame(heardByOne.heard, ['end: the call was aborted']);
  t.strictSame(heardByOther.heard, []);
  await close();
  await heardByOther.over;
  for (const calls of [one, other, port.connect(caller)]) {
    await t.rejects(calls.unary('/Echo', bytes('hi'), 1000), { code: grpcCode.unavailable, message: /ECONNREFUSED/ });
    const late = listener();
    calls.stream('/Shout', {}, late).write(bytes('a'));
    await late.over;
    t.strictSame(late.heard, ['end: ECONNREFUSED: the server in this process is closed']);
  }
});
