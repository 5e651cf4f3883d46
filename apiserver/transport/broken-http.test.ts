/** Sends malformed HTTP over TLS. The server must respond or close the connection, and still serve other clients. */
import { once } from 'node:events';
import { connect as connectHttp2 } from 'node:http2';
import { connect, type TLSSocket } from 'node:tls';
import t from 'tap';
import type { Test } from 'tap';
import { sleep, systemClock } from '../../base/clock.ts';
import { seededRandom } from '../../base/random.ts';
import { startTestServer, type TestServer } from '../../testing/api-server.ts';
import { http1Client } from './testing/raw-calls.ts';

t.setTimeout(300_000); // only catches a hang; busy machines are slow
const timeoutMs = 20_000;

/** Sends bytes and returns the response. */
function exchange(
  server: TestServer,
  protocol: string,
  bytes: Buffer,
  isAll: (answer: string) => boolean,
): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket: TLSSocket = connect({
      port: server.server.port,
      host: '127.0.0.1',
      ca: server.ca.cert,
      ALPNProtocols: [protocol],
    });
    let answer = '';
    const timer = setTimeout(() => {
      socket.destroy();
      reject(new Error(`the server neither responded nor closed the connection; received: ${answer.slice(0, 200)}`));
    }, timeoutMs);
    const done = (): void => {
      clearTimeout(timer);
      socket.destroy();
      resolve(answer);
    };
    socket.on('error', () => {}); // 'close' follows
    socket.once('close', done);
    socket.on('data', (chunk: Buffer) => {
      answer += chunk.toString('latin1');
      if (isAll(answer)) done();
    });
    socket.write(bytes);
  });
}

const head = 'GET /readyz HTTP/1.1\r\nHost: x\r\n';
const post = 'POST /api/v1/namespaces HTTP/1.1\r\nHost: x\r\n';
const http1: Readonly<Record<string, readonly [text: string, outcome: RegExp]>> = {
  'no HTTP at all': ['\x00\x01\x02\x03\r\n\r\n', /^HTTP\/1\.1 400 /],
  'an invalid method': ['G@T / HTTP/1.1\r\nHost: x\r\n\r\n', /^HTTP\/1\.1 400 /],
  'an invalid version': ['GET / HTTP/9.9\r\nHost: x\r\n\r\n', /^HTTP\/1\.1 400 /],
  'a header without a name': [`${head}: x\r\n\r\n`, /^HTTP\/1\.1 400 /],
  'a header with a NUL': [`${head}a: \0\r\n\r\n`, /^HTTP\/1\.1 400 /],
  'both Content-Length and chunked encoding': [
    `${post}Content-Length: 4\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\nGET /readyz HTTP/1.1\r\n\r\n`,
    /^HTTP\/1\.1 400 /,
  ],
  'two Content-Lengths': [`${post}Content-Length: 4\r\nContent-Length: 5\r\n\r\nabcde`, /^HTTP\/1\.1 400 /],
  'an upgrade with a large body': [
    `${post}Connection: Upgrade\r\nUpgrade: h2c\r\nContent-Length: 100000\r\n\r\n${'x'.repeat(100_000)}`,
    /^HTTP\/1\.1 401 /,
  ],
  'a length below zero': [`${post}Content-Length: -1\r\n\r\n`, /^HTTP\/1\.1 400 /],
  'a path with invalid percent-encoding': [
    'GET /api/v1/%zz HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n',
    /^HTTP\/1\.1 400 /,
  ],
  'headers above the size limit': [`${head}a: ${'x'.repeat(1_100_000)}`, /^HTTP\/1\.1 431 /],
  'headers of 100 KB, as with a long selector': [
    `${head}a: ${'x'.repeat(100_000)}\r\nConnection: close\r\n\r\n`,
    /^HTTP\/1\.1 200 /,
  ],
};

const pipelined = [
  `${head}\r\n`,
  `${head}Connection: Upgrade\r\nUpgrade: websocket\r\n\r\n`,
  `${post}Authorization: Bearer x\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n{}`,
  `${post}Transfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n0\r\n\r\n`,
  'HEAD /version HTTP/1.1\r\nHost: x\r\n\r\n',
  'CONNECT x:1 HTTP/1.1\r\nHost: x\r\n\r\n',
  'G@T / HTTP/1.1\r\n\r\n',
];

