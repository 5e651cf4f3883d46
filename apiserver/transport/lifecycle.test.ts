import { once } from 'node:events';
import { connect as connectHttp2 } from 'node:http2';
import { request as httpsRequest } from 'node:https';
import { text } from 'node:stream/consumers';
import { connect as connectTls } from 'node:tls';
import { gunzipSync } from 'node:zlib';
import t from 'tap';
import { sleep } from '../../base/clock.ts';
import { eventually } from '../../testing/eventually.ts';
import { TestCa } from '../../testing/certificates.ts';
import { fakeContext } from '../testing/fake-context.ts';
import { startTestServer } from '../../testing/api-server.ts';
import { serve } from './testing/serve.ts';
import { requestDeadline } from '../request/request-deadline.ts';
import type { ReplyStream } from '../request/reply.ts';
import { http1Client, http2Client } from './testing/raw-calls.ts';

void t.test('requestDeadline fails slow requests with 504, except watches', async (t) => {
  const stage = requestDeadline(30);
  const slow = (): Promise<void> => sleep(10_000);
  const late = {
    code: 504,
    reason: 'Timeout',
    message: 'Timeout: request did not complete within the allotted timeout',
  };
  await t.rejects(stage(fakeContext({ info: { resource: 'pods' } }), slow), late);
  await t.rejects(stage(fakeContext({ path: '/x?timeout=5ms' }), slow), late, 'the timeout parameter applies too');
  await t.rejects(
    stage(fakeContext({ path: '/x?timeout=1h' }), slow),
    late,
    'the timeout parameter is capped at the limit',
  );
  await t.rejects(stage(fakeContext({ path: '/x?timeout=soon' }), slow), {
    code: 400,
    message: /^invalid timeout specified in the request URL/,
  });
  await stage(fakeContext({ info: { resource: 'pods', verb: 'watch' } }), () => sleep(60));
  await stage(fakeContext({ path: '/x' }), () => Promise.resolve());
  t.pass('watches have no deadline');
});

void t.test('HttpServer’s compression and GOAWAY', async (t) => {
  const ca = await TestCa.make();
  const large = JSON.stringify({ data: 'x'.repeat(200_000) });
  const server = await serve(t, ca, {
    goawayChance: 1,
    handle: async (ctx) => ctx.reply.send(200, 'application/json', ctx.info.path === '/large' ? large : '{}'),
  });

  const get = (path: string, encoding: string): Promise<{ encoding: string | undefined; body: Buffer; vary: string }> =>
    new Promise((resolve, reject) => {
      const headers = { 'accept-encoding': encoding };
      const request = httpsRequest({ port: server.port, path, headers, ca: ca.cert, agent: false }, (response) => {
        const chunks: Buffer[] = [];
        response.on('data', (chunk: Buffer) => chunks.push(chunk));
        response.on('end', () =>
          resolve({
            encoding: response.headers['content-encoding'],
            body: Buffer.concat(chunks),
            vary: String(response.headers.vary),
          }),
        );
      });
      request.once('error', reject);
      request.end();
    });

  await t.test('large responses are compressed if the client supports it', async (t) => {
    const compressed = await get('/large', 'deflate, gzip;q=1.0, *;q=0.5');
    t.equal(compressed.encoding, 'gzip');
    t.match(compressed.vary, /Accept-Encoding/);
    t.equal(gunzipSync(compressed.body).toString(), large);
    for (const encoding of ['identity', 'gzip;q=0', 'xgzip']) {
      const plain = await get('/large', encoding);
      t.equal(plain.encoding, undefined, encoding);
      t.equal(plain.body.toString(), large);
    }
    t.equal((await get('/small', 'gzip')).encoding, undefined, 'small responses are not compressed');
  });

  await t.test('with goawayChance, a client gets its response and then a GOAWAY', async (t) => {
    const session = connectHttp2(`https://127.0.0.1:${server.port}`, { ca: ca.cert });
    t.teardown(() => session.destroy());
    const goaway = once(session, 'goaway');
    const stream = session.request({ ':path': '/small' });
    const [headers] = (await once(stream, 'response')) as [Record<string, unknown>];
    t.equal(headers[':status'], 200);
    stream.resume();
    const [code] = (await goaway) as [number];
    t.equal(code, 0);
  });
});

void t.test('a stopping server fails /readyz, but serves requests during its shutdown delay', async (t) => {
  const server = await startTestServer({ shutdownDelayMs: 5000 });
  const { admin } = server;
  const stopping = server.server.stop(200);
  await eventually('it is not ready any more', async () => (await admin.request('GET', '/readyz')).status === 500);
  t.equal((await admin.request('GET', '/livez')).status, 200);
  t.equal((await admin.request('GET', '/api/v1/namespaces')).status, 200, 'requests are still answered');
  await stopping;
  await t.rejects(admin.request('GET', '/livez'));
  await server.stop();
});

void t.test('a stopping server ends watches and ignores later writes to them, but lets lists finish', async (t) => {
  const ca = await TestCa.make();
  const cases = [http1Client, http2Client].flatMap((clientOf) => [true, false].map((watch) => ({ clientOf, watch })));
  for (const { clientOf, watch } of cases) {
    let stream: ReplyStream | undefined;
    const server = await serve(t, ca, {
      handle: async ({ reply }) => void (stream = reply.stream(200, 'text/plain')),
    });
    const client = clientOf(server.port, { ca: ca.cert });
    const { request, answer } = client.begin('GET', `/api/v1/pods?watch=${watch}`, {});
    request.end();
    const { body } = await answer;
    const closed = server.close(30_000);
    stream?.write(Buffer.from('rest'));
    stream?.end();
    t.equal(await text(body), watch ? '' : 'rest', `${clientOf.name}, watch=${watch}`);
    client.close();
    await closed;
  }
});

void t.test('a HEAD request for a watch gets its headers, and frees the connection', async (t) => {
  const { server, admin, ca, stop } = await startTestServer();
  t.teardown(stop);
  for (const connect of [http1Client, http2Client]) {
    const client = connect(server.port, { ca: ca.cert, ...(await ca.issue('O=system:masters,CN=admin')) });
    for (const path of ['/api/v1/configmaps?watch=1', '/api/v1/watch/configmaps', '/version']) {
      const { request, answer } = client.begin('HEAD', path, { 'content-length': '0' });
      request.end();
      const { code, body } = await answer;
      t.strictSame([code, await text(body)], [200, ''], `${connect.name} ${path}`);
    }
    client.close();
  }
  await eventually('no watch is left', async () => {
    const metrics = (await admin.request('GET', '/metrics')).text;
    return !/^apiserver_longrunning_requests\{.*"configmaps".*\} [1-9]/m.test(metrics);
  });
});

void t.test('a handler that gives up after a HEAD response has ended leaves the connection open', async (t) => {
  const ca = await TestCa.make();
  const cuts: (() => void)[] = [];
  const server = await serve(t, ca, {
    handle: async ({ reply }) => {
      // the second request arrives before the first handler gives up
      for (const cut of cuts.splice(0)) cut();
      reply.stream(200, 'text/plain').end();
      cuts.push(() => reply.cut());
    },
  });
  const socket = connectTls({ host: '127.0.0.1', port: server.port, ca: ca.cert });
  socket.write('HEAD / HTTP/1.1\r\nhost: x\r\n\r\n');
  await once(socket, 'readable');
  socket.write('GET / HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n');
  t.strictSame((await text(socket)).match(/^HTTP.*OK/gm), ['HTTP/1.1 200 OK', 'HTTP/1.1 200 OK']);
});
