import { createSecureServer, constants } from 'node:http2';
import type { IncomingHttpHeaders, Http2SecureServer, ServerHttp2Session, ServerHttp2Stream } from 'node:http2';
import { createServer, type AddressInfo } from 'node:net';
import { createSecureContext } from 'node:tls';
import t from 'tap';
import type { Test } from 'tap';
import { systemClock, type Clock } from '../../base/clock.ts';
import { TestCa } from '../../testing/certificates.ts';
import { NotSentError, type HttpAnswer, type HttpRequest } from './http-exchange.ts';
import { Http2Connections } from './http2-connections.ts';
import { eventually } from '../../testing/eventually.ts';

type OnStream = (stream: ServerHttp2Stream, path: string, headers: IncomingHttpHeaders) => void;

/** Starts a server that allows `streamsMax` concurrent requests per connection, and a client for it. */
async function start(test: Test, streamsMax: number, onStream: OnStream) {
  const ca = await TestCa.make();
  const tls = await ca.issue('CN=server');
  const server: Http2SecureServer = createSecureServer({ ...tls, settings: { maxConcurrentStreams: streamsMax } });
  const sessions: ServerHttp2Session[] = [];
  server.on('session', (session) => sessions.push(session));
  server.on('stream', (stream: ServerHttp2Stream, headers) => {
    stream.on('error', () => {});
    onStream(stream, headers[':path'] ?? '', headers);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const context = createSecureContext({ ca: ca.cert });
  const connections = new Http2Connections(url, { servers: [url] }, () => context, systemClock);
  test.teardown(() => {
    connections.reset();
    for (const session of sessions) session.destroy();
    server.close();
  });
  return { connections, sessions };
}

const asking = (path: string, more: Partial<HttpRequest> = {}): HttpRequest => ({
  method: 'GET',
  path,
  headers: {},
  signal: new AbortController().signal,
  ...more,
});

async function textOf(answer: HttpAnswer | undefined): Promise<string> {
  let text = '';
  for await (const chunk of answer?.body ?? []) text += String(chunk);
  return text;
}

void t.test('requests beyond the server’s limit of concurrent streams get another connection', async (test) => {
  const held: ServerHttp2Stream[] = [];
  const { connections, sessions } = await start(test, 3, (stream, path) => {
    stream.respond({ ':status': 200 });
    if (path === '/watch') held.push(stream.resume());
    else stream.end(path);
  });
  const texts = await Promise.all(['/a', '/b', '/c'].map(async (path) => textOf(await connections.send(asking(path)))));
  test.strictSame(texts, ['/a', '/b', '/c']);
  test.equal(sessions.length, 1);
  await Promise.all(Array.from({ length: 7 }, () => connections.send(asking('/watch'))));
  test.equal(held.length, 7, 'no watch waits for another to end');
  test.equal(sessions.length, 3);
});

void t.test('an aborted request is cancelled at the server, and does not affect others', async (test) => {
  const open = new Map<string, ServerHttp2Stream>();
  const { connections } = await start(test, 100, (stream, path) => {
    open.set(path, stream);
    if (path !== '/silent') stream.respond({ ':status': 200 });
  });
  const abort = new AbortController();
  const silent = connections.send(asking('/silent', { signal: abort.signal }));
  const watch = await connections.send(asking('/watch', { signal: abort.signal }));
  const other = await connections.send(asking('/other'));
  await eventually('all requests have arrived', () => open.size === 3);
  abort.abort(new Error('enough'));
  await test.rejects(silent, /enough/);
  await test.rejects(textOf(watch), /enough/);
  await eventually('the server sees the abort', () => open.get('/watch')?.destroyed === true);
  test.equal(open.get('/watch')?.rstCode, constants.NGHTTP2_CANCEL);
  open.get('/other')?.end('fine');
  test.equal(await textOf(other), 'fine');
});

void t.test('a request fails with NotSentError only if the server cannot have processed it', async (test) => {
  const { connections, sessions } = await start(test, 100, (stream, path) => {
    if (path === '/refused') stream.close(constants.NGHTTP2_REFUSED_STREAM);
    else if (path === '/broken') stream.session?.destroy();
    else if (path === '/cut') {
      stream.respond({ ':status': 200 });
      stream.write('half', () => stream.destroy(new Error('a fault')));
    } else stream.respond({ ':status': 204 }, { endStream: true });
  });
  const post = { method: 'POST', body: '{}' };
  await test.rejects(connections.send(asking('/refused', post)), NotSentError);
  const broken: unknown = await connections.send(asking('/broken', post)).catch((error: unknown) => error);
  test.ok(broken instanceof Error && !(broken instanceof NotSentError), 'the server may have processed it', { broken });
  await test.rejects(textOf(await connections.send(asking('/cut'))), 'a truncated response is an error');
  test.equal((await connections.send(asking('/again')))?.statusCode, 204, 'a new connection is opened');
  test.equal(sessions.length, 2);
});

void t.test('an incomplete response is an error, whichever side ends the connection', async (test) => {
  const { connections, sessions } = await start(test, 100, (stream) => {
    stream.respond({ ':status': 200 });
    stream.write('half');
  });
  const ways = { client: () => connections.reset(), server: () => sessions.at(-1)?.destroy() };
  for (const [side, end] of Object.entries(ways)) {
    const answer = await connections.send(asking('/'));
    const chunks = answer!.body[Symbol.asyncIterator]();
    test.equal(String((await chunks.next()).value), 'half');
    const next = chunks.next();
    end();
    await test.rejects(next, `the ${side} ends the connection`);
  }
});

void t.test('after GOAWAY, open requests finish and new ones use a new connection', async (test) => {
  const held: ServerHttp2Stream[] = [];
  const { connections, sessions } = await start(test, 100, (stream, path) => {
    stream.respond({ ':status': 200 });
    if (path === '/slow') held.push(stream);
    else stream.end(path);
  });
  const slow = await connections.send(asking('/slow'));
  sessions[0]?.goaway(constants.NGHTTP2_NO_ERROR, 1);
  await eventually('a new connection', async () => {
    await textOf(await connections.send(asking('/next')));
    return sessions.length === 2;
  });
  held[0]?.end('done');
  test.equal(await textOf(slow), 'done');
});

void t.test('bodies and header values arrive intact', async (test) => {
  const users: string[] = [];
  const { connections } = await start(test, 100, (stream, _path, headers) => {
    users.push(Buffer.from(String(headers['impersonate-user']), 'latin1').toString('utf8'));
    stream.respond({ ':status': 200 });
    stream.pipe(stream);
  });
  const user = { 'impersonate-user': 'Jürgen Ćosić' };
  for (const body of ['', 'ü', 'x'.repeat(16_384), 'y'.repeat(3_000_000)]) {
    const answer = await connections.send(asking('/echo', { method: 'POST', body, headers: user }));
    test.ok((await textOf(answer)) === body, `${body.length} characters`);
  }
  test.strictSame(new Set(users), new Set([user['impersonate-user']]));
});

void t.test('a request to a closed port fails with NotSentError', async (test) => {
  const connections = new Http2Connections(
    'https://127.0.0.1:1',
    { servers: [] },
    () => createSecureContext(),
    systemClock,
  );
  await test.rejects(connections.send(asking('/')), { name: 'NotSentError', message: /ECONNREFUSED/ });
  connections.close();
  await test.rejects(connections.send(asking('/')), { name: 'NotSentError', message: /closed/ });
});

void t.test('after each handshake timeout, the next handshake gets more time, up to a limit', async (t) => {
  const silent = createServer((socket) => socket.resume().on('error', () => {}));
  await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
  t.teardown(() => silent.close());
  const url = `https://127.0.0.1:${(silent.address() as AddressInfo).port}`;
  const limitsMs: number[] = [];
  const after: Clock['after'] = (ms, action) => {
    limitsMs.push(ms);
    return systemClock.after(10, action);
  };
  const connections = new Http2Connections(url, { servers: [url] }, createSecureContext, { after } as Clock);
  for (let i = 0; i < 4; i++) await t.rejects(connections.send(asking('/')), /no connection to/);
  t.strictSame(limitsMs, [3000, 6000, 9000, 9000]);
});
