import { fail, ifError } from 'node:assert';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { type AddressInfo, type Socket, connect, createServer } from 'node:net';
import os from 'node:os';
import { join } from 'node:path';
import { buffer, text } from 'node:stream/consumers';
import t, { type Test } from 'tap';
import { silentLog } from '../../base/log.ts';
import { messageOf } from '../../base/message-of.ts';
import { seededRandom } from '../../base/random.ts';
import { eventually } from '../../testing/eventually.ts';
import { mountMissing, smallDisk } from '../../testing/small-disk.ts';
import { type Machines, haltOf, ownMachine, tableFileOf, withOnlyOwnReplicas } from '../state/config/machine-table.ts';
import { writeAddressFile } from './addresses.ts';
import { ensureIdentity, newSecret } from './identity.ts';
import { Link, type LinkOptions, addressFileOf } from './link.ts';
import { answerCall, sendMessage, strangerBytesMax } from './messages.ts';
import { dialMachine, strangersMax } from './port.ts';
import { StreamPool, servePool } from './stream-pool.ts';
import { noteCopy, refusedCopies } from './twins.ts';

const host = '127.0.0.1';
const waitMs = 60_000;
t.setTimeout(10 * waitMs);

/**
 * Starts the links of three machines on loopback. Only machine `a` has a replica. `a` learns the others' addresses only
 * when they connect to it, so they always dial first.
 */
async function threeLinks(t: Test) {
  const folder = t.testdir();
  const identities = await Promise.all(['a', 'b', 'c', 'stranger'].map((name) => ensureIdentity(join(folder, name))));
  const machines = ['a', 'b', 'c'].map((name, i) => ({
    name,
    key: identities[i]!.key,
    replicas: i === 0 ? [1] : [],
    nodes: [i + 1],
    isLearner: false,
    isFirst: i === 0,
  }));
  const table = { id: newSecret(), version: 1, machines, removed: [] };
  const strangers: unknown[] = [];
  const warnings: string[] = [];
  const links: Link[] = [];
  /** Starts a link with the key of machine `i`. */
  const start = async (i: number, name: string, more: Partial<LinkOptions> = {}): Promise<Link> => {
    const dataDir = join(folder, name);
    writeAddressFile(addressFileOf(dataDir), { port: 0, named: [], addresses: links[0]?.addresses ?? [] });
    const link = new Link({
      dataDir,
      host,
      identity: identities[i]!,
      table: { ...table, own: machines[i]!.key },
      silentMs: 2000,
      log: { ...silentLog, warn: (_, message) => void warnings.push(message) },
      serve(socket, from, { service }) {
        if (service === 'echo') socket.pipe(socket);
        else void answerCall(socket, () => `${from.name} asked ${name}`);
      },
      serveStranger: (socket, _, opening) => void (strangers.push(opening), socket.destroy()),
      onChange: () => {},
      ...more,
    });
    await link.start();
    t.teardown(() => link.stop());
    return link;
  };
  for (const [i, { name }] of machines.entries()) links.push(await start(i, name));
  await eventually('all are connected', () => links.every((link) => machines.every((each) => link.isUp(each))), waitMs);
  const [a, b, c] = links as [Link, Link, Link];
  const dialA = (i: number) => dialMachine(identities[i]!, machines[0]!.key, a.addresses[0]!, waitMs);
  return { a, b, c, table, machines, strangers, warnings, folder, dialA, identities, start };
}

void t.test('machines find each other through a third machine, and open streams in both directions', async (t) => {
  const { a, b, c, machines } = await threeLinks(t);
  const ask = (link: Link, to: number) => link.call(machines[to]!, { service: 'who' }, waitMs);
  t.strictSame(await Promise.all([ask(a, 1), ask(b, 0), ask(b, 2), ask(c, 1)]), [
    'a asked b',
    'b asked a',
    'b asked c',
    'c asked b',
  ]);
  const bytes = Buffer.alloc(3_000_000, 'stream');
  const stream = await a.open(machines[1]!, { service: 'echo' });
  t.ok((await buffer(stream.end(bytes))).equals(bytes), 'after its opening message, a stream carries data and EOF');
});

async function listening(t: Test, serve: (socket: Socket) => unknown): Promise<number> {
  const server = createServer({ allowHalfOpen: true }, serve).listen(0, host);
  t.teardown(() => void server.close());
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}

