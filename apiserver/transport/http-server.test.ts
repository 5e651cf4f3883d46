import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { connect as connectHttp2, type ClientHttp2Stream } from 'node:http2';
import { request as httpsRequest } from 'node:https';
import { connect as connectTls } from 'node:tls';
import t, { type Test } from 'tap';
import { sleep } from '../../base/clock.ts';
import { eventually } from '../../testing/eventually.ts';
import { TestCa, type KeyPair } from '../../testing/certificates.ts';
import type { HttpServer } from './http-server.ts';
import { serve } from './testing/serve.ts';

const shortTimeoutMs = 300;

/** Starts a server that appends the length of each request body to `bodies`. */
function startServer(t: Test, ca: TestCa, bodies: number[], bodyTimeoutMs?: number): Promise<HttpServer> {
  return serve(t, ca, {
    ...(bodyTimeoutMs !== undefined && { bodyTimeoutMs }),
    handle: async (ctx) => {
      bodies.push(ctx.body.length);
      if (ctx.info.path === '/stream') {
        ctx.reply.stream(200, 'text/plain').write(new TextEncoder().encode('begun'));
        return;
      }
      const body = ctx.info.path === '/large' ? 'x'.repeat(8 * 1024 * 1024) : '';
      ctx.reply.send(ctx.clientCertificate === undefined ? 401 : 200, 'text/plain', body);
    },
  });
}