/** the type, flags and stream id of a GOAWAY frame */
const goAway = '\u0007\0\0\0\0\0';
const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
const frame = (type: number, flags: number, stream: number, payload: Buffer = Buffer.alloc(0)): Buffer => {
  const bytes = Buffer.alloc(9);
  bytes.writeUIntBE(payload.length, 0, 3);
  bytes.writeUInt8(type, 3);
  bytes.writeUInt8(flags, 4);
  bytes.writeUInt32BE(stream, 5);
  return Buffer.concat([bytes, payload]);
};
const settings = frame(4, 0, 0);
const repeated = (bytes: Buffer, count: number): Buffer => Buffer.concat(Array.from({ length: count }, () => bytes));
/** `:method: GET`, `:scheme: https`, `:path: /`, from HPACK's static table */
const request = Buffer.from([0x82, 0x87, 0x84]);
const http2: Readonly<Record<string, readonly Buffer[]>> = {
  'no preface': [Buffer.from('x'.repeat(100))],
  'a frame that is too large': [preface, settings, Buffer.from([0xff, 0xff, 0xff, 0, 0, 0, 0, 0, 1])],
  'a DATA frame on stream 0': [preface, settings, frame(0, 0, 0, Buffer.from('x'))],
  'headers with invalid HPACK': [preface, settings, frame(1, 4, 1, Buffer.from([0xff, 0xff, 0xff, 0xff, 0xff]))],
  'a flow-control overflow': [preface, settings, repeated(frame(8, 0, 0, Buffer.from([0x7f, 0xff, 0xff, 0xff])), 3)],
  'headers that continue for ever': [
    preface,
    settings,
    frame(1, 0, 1, request),
    repeated(frame(9, 0, 1, Buffer.from(`\0\x01a\x7f\x81\x1f${'x'.repeat(286)}`, 'latin1')), 8_000),
  ],
  'an even stream ID': [preface, settings, frame(1, 5, 2, request)],
};

void t.test('malformed HTTP gets an error or a closed connection, and other clients are still served', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const isWell = async (t: Test, name: string): Promise<void> => {
    t.equal((await server.admin.request('GET', '/readyz')).status, 200, `${name}: other clients are served`);
  };
  for (const [name, [text, outcome]] of Object.entries(http1)) {
    t.match(
      await exchange(server, 'http/1.1', Buffer.from(text, 'latin1'), (answer) => outcome.test(answer)),
      outcome,
      name,
    );
  }
  await isWell(t, 'after broken HTTP/1.1');
  const random = seededRandom(1);
  const pipelines = Array.from({ length: 60 }, () => {
    const requests = Array.from({ length: 3 }, () => pipelined[random.below(pipelined.length)]);
    return Buffer.from(`${requests.join('')}${head}Connection: close\r\n\r\n`);
  });
  await Promise.all(pipelines.map((bytes) => exchange(server, 'http/1.1', bytes, () => false)));
  await isWell(t, 'after random pipelined requests');
  for (const [name, frames] of Object.entries(http2)) {
    // wait for a GOAWAY frame, or until the connection closes
    const answer = await exchange(server, 'h2', Buffer.concat(frames), (so) => so.includes(goAway));
    t.ok(answer.length < 100_000, name);
  }
  await isWell(t, 'after broken HTTP/2');

  const session = connectHttp2(server.url, { ca: server.ca.cert });
  session.on('error', () => {});
  for (let i = 0; i < 3_000 && !session.destroyed; i++) {
    const stream = session.request({ ':path': '/readyz' });
    stream.on('error', () => {});
    stream.close(8);
    if (i % 100 === 0) await new Promise((resolve) => setImmediate(resolve));
  }
  await isWell(t, 'during a flood of reset streams');
  session.destroy();
});

void t.test('a refused client that keeps sending has time to read the answer, and is then disconnected', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const options = { port: server.server.port, host: '127.0.0.1', ca: server.ca.cert, allowHalfOpen: true };
  for (const name of ['an invalid method', 'two Content-Lengths', 'headers above the size limit']) {
    const [text, outcome] = http1[name]!;
    const socket = connect(options).on('error', () => {});
    await once(socket, 'secureConnect');
    let answer = '';
    socket.on('data', (chunk: Buffer) => (answer += chunk.toString()));
    const startMs = systemClock.monotonicMs();
    for (socket.write(text); !socket.destroyed; await sleep(10)) socket.write('x');
    t.match(answer, outcome, name);
    // a lower bound, which a busy machine cannot break
    t.ok(systemClock.monotonicMs() - startMs > 400, `${name}: no early reset`);
  }
});

void t.test('a request that offers an upgrade keeps its body', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const path = '/api/v1/namespaces/default/configmaps';
  await server.admin.request('POST', path, { body: { metadata: { name: 'a' } } });
  const tls = { ca: server.ca.cert, ...(await server.ca.issue('O=system:masters,CN=ada')) };
  const client = http1Client(server.server.port, tls);
  t.teardown(() => client.close());
  const headers = { connection: 'Upgrade', upgrade: 'h2c', 'transfer-encoding': 'chunked' };
  const deletion = client.begin('DELETE', `${path}/a`, { ...headers, 'content-type': 'application/json' });
  deletion.request.end('{"dryRun": ["All"]}');
  t.equal((await deletion.answer).code, 200);
  t.equal((await server.admin.request('GET', `${path}/a`)).status, 200);
});
