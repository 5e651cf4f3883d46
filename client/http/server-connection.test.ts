import { once } from 'node:events';
import { createSecureServer, type ServerHttp2Session, type ServerHttp2Stream } from 'node:http2';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { createSecureContext } from 'node:tls';
import t, { type Test } from 'tap';
import { TestClock } from '../../base/testing/test-clock.ts';
import { TestCa } from '../../testing/certificates.ts';
import { ServerConnection } from './server-connection.ts';

async function portOf(test: Test, server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  test.teardown(() => void server.close());
  return (server.address() as AddressInfo).port;
}

/** Starts a server that allows one request per connection, a relay in front of it, and a client. */
async function start(test: Test) {
  const ca = await TestCa.make();
  const server = createSecureServer({ ...(await ca.issue('CN=server')), settings: { maxConcurrentStreams: 1 } });
  const sessions: ServerHttp2Session[] = [];
  const writers: (() => void)[] = [];
  server.on('session', (session) => sessions.push(session));
  server.on('stream', (stream: ServerHttp2Stream, headers) => {
    stream.on('error', () => {}).respond({ ':status': 200 }, { endStream: headers[':path'] !== '/watch' });
    writers.push(() => stream.write('event'));
  });
  const port = await portOf(test, server);
  const links: Socket[] = [];
  const relay = createServer((socket) => {
    const link = connect(port, '127.0.0.1');
    links.push(link);
    socket.pipe(link).pipe(socket);
    for (const each of [socket, link]) test.teardown(() => void each.destroy());
    for (const each of [socket, link]) each.on('error', () => {});
  });
  const url = `https://127.0.0.1:${await portOf(test, relay)}`;
  const clock = new TestClock();
  const context = createSecureContext({ ca: ca.cert });
  const client = new ServerConnection(url, { servers: [url] }, () => context, clock);
  test.teardown(() => client.close());
  const get = async (path: string, signal = new AbortController().signal) => {
    const { body } = await client.send({ method: 'GET', path, headers: {}, signal }, false);
    return body[Symbol.asyncIterator]();
  };
  return { client, clock, get, sessions, writers, silence: (index: number) => links[index]?.unpipe() };
}

void t.test('a silent connection is closed while another one to the same server keeps working', async (t) => {
  const { client, clock, get, writers, silence } = await start(t);
  let isAbandoned = false;
  client.begin({ abandon: () => (isAbandoned = true) });
  const stale = await get('/watch');
  const live = await get('/watch');
  silence(0);
  const noticed = t.rejects(stale.next(), /does not answer any more/);
  for (let second = 0; second < 12; second++) {
    clock.advance(1000);
    writers[1]?.();
    await live.next();
    client.heard();
  }
  await noticed;
  t.notOk(isAbandoned);
});

void t.test('a silent connection is closed although each request times out before a probe is due', async (t) => {
  const { client, clock, get, sessions, silence } = await start(t);
  await get('/');
  silence(0);
  for (let attempt = 0; attempt < 4; attempt++) {
    const end = client.begin({ abandon() {} });
    const abort = new AbortController();
    const failed = t.rejects(get('/', abort.signal));
    clock.advance(3000);
    abort.abort();
    await failed;
    end();
  }
  await get('/');
  t.equal(sessions.length, 2);
});
