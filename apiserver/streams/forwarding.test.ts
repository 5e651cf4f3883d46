import { once } from 'node:events';
import type { IncomingHttpHeaders, IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import { connect } from 'node:http2';
import { Agent, createServer, request } from 'node:https';
import type { AddressInfo } from 'node:net';
import type { Duplex } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import t from 'tap';
import { dialUpgrade } from '../../base/http/upgrade-tunnel.ts';
import { silentLog } from '../../base/log.ts';
import { seededRandom } from '../../base/random.ts';
import { startTestServer } from '../../testing/api-server.ts';
import { eventually } from '../../testing/eventually.ts';

interface Message {
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

const random = seededRandom(1);
const pick = <T>(...choices: T[]): T => choices[random.below(choices.length)]!;
const bytes = (): string => String.fromCharCode(...Array.from({ length: 8 }, () => 0x80 + random.below(0x80)));
const names = ['content-type', 'content-disposition', 'etag', 'x-any'];
const randomHeaders = (): IncomingHttpHeaders =>
  Object.fromEntries(names.filter(() => pick(true, false)).map((name) => [name, pick('a/b', 'no type', bytes())]));
const compared = ({ headers, body }: Message): unknown[] => [
  body,
  ...[...names, 'set-cookie'].map((name) => headers[name]),
];

void t.test('the proxy keeps the method, the body and the bytes of end-to-end headers', async (t) => {
  const errors: unknown[] = [];
  const log = Object.assign(Object.create(silentLog) as typeof silentLog, {
    error: (fields: unknown) => errors.push(fields),
  });
  const server = await startTestServer({ log });
  t.teardown(() => server.stop());
  const tls = { ca: server.ca.cert, ...(await server.ca.issue('O=system:masters,CN=ada')) };
  let received: (Message & { method?: string }) | undefined;
  let answer: Message;
  let closes = 0;
  const backend = createServer(tls, (asked, response) => {
    const respond = (body: Buffer): void => {
      received = { method: asked.method, headers: asked.headers, body: body.toString('latin1') };
      response.writeHead(200, { ...answer.headers, connection: 'x-hop', 'x-hop': '1' });
      response.end(Buffer.from(answer.body, 'latin1'));
    };
    if (asked.url === '/endless') response.on('close', () => closes++).write('x');
    else void buffer(asked).then(respond);
  });
  backend.on('upgrade', ({ url = '', headers }: IncomingMessage, socket: Duplex) => {
    const fields = `connection: Upgrade\r\nupgrade: echo\r\nx-any: ${String(headers['x-any'])}`;
    socket.on('error', () => {}).end(`HTTP/1.1 ${url.slice(1)} X\r\n${fields}\r\n\r\n`, 'latin1');
  });
  await once(backend.listen(0, '127.0.0.1'), 'listening');
  const status = {
    addresses: [{ type: 'InternalIP', address: '127.0.0.1' }],
    daemonEndpoints: { kubeletEndpoint: { Port: (backend.address() as AddressInfo).port } },
  };
  await server.admin.request('POST', '/api/v1/nodes', { body: { metadata: { name: 'n' }, status } });
  const path = '/api/v1/nodes/n/proxy/';
  const agent = new Agent({ ...tls, keepAlive: true });
  const session = connect(server.url, tls).on('error', () => {});
  t.teardown(() => {
    agent.destroy();
    session.destroy();
    backend.close().closeAllConnections();
  });

  async function send(isHttp2: boolean, method: string, headers: OutgoingHttpHeaders, body: string): Promise<Message> {
    const call = isHttp2
      ? session.request({ ':method': method, ':path': path, ...headers }, { endStream: false })
      : request(`${server.url}${path}`, { agent, method, headers: { ...headers, 'transfer-encoding': 'chunked' } });
    call.write(Buffer.from(body, 'latin1')); // with `end(body)`, Node.js itself would corrupt Content-Disposition
    call.end();
    const [head] = (await once(call, 'response')) as [IncomingMessage & IncomingHttpHeaders];
    const text = (await buffer(isHttp2 ? (call as Duplex) : head)).toString('latin1');
    return { headers: isHttp2 ? head : head.headers, body: text };
  }

  for (let i = 0; i < 40; i++) {
    const isHttp2 = i % 2 === 0;
    const method = pick('GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS');
    const sent = { headers: randomHeaders(), body: pick('', bytes()) };
    answer = {
      headers: { ...randomHeaders(), 'set-cookie': [bytes(), 'a=b, c'] },
      body: method === 'HEAD' ? '' : bytes(),
    };
    const got = await send(isHttp2, method, sent.headers, sent.body);
    t.strictSame(
      [received?.method, compared(received!), compared(got), got.headers['x-hop']],
      [method, compared(sent), compared(answer), undefined],
      `${method} over HTTP/${isHttp2 ? 2 : 1.1}`,
    );
  }

  for (const [code, expected] of [
    [101, 101],
    [403, 403],
    [200, 500],
    [302, 500],
  ]) {
    const headers = { connection: 'Upgrade', upgrade: 'echo', 'x-any': bytes() };
    const url = new URL(`${server.url}${path}${code}`);
    const got = await dialUpgrade({ url, method: 'GET', headers, tls, timeoutMs: 60_000 });
    const head = got.kind === 'upgraded' ? got.answer : got.body;
    t.strictSame([head.statusCode, head.headers['x-any']], [expected, expected === 500 ? undefined : headers['x-any']]);
    (got.kind === 'upgraded' ? got.socket : head).destroy();
  }

  const endless = session.request({ ':path': `${path}endless` });
  await once(endless, 'data');
  endless.close();
  endless.destroy();
  await eventually('the backend sees the client leave', () => closes === 1);
  t.strictSame(errors, [], 'a client that leaves is no error');
});