void t.test('streams of a pool reuse one connection, no matter how they end', async (t) => {
  const dial = (port: unknown) => connect({ host, port: Number(port), allowHalfOpen: true }).on('error', () => {});
  const echo = await listening(t, (socket) => socket.pipe(socket));
  const rude = await listening(t, (socket) => socket.resetAndDestroy());
  const far = await listening(t, (connection) => servePool(connection, dial, ifError));
  let dials = 0;
  let target = 0;
  let passed = Promise.resolve();
  const pool = new StreamPool(() => Promise.resolve((dials++, dial(far))), ifError);
  t.teardown(() => pool.close());
  const near = await listening(t, (client) => (passed = pool.pass(client, String(target))));
  const bytes = Buffer.alloc(3_000_000, 'pool');
  for (target of [echo, rude, echo]) {
    const answer = await buffer(dial(near).end(bytes)).catch(() => Buffer.alloc(0));
    t.equal(answer.equals(bytes), target === echo);
    await passed;
  }
  t.equal(dials, 1);
});

void t.test('a removed machine loses its streams, learns of its removal, and gets no other reply', async (t) => {
  const { a, b, c, table, machines, folder, dialA } = await threeLinks(t);
  const streams = await Promise.all([0, 1].map((to) => c.open(machines[to]!, { service: 'echo' })));
  await Promise.all(streams.map((stream) => (stream.write('x'), once(stream, 'data'))));
  const ended = streams.map((stream) => text(stream).catch(() => ''));
  a.adopt({ ...table, version: 2, machines: machines.slice(0, 2), removed: [machines[2]!.key] });
  await Promise.all(ended);
  await eventually('c learns of its removal', () => ownMachine(c.table) === undefined, waitMs);
  t.equal(b.table.version, 2);
  t.equal(JSON.parse(readFileSync(tableFileOf(join(folder, 'b')), 'utf8')).version, 2, 'the table is on disk');
  const socket = await dialA(2);
  sendMessage(socket, { service: 'who' });
  t.equal(await text(socket), '');
});

void t.test('a second machine with the same key is refused and reported, but a restart is accepted', async (t) => {
  const { a, b, c, machines, folder, start } = await threeLinks(t);
  await start(1, 'copy');
  await eventually('the copy has halted', () => haltOf(join(folder, 'copy')) !== undefined, waitMs);
  t.match(haltOf(join(folder, 'copy')), /^this machine has stopped, because b also runs at 127\.0\.0\.1: /);
  const refused = () => ['a', 'c'].flatMap((name) => refusedCopies(join(folder, name)));
  await eventually('another machine reports the copy', () => refused().length > 0, waitMs);
  t.hasStrict(refused()[0], { of: 'b', host });
  t.equal(await a.call(machines[1]!, { service: 'who' }, waitMs), 'a asked b');
  b.stop();
  const again = await start(1, 'again');
  await eventually(
    'b has reconnected',
    () => [a, c].every((link) => link.isUp(machines[1]!)) && again.isUp(machines[0]!),
    waitMs,
  );
  t.strictSame(
    ['b', 'again'].map((name) => haltOf(join(folder, name))),
    [undefined, undefined],
  );
});

void t.test(
  'a machine that `kuorum recover` dropped as lost learns the time of the recovery, and can report that it is alive',
  async (t) => {
    const { a, b, machines, start } = await threeLinks(t);
    for (const link of [a, b]) link.stop();
    const withReplicas = machines.map((machine, i) => ({ ...machine, replicas: i < 2 ? [i + 1] : [] }));
    const before: Machines = { ...a.table, machines: withReplicas };
    const overruledBy: string[] = [];
    const table = withOnlyOwnReplicas(before, Date.now() - 7000);
    const recovered = await start(0, 'a', { table, onOverruled: (name) => void overruledBy.push(name) });
    const ages: number[] = [];
    const former = await start(1, 'b', {
      table: { ...before, own: machines[1]!.key },
      onRecovered: (_, agoMs) => void ages.push(agoMs),
    });
    former.learn(recovered.addresses);
    await eventually('b learns of the recovery', () => ages.length > 0, waitMs);
    t.ok(ages[0]! >= 7000 && ownMachine(former.table) !== undefined, 'b stays in its own machine table');
    await former.overrule(machines[0]!);
    await eventually('a learns that b is still serving', () => overruledBy.join() === 'b', waitMs);
  },
);

