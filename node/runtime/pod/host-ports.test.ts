import { createSocket, Socket } from 'node:dgram';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { connect, createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { mock } from 'node:test';
import t from 'tap';
import { eventually } from '../../../testing/eventually.ts';
import { freePort } from '../../../testing/ports.ts';
import { protocolNumber } from '../../cri/types.ts';
import { HostPorts } from './host-ports.ts';

void t.test('a UDP host port keeps answering new clients when its flow table is full', async (t) => {
  const hostIp = '127.0.0.1';
  const pod = createSocket('udp4').on('message', (message, { port }) => pod.send(message, port, hostIp));
  await once(pod.bind(0, hostIp), 'listening');
  const ports = new HostPorts('', undefined);
  t.teardown(() => {
    pod.close();
    return ports.closeAll();
  });
  const hostPort = await freePort();
  await ports.open(
    'p',
    [hostIp],
    [{ protocol: protocolNumber['UDP']!, hostIp, hostPort, containerPort: pod.address().port }],
  );
  const queries = Array.from({ length: 1200 }, (_, number) => String(number));
  const answers: string[] = [];
  for (const query of queries) {
    const client = createSocket('udp4').unref();
    client.send(query, hostPort, hostIp);
    answers.push(String((await once(client, 'message', { signal: AbortSignal.timeout(30_000) }))[0]));
    client.close();
  }
  t.strictSame(answers, queries);
});

void t.test('a TCP host port recovers after its relay has failed to start, or has died', async (t) => {
  const hostIp = '127.0.0.1';
  const pod = createServer((socket) => socket.end('a'));
  await once(pod.listen(0, hostIp), 'listening');
  const folder = t.testdir();
  const ports = new HostPorts(folder, 'mock');
  const { PATH } = process.env;
  process.env['PATH'] = folder;
  t.teardown(() => {
    process.env['PATH'] = PATH;
    pod.close();
    return ports.closeAll();
  });
  const hostPort = await freePort();
  const containerPort = (pod.address() as AddressInfo).port;
  await ports.open('p', [hostIp], [{ protocol: protocolNumber['TCP']!, hostIp, hostPort, containerPort }]);
  const answer = (): Promise<string> => text(connect(hostPort, hostIp)).catch(() => '');
  t.equal(await answer(), '', 'nsenter is missing');
  writeFileSync(join(folder, 'nsenter'), '#!/bin/sh\necho $$ > "$0.pid"; shift; exec "$@"', { mode: 0o755 });
  t.equal(await answer(), 'a');
  process.kill(Number(readFileSync(join(folder, 'nsenter.pid'), 'utf8')), 'SIGKILL');
  await eventually('a new relay answers', async () => (await answer()) === 'a');
});

void t.test('a UDP host port that is in use leaves no socket open', async (t) => {
  const hostIp = '127.0.0.1';
  const other = createSocket('udp4');
  await once(other.bind(0, hostIp), 'listening');
  t.teardown(() => void other.close());
  const close = mock.method(Socket.prototype, 'close');
  t.teardown(() => close.mock.restore());
  const mapping = { protocol: protocolNumber['UDP']!, hostIp, hostPort: other.address().port, containerPort: 53 };
  await t.rejects(new HostPorts('', undefined).open('p', [hostIp], [mapping]), /EADDRINUSE/);
  t.equal(close.mock.callCount(), 1);
});

void t.test('a UDP host port opens on an IPv4 address for a pod that has only IPv6', async (t) => {
  const ports = new HostPorts('', undefined);
  t.teardown(() => ports.closeAll());
  const hostPort = await freePort();
  const mapping = { protocol: protocolNumber['UDP']!, hostIp: '127.0.0.1', hostPort, containerPort: 53 };
  await t.resolves(ports.open('p', ['::1'], [mapping]));
});
