import { createSocket, type Socket as UdpSocket } from 'node:dgram';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import { connect } from 'node:net';
import { decode, encode, type Answer, type RecordType } from 'dns-packet';
import t from 'tap';
import type { Test } from 'tap';
import type { Service } from '../../api/types/core-v1.ts';
import { seededRandom } from '../../base/random.ts';
import { freePorts } from '../../testing/ports.ts';
import { clusterDns } from './cluster-dns.ts';
import type { NameSource } from './cluster-names.ts';
import { answerBytesMax, failureOf, framed, isQuery, isTruncated, messageReader, questionEnd } from './dns-message.ts';
import { startDnsServer, type AnswerQuery, type DnsServer } from './dns-server.ts';

const host = '127.0.0.1';
const zone = 'shop.svc.cluster.local';
const externalNames: Readonly<Record<string, string>> = {
  'long-label': `${'a'.repeat(64)}.example`,
  'one-label': 'a'.repeat(253),
  alias: `n5000.${zone}`,
};

/** A Service named `n<count>` is headless and has that many endpoints. */
const source: NameSource = {
  revision: 1,
  service(namespace, name): Service {
    const externalName = externalNames[name];
    const spec = externalName === undefined ? { clusterIP: 'None' } : { type: 'ExternalName', externalName };
    return { metadata: { namespace, name }, spec };
  },
  slicesOf: (_namespace, name) => [
    {
      addressType: 'IPv4',
      ports: [{ name: 'http', port: 80 }],
      endpoints: Array.from({ length: Number(name.slice(1)) || 0 }, (_, i) => ({
        addresses: [`10.${i >> 16}.${(i >> 8) & 255}.${i & 255}`],
      })),
    },
  ],
  hasServicesIn: () => true,
  serviceAt: () => undefined,
  slicesAt: (address) => [
    {
      metadata: { namespace: 'shop', labels: { 'kubernetes.io/service-name': 'a..b' } },
      addressType: 'IPv4',
      endpoints: [{ addresses: [address] }],
    },
  ],
};
const names = clusterDns({ domain: 'cluster.local', source, ready: () => Promise.resolve(true), outside: failureOf });

function queryOf(type: RecordType, name: string, udpPayloadSize?: number): Buffer {
  const additionals = udpPayloadSize === undefined ? [] : [{ type: 'OPT', name: '.', udpPayloadSize } as Answer];
  return encode({ type: 'query', id: 7, questions: [{ type, name }], additionals });
}

type Ask = (query: Buffer) => Promise<Buffer>;

async function serve(t: Test, answer: AnswerQuery): Promise<{ tcp: Ask; udp: Ask }> {
  const [port = 0] = await freePorts(1);
  const server = await startDnsServer([{ host, port }], answer);
  t.teardown(() => server.stop());
  const tcp: Ask = (query) =>
    new Promise((resolve) => connect(port, host).on('data', messageReader(resolve)).end(framed(query)));
  const udp: Ask = async (query) => {
    const socket = createSocket('udp4');
    socket.send(query, port, host);
    const [found] = (await once(socket, 'message')) as [Buffer];
    socket.close();
    return found;
  };
  return { tcp, udp };
}

void t.test('an answer too large for UDP or TCP is truncated between records', async (t) => {
  const { tcp, udp } = await serve(t, names);
  const cases = [
    queryOf('SRV', `n1500.${zone}`),
    queryOf('A', `n70000.${zone}`, 65_535),
    queryOf('A', `alias.${zone}`),
  ];
  for (const query of cases) {
    const whole = await tcp(query);
    t.ok(isTruncated(whole));
    t.ok(whole.length > 65_400 && (decode(whole).answers ?? []).length > 1000);
    const short = await udp(query);
    t.ok(isTruncated(short));
    t.ok(short.length <= answerBytesMax(query) && (decode(short).answers ?? []).length > 0);
  }
});

void t.test('records that point to invalid names are left out', async (t) => {
  const { tcp } = await serve(t, names);
  const cases = [
    queryOf('A', `long-label.${zone}`),
    queryOf('CNAME', `long-label.${zone}`),
    queryOf('CNAME', `one-label.${zone}`),
    queryOf('PTR', '1.0.0.10.in-addr.arpa'),
  ];
  for (const query of cases) t.match(decode(await tcp(query)), { rcode: /^NOERROR$/, answers: { length: 0 } });
});

void t.test('every answer to a damaged query parses, and repeats the question', async (t) => {
  const { tcp } = await serve(t, names);
  const random = seededRandom(1);
  const faults: string[] = [];
  for (let i = 0; i < 500; i++) {
    const prefix = `${'a'.repeat(1 + random.below(63))}.`.repeat(random.below(6));
    const query = queryOf('A', `${prefix}n3.${zone}`, 1232);
    for (let left = random.below(4); left > 0; left--) query[random.below(query.length)] = random.below(256);
    if (!isQuery(query)) continue;
    const answer = await tcp(query);
    decode(answer);
    const end = questionEnd(query);
    if (!answer.subarray(12, end).equals(query.subarray(12, end))) faults.push(query.toString('hex'));
  }
  t.strictSame(faults, []);
});

void t.test('a query gets SERVFAIL if its handler throws or rejects', async (t) => {
  const throws = (): Buffer => {
    throw new Error('broken');
  };
  for (const answer of [throws, () => Promise.reject(new Error('broken'))]) {
    const { tcp, udp } = await serve(t, answer);
    for (const ask of [tcp, udp]) t.hasStrict(decode(await ask(queryOf('A', zone))), { rcode: 'SERVFAIL' });
  }
});

void t.test('a datagram without a source port is ignored', async (t) => {
  const sockets: UdpSocket[] = [];
  const note = (message: unknown): void => void sockets.push((message as { socket: UdpSocket }).socket);
  subscribe('udp.socket', note);
  await serve(t, failureOf).finally(() => unsubscribe('udp.socket', note));
  t.equal(sockets[0]?.emit('message', queryOf('A', zone), { address: host, port: 0 }), true);
});

void t.test('an answer that is ready only after the server has stopped is dropped', async (t) => {
  const [port = 0] = await freePorts(1);
  const client = createSocket('udp4');
  t.teardown(() => void client.close());
  const server: DnsServer = await startDnsServer([{ host, port }], async (query) => {
    await server.stop();
    client.emit('stopped');
    return failureOf(query);
  });
  client.send(queryOf('A', 'slow.example'), port, host);
  await once(client, 'stopped');
  await new Promise(setImmediate);
  t.pass('no unhandled rejection ends the process');
});
