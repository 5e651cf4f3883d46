/** The server times out slow clients, and does not read large bodies from unauthenticated clients. */
import { connect as connectTcp, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import t, { type Test } from 'tap';
import { TestCa } from '../../testing/certificates.ts';
import { eventually } from '../../testing/eventually.ts';
import type { HttpServer } from './http-server.ts';
import { serve } from './testing/serve.ts';
import { http1Client, http2Client } from './testing/raw-calls.ts';

const limitMs = 300;
const preface = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0';
/** an unfinished HEADERS frame for stream 1, and a CONTINUATION frame with `a: b` */
const http2Headers = '\0\0\x03\x01\0\0\0\0\x01\x82\x87\x84';
const http2Header = '\0\0\x05\x09\0\0\0\0\x01\0\x01a\x01b';

/** the body sizes and user names that the handler has received */
class Seen {
  readonly bodies: number[] = [];
  readonly names: (string | undefined)[] = [];
}

function startServer(t: Test, ca: TestCa, { bodies, names }: Seen, limits: object = {}): Promise<HttpServer> {
  return serve(t, ca, {
    ...limits,
    knows: async (ctx) => {
      ctx.identified = Promise.resolve({ name: 'jane', groups: [] });
      return ctx.headers.authorization === 'Bearer good';
    },
    handle: async ({ body, reply, headers, identified }) => {
      bodies.push(body.length);
      names.push((await identified)?.name);
      reply.send(headers.authorization === 'Bearer good' ? 200 : 401, 'text/plain', '');
    },
  });
}

void t.test('slow clients', async (t) => {
  const ca = await TestCa.make();
  const { bodies, names } = new Seen();
  const server = await startServer(t, ca, new Seen(), { headersTimeoutMs: limitMs, idleTimeoutMs: limitMs });
  // a second server with the default timeouts, because on a busy machine valid requests can hit the short timeouts
  const patient = await startServer(t, ca, { bodies, names });
  const tls = (protocol: string, { port } = server): Socket =>
    connectTls({ port, host: '127.0.0.1', ca: ca.cert, ALPNProtocols: [protocol] });

  /** Sends `first` once, then `more` repeatedly until the server hangs up. Returns the response. */
  const received = (socket: Socket, first: string, more: string): Promise<string> =>
    new Promise((resolve) => {
      let answer = '';
      const timer = setInterval(() => socket.write(more, 'latin1'), limitMs / 5);
      socket.on('error', () => {}); // 'close' follows
      socket.on('data', (chunk: Buffer) => (answer += chunk.toString('latin1')));
      socket.once('close', () => {
        clearInterval(timer);
        resolve(answer);
      });
      if (first !== '') socket.write(first, 'latin1');
    });

  const cases: Record<string, readonly [connect: () => Socket, first: string, more: string]> = {
    'no handshake': [() => connectTcp(server.port, '127.0.0.1'), '', ''],
    'no request': [() => tls('http/1.1'), '', ''],
    'endless headers, HTTP/1.1': [() => tls('http/1.1'), 'GET / HTTP/1.1\r\n', 'a: b\r\n'],
    'nothing after a request, HTTP/1.1': [() => tls('http/1.1'), 'GET / HTTP/1.1\r\nhost: x\r\n\r\n', ''],
    'no preface': [() => tls('h2'), '', ''],
    'endless headers, HTTP/2': [() => tls('h2'), preface + http2Headers, http2Header],
    'nothing but pings': [() => tls('h2'), preface, '\0\0\x08\x06\0\0\0\0\x0012345678'],
  };
  for (const [name, [connect, first, more]] of Object.entries(cases)) {
    await t.test(
      `the server disconnects a client that sends ${name}`,
      async () => void (await received(connect(), first, more)),
    );
  }

  const post = (token: string, length: string): string =>
    `POST / HTTP/1.1\r\nhost: x\r\nconnection: close\r\nauthorization: Bearer ${token}\r\n${length}\r\n\r\n`;
  const size = 100_000;
  for (const length of [`content-length: ${size}`, 'transfer-encoding: chunked']) {
    await t.test(`large bodies are read only from authenticated clients, ${length}`, async (t) => {
      bodies.length = 0;
      names.length = 0;
      const body = 'x'.repeat(size);
      const sent = length.startsWith('transfer') ? `${size.toString(16)}\r\n${body}\r\n0\r\n\r\n` : body;
      t.match(
        await received(tls('http/1.1', patient), post('made-up', length), ''),
        /^HTTP\/1.1 401 /,
        'rejected before the body arrives',
      );
      t.match(await received(tls('http/1.1', patient), post('good', length) + sent, ''), /^HTTP\/1.1 200 /);
      t.strictSame(bodies, [0, size]);
      t.strictSame(names, ['jane', 'jane'], 'the client is authenticated only once');
    });
  }
});

void t.test('if all incomplete bodies together exceed the limit, the largest lose their connections', async (t) => {
  const ca = await TestCa.make();
  const server = await startServer(t, ca, new Seen(), { heldBytesMax: 500_000, bodyTimeoutMs: 3_600_000 });
  const upload = (bytes: number) =>
    [http1Client, http2Client].map((connect) => {
      const exchange = connect(server.port, { ca: ca.cert, token: 'good' }).begin('POST', '/', {});
      exchange.request.write(Buffer.alloc(bytes));
      exchange.answer.catch(() => {});
      return exchange;
    });
  const small = upload(100_000);
  await Promise.all(upload(400_000).map(({ request }) => new Promise((resolve) => request.once('close', resolve))));
  for (const { request, answer } of small) {
    request.end();
    t.match(await answer, { code: 200 });
  }
});

void t.test('a client that ignores the reset of a refused request may send the rest of its body', async (t) => {
  const ca = await TestCa.make();
  const server = await startServer(t, ca, new Seen());
  const socket = connectTls({ port: server.port, host: '127.0.0.1', ca: ca.cert, ALPNProtocols: ['h2'] });
  t.teardown(() => {
    socket.destroy();
    return server.close(0);
  });
  const postOfUnknownLength = '\0\0\x06\x01\x04\0\0\0\x01\x83\x87\x84\x01\x01x';
  const windowUpdate = '\0\0\x04\x08\0\0\0\0\x01\x40\0\0\0';
  const reset = '\0\0\x04\x03\0\0\0\0\x01\0\0\0\0';
  let answer = '';
  socket.setEncoding('latin1').on('data', (text: string) => (answer += text));
  socket.write(preface + postOfUnknownLength, 'latin1');
  await eventually('the stream is reset', () => answer.includes(reset));
  t.ok(answer.includes(windowUpdate + reset));
});