void t.test('a machine without replicas cannot change the machine table of other machines', async (t) => {
  const { a, b, table, machines } = await threeLinks(t);
  b.adopt({ ...table, version: 9, machines: machines.slice(0, 2) });
  b.learn([{ key: machines[1]!.key, hosts: [], port: 1, stamp: 7 }]);
  await eventually('a has a newer address record for b', () => a.addresses.some(({ stamp }) => stamp === 8), waitMs);
  t.equal(a.table.version, 1);
});

void t.test('dialing fails if the machine that answers has the wrong key', async (t) => {
  const { a, identities, machines } = await threeLinks(t);
  await t.rejects(dialMachine(identities[3]!, machines[1]!.key, a.addresses[0]!, waitMs), /another machine answers/);
});

void t.test('unknown clients get no reply, whatever they send, and cannot lock machines out', async (t) => {
  const { a, b, machines, strangers, dialA } = await threeLinks(t);
  const random = seededRandom(37);
  const noise = (length: number) => Buffer.from(Array.from({ length }, () => random.below(256)));
  const framed = (body: Buffer, length = body.length) =>
    Buffer.concat([Buffer.from(Uint32Array.of(length).buffer).reverse(), body]);
  const inputs = [
    ...['channel', 'call-back', 'echo'].map((service) => framed(Buffer.from(JSON.stringify({ service, epoch: '' })))),
    ...['null', '7', '{', '['.repeat(8000)].map((json) => framed(Buffer.from(json))),
    framed(Buffer.alloc(0), strangerBytesMax + 1),
    framed(Buffer.alloc(0), 2 ** 32 - 1),
    ...Array.from({ length: 12 }, (_, i) => (i % 2 ? noise(random.below(64)) : framed(noise(random.below(64))))),
  ];
  const answers = inputs.map(async (input) => text((await dialA(3)).end(input)).catch(() => ''));
  t.strictSame([...new Set(await Promise.all(answers))], ['']);
  t.equal(strangers.length, 3, 'only well-formed opening messages reach serveStranger');

  const { port } = a.addresses[0]!;
  const plain = connect(port, host).on('error', () => {});
  await once(plain.end(noise(500)).resume(), 'close').catch(() => {});
  const idle: Socket[] = [];
  for (let i = 0; i < strangersMax + 10; i++) {
    idle.push(
      connect(port, host)
        .on('error', () => {})
        .resume(),
    );
    await once(idle.at(-1)!, 'connect');
  }
  t.equal(await b.call(machines[0]!, { service: 'who' }, waitMs), 'b asked a');
  await eventually('the oldest sockets close', () => idle.slice(0, 10).every(({ destroyed }) => destroyed), waitMs);
  for (const socket of idle) socket.destroy();
});

void t.test('a pool passes on an EOF that arrives before its connection is ready', async (t) => {
  const dial = (port: unknown) => connect({ host, port: Number(port), allowHalfOpen: true }).on('error', () => {});
  const target = await listening(t, (socket) => socket.resume().once('end', () => socket.end('bye')));
  const far = await listening(t, (connection) => servePool(connection, dial, ifError));
  const pool = new StreamPool(() => Promise.resolve(dial(far)), ifError);
  t.teardown(() => pool.close());
  const near = await listening(t, (client) => client.once('end', () => void pool.pass(client, String(target))));
  t.equal(String(await buffer(dial(near).end())), 'bye');
});

void t.test('an invalid first message is logged with its reason, but only if a known machine sends it', async (t) => {
  const { warnings, dialA } = await threeLinks(t);
  const send = async (from: number, bytes: Buffer) => text((await dialA(from)).end(bytes)).catch(() => '');
  await send(3, Buffer.alloc(4)); // a stranger
  await send(1, Buffer.alloc(2)); // the connection ends within a message
  await send(2, Buffer.alloc(4));
  t.strictSame(
    warnings.filter((line) => line.startsWith('closed')),
    ['closed a connection with machine c: a message of 0 bytes is not allowed'],
  );
});

