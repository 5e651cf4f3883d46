import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { createServer, request, type IncomingHttpHeaders, type IncomingMessage } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import { connect, createServer as createTcpServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import t from 'tap';
import { hasIpv6Loopback } from '../../../base/testing/ipv6.ts';
import { silentLog } from '../../../base/log.ts';
import { createKubeClient } from '../../../client/kube-client.ts';
import { endpointSlices, ingresses, services } from '../../../client/resources.ts';
import { FakeApiServer } from '../../../client/testing/fake-api-server.ts';
import { freePortBlock } from '../../../testing/ports.ts';
import { dial } from '../../../node/router/dial.ts';
import type { HostPort } from '../../../node/ports/plan-host-ports.ts';
import type { Layout } from '../../state/layout/layout.ts';
import { createCa } from '../../../base/crypto/certificate.ts';
import { namesPortOf, serveNamesPort } from './names-port.ts';
import { passRequest } from './pass-request.ts';
import { NamedServices } from './serve-names.ts';

interface Answer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

async function textOf(stream: IncomingMessage): Promise<string> {
  let text = '';
  for await (const chunk of stream) text += String(chunk);
  return text;
}

interface Question {
  /** 127.0.0.1 by default */
  readonly host?: string;
  readonly method?: string;
  readonly path?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

const ask = (port: number, host: string, options: Question = {}, body?: string): Promise<Answer> =>
  new Promise((resolve, reject) => {
    const headers = { host, ...options.headers };
    const incoming = request({ host: '127.0.0.1', port, agent: false, ...options, headers }, (answer) => {
      const { statusCode: status = 0, headers } = answer;
      textOf(answer).then((text) => resolve({ status, headers, text }), reject);
    });
    incoming.on('error', reject);
    incoming.end(body);
  });

const listening = (server: Server): Promise<number> =>
  new Promise((resolve) => server.listen(0, '127.0.0.1', () => resolve((server.address() as AddressInfo).port)));

/** Starts a backend that describes each request in its response, and echoes data after an upgrade. */
async function startBackend(): Promise<{ server: Server; port: number }> {
  const server = createServer((incoming, answer) => {
    void (async () => {
      const body = await textOf(incoming);
      const { method, url, headers } = incoming;
      answer.writeHead(201, { 'set-cookie': ['a=1', 'b=2'], 'x-name': 'résumé' });
      answer.end(Buffer.from(JSON.stringify({ method, url, headers, body })));
    })();
  });
  server.on('upgrade', (incoming, socket: Socket) => {
    socket.write(
      `HTTP/1.1 101 Switching Protocols\r\nupgrade: ${incoming.headers.upgrade}\r\nconnection: upgrade\r\n\r\n`,
    );
    socket.pipe(socket);
  });
  return { server, port: await listening(server) };
}

void t.test('Services are reachable by name under .localhost, and cross-site requests are refused', async (t) => {
  const backend = await startBackend();
  const { cert, key } = await createCa('controller', 1);
  const controller = createSecureServer({ cert, key }, ({ socket, headers }, answer) => {
    answer.end(`${(socket as TLSSocket).servername} ${headers.host}`);
  });
  const ports = new Map([
    ['10.96.0.7', backend.port],
    ['10.96.0.9', await listening(controller)],
  ]);
  const api = new FakeApiServer([services, ingresses, endpointSlices]);
  const client = createKubeClient({ servers: [await api.listen()] });
  const create = (name: string, clusterIP: string): unknown =>
    client.resource(services).create({
      metadata: { name, namespace: 'shop' },
      spec: { type: 'ClusterIP', clusterIP, ports: [{ port: 80 }] },
    });
  await create('web', '10.96.0.7');
  const runDir = join(t.testdir(), 'run');
  mkdirSync(runDir);
  const layout = { runDir, config: { port: await freePortBlock(1) } } as Layout;
  const start = () =>
    serveNamesPort(layout, silentLog, (port) => {
      const dialed = ({ host = '' }: HostPort['to']): Promise<Socket> => {
        const port = ports.get(host);
        return port === undefined ? Promise.reject(new Error('refused')) : dial({ host: '127.0.0.1', port });
      };
      const nodes = () => [
        { name: 'node-1', addresses: ['127.0.0.1'], podCidr: '10.244.1.0/24', kind: 'simulated' as const },
      ];
      return Promise.resolve(new NamedServices({ client, port, dial: dialed, nodes, log: silentLog }));
    });
  let balancer = await start();
  t.teardown(async () => {
    await balancer.stop();
    await client.close();
    await api.close();
    backend.server.close();
    controller.close();
  });
  const port = namesPortOf(layout) ?? 0;
  t.equal(port, layout.config.port + 1);

  const host = `web.shop.localhost:${port}`;
  const posted = await ask(
    port,
    host,
    { method: 'POST', path: '/a?b=c', headers: { 'x-own': '1', te: 'trailers' } },
    'text',
  );
  t.equal(posted.status, 201);
  t.strictSame(posted.headers['set-cookie'], ['a=1', 'b=2']);
  const { headers, ...rest } = JSON.parse(posted.text) as { headers: IncomingHttpHeaders };
  t.strictSame(rest, { method: 'POST', url: '/a?b=c', body: 'text' });
  t.hasStrict(headers, { host, 'x-own': '1', 'x-forwarded-host': host, 'x-forwarded-for': '127.0.0.1' });
  t.notOk('te' in headers, 'hop-by-hop headers are not forwarded');
  t.equal(posted.headers['x-name'], 'résumé');
  const upload = { method: 'PUT', headers: { 'content-length': '4', 'content-disposition': 'name=a' } };
  t.match(
    (await ask(port, host, upload, 'text')).text,
    /"content-disposition".*"content-length"/,
    'the length is last',
  );
  const offer = { method: 'POST', headers: { upgrade: 'h2c', connection: 'Upgrade' } };
  t.match((await ask(port, host, offer, 'text')).text, '"body":"text"', 'an offer of HTTP/2 is declined');

  const echoed = await new Promise<string>((resolve, reject) => {
    const incoming = request({ host: '127.0.0.1', port, headers: { host, upgrade: 'echo', connection: 'Upgrade' } });
    incoming.on('error', reject).on('upgrade', (_answer, socket: Socket) => {
      socket.once('data', (chunk) => {
        resolve(String(chunk));
        socket.destroy();
      });
      socket.write('hello');
    });
    incoming.end();
  });
  t.equal(echoed, 'hello', 'a WebSocket upgrade is forwarded');
  if (hasIpv6Loopback) t.equal((await ask(port, host, { host: '::1' })).status, 201, 'browsers try ::1 first');

  const status = { loadBalancer: { ingress: [{ ip: '127.9.9.9' }] } };
  await client.resource(services).create({
    metadata: { name: 'controller', namespace: 'shop' },
    spec: { type: 'LoadBalancer', clusterIP: '10.96.0.9', ports: [{ port: 80 }, { port: 443 }] },
    status,
  });
  await client.resource(ingresses).create({
    metadata: { name: 'secure', namespace: 'shop' },
    spec: { tls: [{ hosts: ['secure.example'] }], rules: [{ host: 'secure.example' }] },
    status,
  });
  const secure = await ask(port, 'secure.example.localhost');
  t.equal(secure.text, 'secure.example secure.example', 'TLS hosts reach the ingress controller by HTTPS');

  for (const foreign of ['evil.example', 'web.shop.localhost.evil.example'])
    t.equal((await ask(port, foreign)).status, 403, foreign);

  const ofPage = { headers: { origin: 'https://evil.example' } };
  t.equal((await ask(port, host, ofPage)).status, 403, 'pages of other sites cannot send requests');

  await create('new', '10.96.0.8');
  await client.resource(ingresses).create({
    metadata: { name: 'odd', namespace: 'shop' },
    spec: { rules: [{ host: '<script>&"', http: { paths: [] } }] },
  });
  const list = await ask(port, `nobody.shop.localhost:${port}`, { headers: { accept: 'text/html' } });
  t.equal(list.status, 404);
  t.match(list.text, `<a href="http://new.shop.localhost:${port}/">`);
  t.notMatch(list.text, '<script>');
  t.match(list.text, '&lt;script&gt;&amp;&quot;');

  const endpoint = { addresses: ['10.244.1.2'], nodeName: 'node-1', conditions: { ready: true } };
  const label = { 'kubernetes.io/service-name': 'new' };
  await client.resource(endpointSlices).create({
    metadata: { name: 'new-1', namespace: 'shop', labels: label },
    addressType: 'IPv4',
    endpoints: [endpoint],
    ports: [{ port: 80 }],
  });
  const silent = await ask(port, 'new.shop.localhost');
  t.equal(silent.status, 503);
  t.match(silent.text, 'The pods of Service shop/new are simulated');

  await balancer.stop();
  const other = createServer();
  await new Promise<void>((resolve) => other.listen(port, '127.0.0.1', resolve));
  balancer = await start();
  t.not(namesPortOf(layout), port, 'a different port is used while another program has the original one');
  await balancer.stop();
  await new Promise((resolve) => other.close(resolve));
  balancer = await start();
  t.equal(namesPortOf(layout), port, 'the original port is used again once it is free');
});

const looseResponses: readonly (readonly [what: string, response: string, status: number, text: RegExp])[] = [
  ['header lines without CR, as from CGI scripts', 'HTTP/1.1 200 OK\r\nContent-Type: text/plain\n\nhi', 200, /^hi$/],
  [
    'chunks and a Content-Length',
    'HTTP/1.1 200 OK\r\nContent-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nhi\r\n0\r\n\r\n',
    200,
    /^hi$/,
  ],
  ['a control character in a header', 'HTTP/1.1 200 OK\r\nA: \x01\r\n\r\nhi', 502, /^The Service's response/],
  ['a control character in the status line', 'HTTP/1.1 200 \x01\r\n\r\nhi', 502, /^The Service's response/],
  ['another protocol', '-ERR unknown command\r\n', 502, /^The Service's response is not valid HTTP/],
];
for (const [what, response, status, text] of looseResponses) {
  void t.test(`a response with ${what} gets the status ${status}`, async (t) => {
    const backend = createTcpServer((socket) => socket.on('error', () => {}).once('data', () => socket.end(response)));
    const target = { host: '127.0.0.1', port: await listening(backend) };
    const api = new FakeApiServer([services, ingresses, endpointSlices]);
    const client = createKubeClient({ servers: [await api.listen()] });
    const spec = { clusterIP: '10.96.0.7', ports: [{ port: 80 }] };
    await client.resource(services).create({ metadata: { name: 'web', namespace: 'shop' }, spec });
    const names = new NamedServices({ client, port: 80, dial: () => dial(target), nodes: () => [], log: silentLog });
    const server = createServer((incoming, answer) => void names.serve(incoming, answer));
    t.teardown(async () => {
      server.close();
      backend.close();
      await names.stop();
      await client.close();
      await api.close();
    });
    t.match(await ask(await listening(server), 'web.shop.localhost'), { status, text });
  });
}

void t.test('an upload fails at once if its client disconnected while the balancer was connecting', async (t) => {
  const incoming = Object.assign(new PassThrough(), { rawHeaders: [], headers: { 'content-length': '9' }, socket: {} });
  const response = new PassThrough().destroy();
  await once(response, 'close');
  await t.rejects(passRequest(incoming.destroy() as never, response as never, new PassThrough() as never), /has left/);
});

void t.test('if no API server answers, the error page says so instead of reporting a missing Service', async (t) => {
  const api = new FakeApiServer([services, ingresses, endpointSlices]);
  const client = createKubeClient({ servers: [await api.listen()] });
  const dialed = () => Promise.reject(new Error('not dialed'));
  const names = new NamedServices({ client, port: 80, dial: dialed, nodes: () => [], log: silentLog });
  const server = createServer((incoming, answer) => void names.serve(incoming, answer));
  const port = await listening(server);
  t.teardown(async () => {
    server.close();
    await names.stop();
    await client.close();
  });
  t.equal((await ask(port, 'web.shop.localhost')).status, 404);
  await api.close();
  t.match(await ask(port, 'web.shop.localhost'), { status: 502, text: /Cannot read the Services of this cluster/ });
});

void t.test('the port outlives a client that resets while the handler loads, and retries a failed load', async (t) => {
  const layout = { runDir: t.testdir(), config: { port: -1 } } as Layout; // -1 makes it listen on any free port
  let loads = 0;
  const names = await serveNamesPort(layout, silentLog, async () => {
    if (++loads === 1) {
      await once(first.resetAndDestroy(), 'close');
      await once(send('not HTTP'), 'close'); // by now the server has seen the reset
      first.emit('failed');
    }
    throw new Error('a certificate is missing');
  });
  t.teardown(() => names.stop());
  function send(head: string): Socket {
    const socket = connect(namesPortOf(layout)!, '127.0.0.1').resume();
    socket.write(`${head}\r\n\r\n`);
    return socket;
  }
  const upgrade = 'GET / HTTP/1.1\r\nhost: localhost\r\nconnection: upgrade\r\nupgrade: websocket';
  const first: Socket = send(upgrade);
  await once(first, 'failed');
  await once(send(upgrade), 'close');
  t.equal(loads, 2);
});

void t.test('an upgraded connection still gets its answer after the client has half-closed it', async (t) => {
  const layout = { runDir: t.testdir(), config: { port: -1 } } as Layout;
  const handler: Pick<NamedServices, 'upgrade' | 'stop'> = {
    async upgrade(_, client) {
      await once(client.resume(), 'end');
      setImmediate(() => client.end('answer'));
    },
    stop: () => Promise.resolve(),
  };
  const names = await serveNamesPort(layout, silentLog, () => Promise.resolve(handler as NamedServices));
  t.teardown(() => names.stop());
  for (const host of hasIpv6Loopback ? ['127.0.0.1', '::1'] : ['127.0.0.1']) {
    const socket = connect(namesPortOf(layout)!, host);
    socket.end('GET / HTTP/1.1\r\nhost: localhost\r\nconnection: upgrade\r\nupgrade: echo\r\n\r\n');
    t.equal((await socket.toArray()).join(''), 'answer', host);
  }
});
