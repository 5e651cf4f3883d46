import { once } from 'node:events';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer, type AddressInfo, type Server } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import t from 'tap';
import { silentLog } from '../../base/log.ts';
import { eventually } from '../../testing/eventually.ts';
import { freePort } from '../../testing/ports.ts';
import { forwardedPorts } from './forwarded-ports.ts';
import { Forwarder } from './forwarder.ts';
import { play, namespacesMissing as skip } from './testing/play-in-namespaces.ts';

const expected = {
  'the routes of a killed proxy are removed': '10.96.0.50',
  'no route stays after a stop': '',
  'each endpoint answers': 'a,b',
  'the node itself reaches the Service': 'a,b',
  'a node port': 'a',
  'other ports are refused': 'ECONNREFUSED',
  'internalTrafficPolicy: Local': 'a',
  'ClientIP affinity: number of endpoints': '1',
  'an external IP': 'a',
  'an external IP of this node': 'a',
  'another node keeps an address that is an external IP': 'x',
  'an API server keeps an address that is an external IP': 'r',
  'this node keeps an address that was an external IP': 'node',
  'a UDP flow reaches the endpoint': 'a',
  'a UDP flow moves to the new endpoint': 'b',
  'a Service without endpoints refuses UDP': 'ECONNREFUSED',
  'a Service without endpoints refuses TCP': 'ECONNREFUSED',
};

void t.test('Services are reachable without nftables', { skip, timeout: 300_000 }, async (t) => {
  const seen = (await play('play-forwarder.ts')) as Record<string, string>;
  for (const [name, wanted] of Object.entries(expected)) t.equal(seen[name], wanted, name);
});

void t.test('a node port that was busy opens once it is free', async (t) => {
  const listen = async (server: Server): Promise<number> => {
    t.teardown(() => void server.close());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return (server.address() as AddressInfo).port;
  };
  const other = createServer();
  const nodePort = await listen(other);
  const port = await listen(createServer((socket) => socket.end('a')));
  const service = { spec: { type: 'NodePort', clusterIP: 'fd00::1', ports: [{ port: 80, nodePort }] } };
  const slice = { addressType: 'IPv4', ports: [{ port }], endpoints: [{ addresses: ['127.0.0.1'] }] };
  const forwarder = new Forwarder(['IPv4'], silentLog);
  t.teardown(() => forwarder.stop());
  await forwarder.write([], {
    services: [service],
    slicesOf: () => [slice],
    view: { isSimulated: () => false },
  } as never);
  other.close();
  const answer = (): Promise<string> => text(connect(nodePort, '127.0.0.1')).catch(() => '');
  await t.resolves(eventually('the endpoint answers', async () => (await answer()) === 'a'));
});

void t.test('of two Services that claim the same port, the first in name order gets it', async (t) => {
  const nodePort = await freePort();
  const ports = new Map<string, number>();
  for (const name of ['a', 'b']) {
    const server = createServer((socket) => socket.end(name));
    t.teardown(() => void server.close());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    ports.set(name, (server.address() as AddressInfo).port);
  }
  const spec = { type: 'NodePort', clusterIP: 'fd00::1', ports: [{ port: 80, nodePort }] };
  const endpoints = [{ addresses: ['127.0.0.1'] }];
  const forwarder = new Forwarder(['IPv4'], silentLog);
  t.teardown(() => forwarder.stop());
  for (const names of ['ab', 'ba']) {
    await forwarder.write([], {
      services: names.split('').map((name) => ({ metadata: { name }, spec })),
      slicesOf: ({ metadata }: { metadata: { name: string } }) => [
        { addressType: 'IPv4', ports: [{ port: ports.get(metadata.name) }], endpoints },
      ],
      view: { isSimulated: () => false },
    } as never);
    t.equal(await text(connect(nodePort, '127.0.0.1')), 'a', names);
  }
});

