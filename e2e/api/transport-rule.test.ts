/**
 * Tests the rule for all HTTP transports: a valid request gets its answer, and a finished or abandoned one leaks
 * nothing.
 */
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { connect } from 'node:tls';
import v8 from 'node:v8';
import t from 'tap';
import { MemoryEtcd } from '../../apiserver/testing/memory-etcd.ts';
import { startTestServer } from '../../testing/api-server.ts';
import { HttpReply } from '../../apiserver/transport/http-reply.ts';
import { http1Client, http2Client, perform, stages } from '../../apiserver/transport/testing/raw-calls.ts';
import type { Call, RawClient } from '../../apiserver/transport/testing/raw-calls.ts';
import { sleep } from '../../base/clock.ts';
import { silentLog } from '../../base/log.ts';
import { seededRandom, type Random } from '../../base/random.ts';
import { eventually } from '../../testing/eventually.ts';
import { startBalancer } from '../../cluster/balancer/balancer.ts';

t.setTimeout(600_000); // only catches a hang; busy machines are slow

const seed = Number(process.env['KUORUM_SEED'] ?? 1);
const callsOfClient = Number(process.env['KUORUM_CALLS'] ?? 120);
const configMaps = '/api/v1/namespaces/default/configmaps';
const sizes = [0, 100, 16_000, 20_000, 64_000, 70_000, 300_000];
const sizeMax = 3_000_000;

// delay the store's reads, so that clients can disconnect before their answers begin
const store = new MemoryEtcd().client();
const range: typeof store.range = (request) => sleep(8).then(() => store.range(request));
const api = await startTestServer({
  etcdClient: { ...store, range },
  tokenFile: { name: 'tokens.csv', text: 'secret,ada,1,"system:masters"' },
});
const backends = [{ port: api.server.port, isRemote: false, isPaused: () => false }];
const place = { host: '127.0.0.1', port: 0 };
const balancer = await startBalancer({ ...place, backends: () => backends, ca: api.ca.cert, log: silentLog });
t.teardown(() => Promise.all([balancer.stop(), api.stop()]));
const byCertificate = { ca: api.ca.cert, ...(await api.ca.issue('O=system:masters,CN=ada')) };
const byToken = { ca: api.ca.cert, token: 'secret' };
await api.admin.request('POST', configMaps, { body: { metadata: { name: 'a' }, data: { a: 'a'.repeat(900_000) } } });

const pick = <T>(random: Random, values: readonly T[]): T => values[random.below(values.length)]!;

/**
 * Returns a call, and a string that its answer must contain. The server echoes the body of an access review, so a large
 * request also gets a large answer.
 */
function randomCall(random: Random): { call: Call; code: number; echo: string } {
  const leavesAfter = random.below(3) === 0 ? pick(random, stages) : undefined;
  const read = {
    method: 'GET',
    body: Buffer.alloc(0),
    hasLength: true,
    readsSlowly: random.below(4) === 0,
    leavesAfter,
  };
  const kind = random.below(10);
  if (leavesAfter !== undefined && kind < 5) {
    return { call: { ...read, path: `${configMaps}?watch=1` }, code: 200, echo: '' };
  }
  if (kind === 0) return { call: { ...read, path: configMaps }, code: 200, echo: 'a'.repeat(900_000) };
  if (kind === 1) return { call: { ...read, method: 'HEAD', path: '/livez' }, code: 200, echo: '' };
  const size = random.below(12) === 0 ? sizeMax - random.below(sizeMax / 2) : pick(random, sizes) + random.below(500);
  const name = String(random.next()).padEnd(size, '.');
  const body = Buffer.from(JSON.stringify({ spec: { resourceAttributes: { name } } }));
  const path = '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews';
  return { call: { ...read, method: 'POST', path, body, hasLength: random.below(3) > 0 }, code: 201, echo: name };
}

/** Returns the calls that got a wrong answer. */
async function useClient(client: RawClient, random: Random): Promise<string[]> {
  const wrong: string[] = [];
  for (let i = 0; i < callsOfClient; i++) {
    const { call, code, echo } = randomCall(random);
    const title = `call ${i}, ${call.method} of ${call.body.length} bytes`;
    try {
      const answer = await perform(client, call);
      if (answer === undefined || (answer.code === code && answer.body.includes(echo))) continue;
      wrong.push(`${title}: ${answer.code} ${answer.body.toString('utf8', 0, 200)}`);
    } catch (error) {
      wrong.push(`${title}: ${String(error)}`);
    }
  }
  return wrong;
}

async function openRequests(): Promise<number> {
  const { text } = await api.admin.request('GET', '/metrics');
  const gauges = text.match(/(?<=^apiserver_(longrunning|current_inflight)_requests\{.*\} )\S+/gm) ?? [];
  // subtract the request for the metrics itself
  return gauges.reduce((sum, value) => sum + Math.abs(Number(value)), 0) - 1;
}

/** Counts the requests still on the heap after a garbage collection. An open connection may keep its last request. */
const heldRequests = (): number =>
  (v8 as unknown as { queryObjects(of: unknown, options: object): number }).queryObjects(HttpReply, {
    format: 'count',
  });

const clients = Object.entries({ 'HTTP/1.1': http1Client, 'HTTP/2': http2Client }).flatMap(([version, clientOf]) =>
  Object.entries({ directly: api.server.port, 'through the balancer': balancer.port }).map(([way, port]) => ({
    title: `${version} ${way}`,
    connect: () => [clientOf(port, byCertificate), clientOf(port, byToken)],
  })),
);

for (const [i, { title, connect }] of clients.entries()) {
  await t.test(`${title}: valid requests get their answers, and abandoned ones end (seed ${seed})`, async (t) => {
    const both = connect();
    const wrong = await Promise.all(both.map((client, k) => useClient(client, seededRandom(seed * 100 + i * 2 + k))));
    t.strictSame(wrong.flat(), []);
    await eventually('no request is open', async () => (await openRequests()) === 0);
    for (const client of both) client.close();
  });
}

const head = (method: string, path: string, length = 0): string =>
  `${method} ${path} HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer secret\r\nContent-Length: ${length}\r\n`;

await t.test('HTTP/1.1: a large request that arrives during a large answer gets its own answer', async (t) => {
  const body = JSON.stringify({ metadata: { name: 'b' }, data: { b: 'b'.repeat(200_000) } });
  const list = `${head('GET', `${configMaps}/a`)}\r\n`;
  const socket = connect({ ...place, port: api.server.port, ca: api.ca.cert });
  // the answers to these requests are larger than the socket buffers of both sides
  socket.write(list.repeat(12));
  await once(socket, 'readable');
  await sleep(200);
  socket.write(`${head('POST', configMaps, body.length)}Connection: close\r\n\r\n${body}`);
  await sleep(200);
  const codes = (await text(socket)).match(/(?<=HTTP\/1\.1 )\d+/g);
  t.strictSame(codes, [...Array.from({ length: 12 }, () => '200'), '201']);
});

await t.test('HTTP/1.1: pipelined watches end when their connection closes', async () => {
  const socket = connect({ ...place, port: api.server.port, ca: api.ca.cert });
  socket.write(`${head('GET', `${configMaps}?watch=1`)}\r\n`.repeat(20));
  await eventually('all 20 watches are open', async () => (await openRequests()) === 20);
  socket.destroy();
  await eventually('no request is open', async () => (await openRequests()) === 0);
});

await t.test('the heap retains none of the finished requests', async (t) => {
  t.ok(heldRequests() <= 3, `${heldRequests()} requests are still on the heap`);
});
