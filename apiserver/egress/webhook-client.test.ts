import { once } from 'node:events';
import { createServer, type IncomingMessage, type RequestListener } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import t, { type Test } from 'tap';
import { TestCa } from '../../testing/certificates.ts';
import { eventually } from '../../testing/eventually.ts';
import { Egress } from './egress.ts';
import { WebhookClient } from './webhook-client.ts';

const timeoutMs = 20_000;

async function serve(t: Test, answer: RequestListener, pair?: { cert: string; key: string }): Promise<string> {
  const server = pair === undefined ? createServer(answer) : createTlsServer(pair, answer);
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.teardown(() => {
    server.closeAllConnections();
    server.close();
  });
  return `${pair === undefined ? 'http' : 'https'}://127.0.0.1:${(server.address() as AddressInfo).port}/x`;
}

void t.test('a webhook from a kubeconfig can use plain HTTP, and gets the headers and the timeout', async (t) => {
  const asked: IncomingMessage[] = [];
  const url = await serve(t, (request, response) => {
    asked.push(request);
    response.end('{"a":1}');
  });
  const target = { url, identity: () => ({ authorization: 'Bearer t' }) };
  t.strictSame(await new WebhookClient(new Egress()).ask(target, {}, 1500), { a: 1 });
  t.match(asked, [
    {
      url: '/x?timeout=1.5s',
      method: 'POST',
      headers: { authorization: 'Bearer t', 'content-type': 'application/json', 'user-agent': 'kube-apiserver' },
    },
  ]);
});

void t.test('a 429 or 503 with Retry-After in seconds is retried, up to ten times', async (t) => {
  const answers: [code: number, retryAfter?: string][] = [];
  let asked = 0;
  const url = await serve(t, (_request, response) => {
    asked++;
    const [code, retryAfter] = answers.shift() ?? [200];
    response.writeHead(code, retryAfter === undefined ? {} : { 'retry-after': retryAfter }).end('{}');
  });
  const client = new WebhookClient(new Egress());
  const cases: Record<string, [answers: [number, string?][], calls: number, code: number]> = {
    '429, then 503, then success': [[[429, '0'], [503, '0'], [200]], 3, 200],
    'Retry-After as a date is not retried': [[[503, 'Thu, 01 Jan 2026 00:00:00 GMT']], 1, 503],
    'an error without Retry-After': [[[500]], 1, 500],
    'a 404 with Retry-After is not retried': [[[404, '0']], 1, 404],
    'retries stop after ten': [Array.from({ length: 20 }, () => [503, '0']), 11, 503],
  };
  for (const [name, [script, calls, code]] of Object.entries(cases)) {
    answers.splice(0, answers.length, ...script);
    asked = 0;
    const result = client.send({ url }, '{}', timeoutMs);
    await (code === 200 ? t.resolves(result, name) : t.rejects(result, { name: 'WebhookCallFailure', code }, name));
    t.equal(asked, calls, `${name}: calls`);
  }
  answers.splice(0, answers.length, [503, '60']);
  await t.rejects(client.send({ url }, '{}', 100), { message: 'context deadline exceeded' }, 'retries time out');
});

void t.test('a call does not fail because the server has closed an idle connection', async (t) => {
  const held: Socket[] = [];
  const url = await serve(t, ({ socket }, response) => {
    if (!held.includes(socket)) held.push(socket);
    response.end('{}');
  });
  const client = new WebhookClient(new Egress());
  for (let i = 1; i <= 5; i++) {
    await t.resolves(client.ask({ url }, {}, timeoutMs));
    t.equal(held.length, i);
    held.at(-1)?.destroy();
  }
});

void t.test('close aborts running calls and refuses new ones', async (t) => {
  const client = new WebhookClient(new Egress());
  const url = await serve(t, () => client.close());
  await t.rejects(client.ask({ url }, {}, timeoutMs), { message: `Post "${url}?timeout=20s": the server is stopping` });
  await t.rejects(client.ask({ url }, {}, timeoutMs), /the server is stopping/);
});

void t.test('a server’s certificate must match the server name, unless TLS verification is off', async (t) => {
  const ca = await TestCa.make();
  const url = await serve(
    t,
    (_request, response) => response.end('{}'),
    await ca.issue('CN=hook', { names: ['hook.example'] }),
  );
  const client = new WebhookClient(new Egress());
  const foreign = { url, ca: ca.cert, serverName: 'other.example' };
  await t.rejects(client.ask(foreign, {}, timeoutMs), /x509: certificate is valid for .*, not other\.example$/);
  await t.resolves(client.ask({ ...foreign, serverName: 'hook.example' }, {}, timeoutMs));
  await t.resolves(client.ask({ url, insecure: true }, {}, timeoutMs));
});

void t.test('calls share a TLS connection, but not with a target that expects another name', async (t) => {
  const ca = await TestCa.make();
  const sockets = new Set<Socket>();
  const answer: RequestListener = ({ socket }, response) => (sockets.add(socket), response.end('{}'));
  const url = await serve(t, answer, await ca.issue('CN=hook', { names: ['hook.ns.svc', '127.0.0.1'] }));
  const endpoint = { host: '127.0.0.1', port: Number(new URL(url).port) };
  const client = new WebhookClient(new Egress());
  for (const target of [{ url }, { url: 'https://hook.ns.svc:443/x', endpoint }]) {
    sockets.clear();
    for (let i = 0; i < 5; i++) await client.send({ ...target, ca: ca.cert }, '{}', timeoutMs);
    t.equal(sockets.size, 1, target.url);
  }
  for (const other of [
    { url, serverName: '192.0.2.1' },
    { url: 'https://other.ns.svc:443/x', endpoint },
  ])
    await t.rejects(client.send({ ...other, ca: ca.cert }, '{}', timeoutMs), /valid for .*hook.ns.svc.*, not /);
});

void t.test('a stuck webhook does not block another one on its server', async (t) => {
  let stuck = 0;
  const url = await serve(
    t,
    (request, response) => void (request.url?.includes('stuck') ? stuck++ : response.end('{}')),
  );
  const client = new WebhookClient(new Egress());
  const calls = Promise.allSettled(
    Array.from({ length: 100 }, () => client.send({ url: `${url}/stuck` }, '', 600_000)),
  );
  await eventually('all calls have arrived', () => stuck === 100);
  t.equal(await client.send({ url }, '', timeoutMs), '{}');
  client.close();
  await calls;
});