void t.test('with ClientIP affinity, clients keep their endpoints when an endpoint is added', async (t) => {
  const nodePort = await freePort();
  const slices: object[] = [];
  for (const name of ['a', 'b', 'c', 'd']) {
    const server = createServer((socket) => socket.end(name));
    t.teardown(() => void server.close());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const { port } = server.address() as AddressInfo;
    slices.push({ addressType: 'IPv4', ports: [{ port }], endpoints: [{ addresses: ['127.0.0.1'] }] });
  }
  const spec = { clusterIP: 'fd00::1', sessionAffinity: 'ClientIP', ports: [{ port: 80, nodePort }] };
  const forwarder = new Forwarder(['IPv4'], silentLog);
  t.teardown(() => forwarder.stop());
  const clients = Array.from({ length: 30 }, (_, i) => `127.0.0.${i + 1}`);
  const answersWith = async (count: number): Promise<string[]> => {
    const view = { isSimulated: () => false };
    await forwarder.write([], { services: [{ spec }], slicesOf: () => slices.slice(0, count), view } as never);
    return Promise.all(
      clients.map((localAddress) => text(connect({ host: '127.0.0.1', port: nodePort, localAddress }))),
    );
  };
  const before = await answersWith(3);
  t.equal(new Set(before).size, 3);
  t.strictSame(await answersWith(4), before);
});

void t.test('the node port of a dual-stack Service opens for both families', async (t) => {
  const nodePort = await freePort();
  const ports = ['TCP', 'UDP'].map((protocol) => ({ protocol, port: 80, nodePort }));
  // with empty `clusterIPs`, the forwarder adds no routes to this machine
  const service = { spec: { type: 'NodePort', clusterIP: 'fd00::1', clusterIPs: [], ports } };
  const slices = [
    { addressType: 'IPv4', ports, endpoints: [{ addresses: ['127.0.0.1'] }] },
    { addressType: 'IPv6', ports, endpoints: [{ addresses: ['::1'] }] },
  ];
  const errors: string[] = [];
  const log = { debug: ({ error }: { error: string }) => errors.push(error) };
  const forwarder = new Forwarder(['IPv4', 'IPv6'], log as never);
  t.teardown(() => forwarder.stop());
  await forwarder.write([], {
    services: [service],
    slicesOf: () => slices,
    view: { isSimulated: () => false },
  } as never);
  t.notMatch(errors.join(), 'EADDRINUSE');
});

void t.test('the built-in nameserver keeps its cluster IP while CoreDNS has no endpoints', (t) => {
  const ports = [{ port: 53, protocol: 'UDP' }];
  const view = { nodeName: 'n', zone: '', podCidrs: [], isSimulated: () => false, answeredElsewhere: ['10.96.0.10'] };
  const hostsOf = (clusterIP: string, ...podIps: string[]): string[] => {
    const slice = { addressType: 'IPv4', ports, endpoints: podIps.map((ip) => ({ addresses: [ip] })) };
    return forwardedPorts({ spec: { clusterIP, ports } }, [slice], 'IPv4', view).map(({ host }) => host);
  };
  t.strictSame(hostsOf('10.96.0.10'), []);
  t.strictSame(hostsOf('10.96.0.10', '10.244.1.3'), ['10.96.0.10']);
  t.strictSame(hostsOf('10.96.0.11'), ['10.96.0.11'], 'other Services without endpoints refuse connections');
  t.end();
});

void t.test('the route to a Service is added at the next write if `ip` fails or cannot start', async (t) => {
  const folder = t.testdir({ input: '', fails: '' });
  const script = 'cd "${0%/*}"; if [ -e fails ]; then echo no memory >&2; exit 1; fi; cat >>input';
  writeFileSync(join(folder, 'ip'), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const { PATH } = process.env;
  t.teardown(() => void (process.env['PATH'] = PATH));
  const forwarder = new Forwarder(['IPv4'], silentLog);
  const services = [{ spec: { clusterIP: '10.96.0.7', ports: [{ port: 80 }] } }];
  const write = (): Promise<void> => forwarder.write([], { services, slicesOf: () => [], view: {} } as never);
  process.env['PATH'] = `${folder}:${'/:'.repeat(1_000_000)}`;
  await t.rejects(write(), /E2BIG/);
  process.env['PATH'] = folder;
  await t.rejects(write(), new Error('ip: no memory'));
  rmSync(join(folder, 'fails'));
  await write();
  t.match(readFileSync(join(folder, 'input'), 'utf8'), /^route replace local 10\.96\.0\.7\/32 /);
  writeFileSync(join(folder, 'fails'), '');
  await t.resolves(forwarder.stop(), 'a failure does not keep the next proxy from starting');
});