void t.test('HttpServer', async (t) => {
  const ca = await TestCa.make();
  const bodies: number[] = [];
  const patient = await startServer(t, ca, bodies);
  const impatient = await startServer(t, ca, [], shortTimeoutMs);
  const identity = await ca.issue('CN=jane');
  const tls = (pair?: KeyPair): object => ({ ca: ca.cert, ...pair });

  const http1 = (pair: KeyPair | undefined, bodyLength: number, sent: number, { port } = patient): Promise<string> =>
    new Promise((resolve) => {
      const headers = { 'content-length': String(bodyLength) };
      const options = { port, method: 'POST', path: '/x', headers, agent: false, ...tls(pair) };
      const request = httpsRequest(options, (response) => {
        resolve(String(response.statusCode));
        request.destroy();
      });
      request.once('error', () => resolve('closed'));
      request.write('x'.repeat(sent));
    });
  const http2 = async (
    pair: KeyPair | undefined,
    sent: number,
    end: boolean,
    headers: object = { 'content-type': 'application/yaml' },
    { port } = patient,
  ): Promise<string> => {
    const session = connectHttp2(`https://127.0.0.1:${port}`, tls(pair));
    const stream: ClientHttp2Stream = session.request({
      ':method': 'POST',
      ':path': '/x',
      ...headers,
    });
    const answer = Promise.race([
      once(stream, 'response').then(([headers]) => String((headers as Record<string, unknown>)[':status'])),
      once(stream, 'close').then(() => 'closed'),
    ]);
    stream.write('x'.repeat(sent));
    if (end) stream.end();
    stream.on('error', () => {});
    const seen = await answer;
    session.destroy();
    return seen;
  };

  await t.test('a request without credentials is answered before its body arrives', async (t) => {
    t.equal(await http1(undefined, 1_000, 10), '401');
    t.equal(await http2(undefined, 10, false), '401');
  });
  await t.test('the handler receives the whole body', async (t) => {
    t.equal(await http1(identity, 10, 10), '200');
    t.equal(await http2(identity, 10, true), '200');
    t.equal(await http2(identity, 10, true, {}), '200');
    t.strictSame(bodies.slice(-3), [10, 10, 10], 'even without Content-Type and Content-Length');
  });
  await t.test('an Expect header in any case gets the answer 100', async (t) => {
    const session = connectHttp2(`https://127.0.0.1:${patient.port}`, tls(identity));
    t.teardown(() => session.destroy());
    const stream = session.request({ ':method': 'POST', ':path': '/x', expect: '100-Continue' });
    const first = Promise.race(['continue', 'response'].map((name) => once(stream, name).then(() => name)));
    stream.end('x');
    t.equal(await first, 'continue');
  });
  await t.test('unread large responses do not block other requests on the same connection', async (t) => {
    const session = connectHttp2(`https://127.0.0.1:${patient.port}`, tls(identity));
    const waiting = Array.from({ length: 4 }, () => session.request({ ':path': '/large' }));
    for (const stream of waiting) stream.pause().on('error', () => {});
    await Promise.all(waiting.map((stream) => once(stream, 'response')));
    const small = session.request({ ':path': '/small' });
    const [headers] = (await once(small, 'response')) as [Record<string, unknown>];
    t.equal(headers[':status'], 200);
    session.destroy();
  });
  await t.test('a request whose body does not arrive in time is closed', async (t) => {
    const started = performance.now();
    t.equal(await http1(identity, 1_000, 10, impatient), 'closed');
    t.equal(await http2(identity, 10, false, undefined, impatient), 'closed');
    t.ok(performance.now() - started >= 2 * shortTimeoutMs - 50);
  });
  await t.test('the body timeout does not close a streaming response to a request without a body', async (t) => {
    const session = connectHttp2(`https://127.0.0.1:${impatient.port}`, tls(identity));
    const stream = session.request({ ':path': '/stream' }).on('error', () => {});
    await once(stream, 'data');
    const options = { port: impatient.port, path: '/stream', agent: false, ...tls(identity) };
    const request = httpsRequest(options).on('error', () => {});
    request.end();
    const [answer] = (await once(request, 'response')) as [IncomingMessage];
    answer.resume();
    await sleep(2 * shortTimeoutMs);
    t.notOk(stream.closed);
    t.notOk(answer.destroyed, 'over HTTP/1.1, too');
    session.destroy();
    request.destroy();
  });
  await t.test('a request with an incomplete body never reaches the handler', async (t) => {
    bodies.length = 0;
    const socket = connectTls({ port: patient.port, ALPNProtocols: ['h2'], ...tls(identity) });
    const session = connectHttp2(`https://127.0.0.1:${patient.port}`, { createConnection: () => socket });
    session.on('error', () => {});
    const headers = { ':method': 'POST', ':path': '/x', 'content-type': 'application/yaml' };
    const stream = session.request(headers);
    stream.on('error', () => {});
    stream.write('kind: ConfigMap');
    await sleep(50);
    socket.destroy();
    await sleep(50);
    t.equal(await http2(identity, 10, true), '200');
    t.strictSame(bodies, [10]);
  });
  await t.test('the server survives clients that disconnect at any moment', async (t) => {
    for (let i = 0; i < 20; i++) {
      const session = connectHttp2(`https://127.0.0.1:${patient.port}`, tls(identity));
      session.on('error', () => {});
      const stream = session.request({ ':method': 'POST', ':path': '/x', 'content-type': 'application/yaml' });
      stream.on('error', () => {});
      stream.end('x'.repeat(i * 1_000));
      if (i % 2 === 0) await sleep(i);
      session.destroy();
    }
    t.equal(await http2(identity, 10, true), '200');
  });
});

void t.test('HttpServer aborts a request’s signal when the request ends', async (t) => {
  const ca = await TestCa.make();
  const signals: AbortSignal[] = [];
  const server = await serve(t, ca, {
    handle: async (ctx) => {
      signals.push(ctx.signal);
      ctx.reply.send(200, 'text/plain', '');
    },
  });
  const session = connectHttp2(`https://127.0.0.1:${server.port}`, { ca: ca.cert });
  t.teardown(() => session.destroy());
  const stream = session.request({ ':path': '/x', authorization: 'Bearer x' });
  stream.resume();
  await once(stream, 'close');
  await eventually('it is aborted', () => signals[0]?.aborted === true);
  t.match(signals[0]?.reason, { name: /^AbortError$/ });
});
