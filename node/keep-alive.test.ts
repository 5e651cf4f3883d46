import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import t, { type Test } from 'tap';
import { systemClock } from '../base/clock.ts';
import { silentLog } from '../base/log.ts';
import { serveUnix } from '../base/net/unix-socket.ts';
import { TestCa } from '../testing/certificates.ts';
import { eventually } from '../testing/eventually.ts';
import { freePort } from '../testing/ports.ts';
import { KubeletServer } from './kubelet/server/kubelet-server.ts';
import { Forwarder } from './proxy/forwarder.ts';
import { startOutwardRelay } from './router/outward-relay.ts';
import { startRelay } from './router/relay.ts';

const host = '127.0.0.1';
const skip = process.platform !== 'linux' && 'needs /proc';
const hex = (port = 0): string => port.toString(16).toUpperCase().padStart(4, '0');

/** Waits until the other end of this connection has a keepalive timer, which /proc/net/tcp shows as timer 02. */
async function untilProbed({ localPort, remotePort }: Socket): Promise<void> {
  const row = new RegExp(`:${hex(remotePort)} \\w+:${hex(localPort)} 01 \\S+ 02:`);
  await eventually('the peer has a keepalive timer', () => row.test(readFileSync('/proc/net/tcp', 'utf8')));
}

async function clientOf(t: Test, port: number): Promise<Socket> {
  const client = connect(port, host).on('error', () => {});
  t.teardown(() => void client.destroy());
  await once(client, 'connect');
  return client;
}

void t.test('the router’s relays probe their clients, so that vanished pods free their slots', { skip }, async (t) => {
  const socket = join(t.testdir(), 's');
  const silent = await serveUnix(createServer(), socket);
  t.teardown(() => silent.stop());
  const starts = [
    (port: number) => startRelay({ addresses: [{ host, port }], socket }),
    (port: number) => startOutwardRelay(socket, [{ host, port }]),
  ];
  for (const start of starts) {
    const port = await freePort();
    const relay = await start(port);
    t.teardown(() => relay.stop());
    await t.resolves(untilProbed(await clientOf(t, port)));
  }
});

void t.test('the userspace proxy probes clients and endpoints', { skip }, async (t) => {
  const port = await freePort();
  const endpoint = createServer().listen(port, host);
  t.teardown(() => void endpoint.close());
  await once(endpoint, 'listening');
  const accepted = once(endpoint, 'connection') as Promise<[Socket]>;
  const nodePort = await freePort();
  const forwarder = new Forwarder(['IPv4'], silentLog);
  t.teardown(() => forwarder.stop());
  await forwarder.write([], {
    services: [{ spec: { type: 'NodePort', clusterIP: 'fd00::1', ports: [{ port: 80, nodePort }] } }],
    slicesOf: () => [{ addressType: 'IPv4', ports: [{ port }], endpoints: [{ addresses: [host] }] }],
    view: { isSimulated: () => false },
  } as never);
  await t.resolves(untilProbed(await clientOf(t, nodePort)));
  const [served] = await accepted;
  await t.resolves(untilProbed(served.on('error', () => {})));
});

void t.test('a kubelet probes its clients', { skip }, async (t) => {
  const pair = await (await TestCa.make()).issue('CN=n1');
  const server = new KubeletServer({ ...pair, port: 0, clock: systemClock, log: silentLog } as never);
  await server.listen();
  const client = await clientOf(t, server.port);
  await t.resolves(untilProbed(client));
  client.destroy();
  await server.close();
});