void t.test('both sides of a pool report an invalid frame or message once, but not an ended connection', async (t) => {
  const faults: string[] = [];
  const onFault = (error: unknown) => void faults.push(messageOf(error));
  const dial = (port: unknown) => connect({ host, port: Number(port) }).on('error', () => {});
  const badFrame = Buffer.from('fffffffe00000000', 'hex');
  const frameFault = 'a frame of -2 bytes is not allowed';
  const echo = await listening(t, (socket) => socket.pipe(socket));
  const far = await listening(t, (connection) => servePool(connection, dial, onFault));
  const cases: [title: string, isStreamOpen: boolean, bytes: Buffer, faults: string[]][] = [
    ['an end between streams', false, Buffer.alloc(0), []],
    ['an end within a frame', true, Buffer.alloc(2), []],
    ['an invalid message', false, Buffer.alloc(4), ['a message of 0 bytes is not allowed']],
    ['an invalid frame', true, badFrame, [frameFault]],
  ];
  for (const [title, isStreamOpen, bytes, expected] of cases) {
    const connection = dial(far);
    if (isStreamOpen) sendMessage(connection, { name: echo });
    await text(connection.end(bytes)).catch(() => '');
    t.strictSame(faults.splice(0), expected, title);
  }

  const garbling = await listening(t, (connection) =>
    connection
      .on('error', () => {})
      .resume()
      .end(badFrame),
  );
  await new StreamPool(() => Promise.resolve(dial(garbling)), onFault).pass(dial(echo), 'any');
  t.strictSame(faults, [frameFault], 'an invalid frame from the server');
});

void t.test('the link saves the table and the addresses again after a failed write', async (t) => {
  const { a, table, folder } = await threeLinks(t);
  const files = [tableFileOf(join(folder, 'a')), addressFileOf(join(folder, 'a'))] as const;
  for (const file of files) {
    rmSync(file, { force: true });
    mkdirSync(file); // makes the write fail
  }
  t.throws(() => a.adopt({ ...table, version: 2 }));
  a.learn([{ ...a.addresses[1]!, stamp: 100 }]);
  for (const file of files) rmSync(file, { recursive: true });
  await eventually('both files are written', () => files.every((file) => existsSync(file)));
  t.hasStrict(JSON.parse(readFileSync(files[0], 'utf8')), { version: 2 });
  t.match(readFileSync(files[1], 'utf8'), /"stamp": 100/);
});

void t.test('a machine halts even if its disk is full', { skip: mountMissing() }, async (t) => {
  const { folder: dataDir, fill } = smallDisk(t);
  writeAddressFile(addressFileOf(dataDir), { port: 0, named: [], addresses: [] });
  fill();
  t.equal(new Link({ dataDir, log: silentLog } as LinkOptions).halt('it is a copy'), 'it is a copy');
  t.match(haltOf(dataDir), /`kuorum logs link`/);
});

void t.test('a machine keeps its key while its certificate cannot be read', async (t) => {
  const folder = t.testdir({ 'machine.key': 'the key' });
  symlinkSync('machine.crt', join(folder, 'machine.crt'));
  await t.rejects(ensureIdentity(folder), { code: 'ELOOP' });
  rmSync(join(folder, 'machine.crt'));
  t.equal(readFileSync(join(folder, 'machine.key'), 'utf8'), 'the key');
});

void t.test('a damaged list of refused copies counts as empty, and the next copy replaces it', async (t) => {
  const dataDir = t.testdir({ link: { 'copies.json': '[{' } });
  t.strictSame(refusedCopies(dataDir), []);
  noteCopy(dataDir, 'b', host);
  t.hasStrict(refusedCopies(dataDir), [{ of: 'b', host }]);
});

void t.test('a link keeps its own addresses while it cannot list the network interfaces', async (t) => {
  const dataDir = t.testdir();
  const own = { key: newSecret(), hosts: [host], port: 1, stamp: 1 };
  writeAddressFile(addressFileOf(dataDir), { port: 1, named: [], addresses: [own] });
  const table = { own: own.key, machines: [{ key: own.key }] };
  const link = new Link({ dataDir, table, log: silentLog } as unknown as LinkOptions);
  // as Node.js does if no file descriptor is free
  const { restore } = t.capture(os, 'networkInterfaces', () => fail('uv_interface_addresses returned EMFILE'));
  syncBuiltinESMExports();
  try {
    link.learn([]);
  } finally {
    restore();
    syncBuiltinESMExports();
  }
  t.strictSame(link.addresses, [own]);
});
