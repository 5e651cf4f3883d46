import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import { createSocket, type Socket as UdpSocket } from 'node:dgram';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect, createServer, type AddressInfo, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { hasIpv6Loopback } from '../../../base/testing/ipv6.ts';
import { socketIn } from '../../../base/net/unix-socket.ts';
import { eventually } from '../../../testing/eventually.ts';
import { freePorts } from '../../../testing/ports.ts';
import { serveConnect } from '../../../node/router/connect-server.ts';
import { dial, dialThrough } from '../../../node/router/dial.ts';
import type { HostPort } from '../../../node/ports/plan-host-ports.ts';
import { PortRequests } from '../../../node/ports/port-requests.ts';
import { servePorts } from './port-socket.ts';
import { listenUdp } from './udp-port.ts';

// the path of t.testdir() is too long for a socket on macOS
const runDir = mkdtempSync(join(tmpdir(), 'kuorum-ports-'));
t.teardown(() => rmSync(runDir, { recursive: true, force: true }));

const listening = (server: Server, port = 0): Promise<number> =>
  new Promise((resolve) => server.listen(port, '127.0.0.1', () => resolve((server.address() as AddressInfo).port)));

/** Connects to a local port, and returns what the server sends; undefined if the connection fails. */
const responseAt = (port: number, host = '127.0.0.1'): Promise<string | undefined> =>
  new Promise((resolve) => {
    const socket = connect({ port, host });
    let text = '';
    socket.on('data', (chunk) => (text += String(chunk)));
    socket.on('error', () => resolve(undefined));
    socket.on('end', () => resolve(text));
  });

void t.test(
  'the balancer opens and closes ports on request, reports ports in use, and keeps ports open when its client leaves',
  async (t) => {
    const service = createServer({ allowHalfOpen: true }, (client) => client.on('error', () => {}).end('hello'));
    const inside = await listening(service);
    const other = createServer();
    const taken = await listening(other);
    t.teardown(() => [service, other].map((server) => server.close()));
    const [first = 0, second = 0, reserved = 0] = await freePorts(3);
    const options = {
      dial: ({ port }: HostPort['to']) => dial({ host: '127.0.0.1', port }),
      isReserved: (port: number) => port === reserved,
    };
    let balancer = await servePorts({ runDir }, options);
    t.teardown(() => balancer.stop());
    let losses = 0;
    const newClient = (): PortRequests => {
      const client = new PortRequests(socketIn(runDir, 'ports'), () => losses++);
      t.teardown(() => client.close());
      return client;
    };
    const client = newClient();
    const to = { port: inside };

    const refused = await client.ask([first, taken, reserved].map((port) => ({ port, to })));
    t.strictSame(refused, { [taken]: 'EADDRINUSE', [reserved]: 'EADDRINUSE' });
    t.strictSame(await client.ask(), refused, 'a request without ports changes nothing');
    t.equal(await responseAt(first), 'hello');
    if (hasIpv6Loopback) t.equal(await responseAt(first, '::1'), 'hello', 'also over IPv6');
    t.strictSame(await client.ask([{ port: second, to }]), {});
    t.equal(await responseAt(second), 'hello');
    t.equal(await responseAt(first), undefined, 'a port that is no longer wanted closes');
    t.equal(await responseAt(first, '::1'), undefined);

    client.close();
    await eventually('the client knows that its connection ended', () => losses === 1);
    t.equal(await responseAt(second), 'hello', 'ports outlive the client');
    const next = newClient();
    t.strictSame(
      await next.ask([{ port: second, to: { port: taken } }]),
      {},
      'the next client changes a port’s target',
    );
    t.strictSame(await next.ask([{ port: second, to }]), {});

    await balancer.stop();
    await eventually('the client knows that the balancer ended', () => losses === 2);
    t.equal(await responseAt(second), undefined);
    await t.rejects(next.ask([]), { message: 'the balancer is not running' });
    balancer = await servePorts({ runDir }, options);
    t.strictSame(await next.ask([{ port: second, to }]), {});
    t.equal(await responseAt(second), 'hello', 'a restarted balancer opens the ports again');
  },
);

/** Sends `text` from `client` to a local UDP port, and returns the reply. */
const echoed = (client: UdpSocket, port: number, text: string): Promise<string> =>
  new Promise((resolve) => {
    client.once('message', (answer) => resolve(String(answer)));
    client.send(text, port, '127.0.0.1');
  });

void t.test('the balancer forwards datagrams to a node, and routes each reply to its client', async (t) => {
  const service = createSocket('udp4');
  service.on('message', (text, from) => service.send(`${String(text)} from ${from.port}`, from.port, from.address));
  await new Promise<void>((resolve) => service.bind(0, '127.0.0.1', resolve));
  const node = await serveConnect({ socket: socketIn(runDir, 'node-1'), dial, passesUdp: true });
  const balancer = await servePorts(
    { runDir },
    {
      dial: (to, protocol) =>
        dialThrough(socketIn(runDir, 'node-1'), { host: '127.0.0.1', ...to }, '', protocol === 'UDP' ? 'udp' : 'tcp'),
      isReserved: () => false,
    },
  );
  const asker = new PortRequests(socketIn(runDir, 'ports'), () => {});
  const clients = [createSocket('udp4'), createSocket('udp4')] as const;
  t.teardown(async () => {
    for (const socket of [...clients, service]) socket.close();
    asker.close();
    await balancer.stop();
    await node.stop();
  });
  const [port = 0] = await freePorts(1);
  t.strictSame(await asker.ask([{ port, protocol: 'UDP', to: { port: service.address().port } }]), {});
  const [first, second] = await Promise.all(clients.map((client, i) => echoed(client, port, `hello ${i}`)));
  t.match([first, second], [/^hello 0 from \d+$/, /^hello 1 from \d+$/]);
  t.equal(await echoed(clients[0], port, 'hello 0'), first, 'a client keeps its source port');
  t.equal(
    (await asker.ask([{ port: service.address().port, protocol: 'UDP', to: { port } }]))[
      `${service.address().port}/udp`
    ],
    'EADDRINUSE',
  );
  const other = createSocket('udp4');
  t.teardown(() => void other.close());
  other.on('message', (_, from) => other.send('other', from.port, from.address));
  await once(other.bind(0, '127.0.0.1'), 'listening');
  for (const [target, answer] of [
    [service, /^hi from/],
    [other, /^other$/],
  ] as const) {
    t.strictSame(await asker.ask([{ port, protocol: 'UDP', to: { port: target.address().port } }]), {});
    t.match(await echoed(clients[0], port, 'hi'), answer, 'a flow follows the target');
  }
});

void t.test('listenUdp closes its socket if the port is in use', async (t) => {
  const other = createSocket('udp4');
  t.teardown(() => void other.close());
  await once(other.bind(0, '127.0.0.1'), 'listening');
  let isClosed = false;
  const follow = (message: unknown): void =>
    void (message as { socket: UdpSocket }).socket.once('close', () => (isClosed = true));
  subscribe('udp.socket', follow);
  const opening = listenUdp({ host: '127.0.0.1', port: other.address().port }, () =>
    Promise.reject(new Error('unused')),
  );
  unsubscribe('udp.socket', follow);
  await t.rejects(opening, { code: 'EADDRINUSE' });
  await eventually('the socket is closed', () => isClosed);
});
