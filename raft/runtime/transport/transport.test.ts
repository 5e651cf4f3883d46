import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import t from 'tap';
import { freePort } from '../../../testing/ports.ts';
import { TestCa } from '../../../testing/certificates.ts';
import { sleep, systemClock } from '../../../base/clock.ts';
import { silentLog, type Log } from '../../../base/log.ts';
import type { Message } from '../../core/types.ts';
import { definedFields } from '../testing/defined-fields.ts';
import { eventually } from '../../../testing/eventually.ts';
import { decodeMessages, encodeMessages } from './message-codec.ts';
import { Transport, type TransportEvents, type TransportOptions } from './transport.ts';

type Teardown = { teardown(fn: () => unknown): unknown };
const confState = { voters: ['a', 'b'], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };

interface Seen extends TransportEvents {
  readonly messages: Message[];
  readonly closed: string[];
  readonly unreachable: string[];
  readonly snapshots: { offer: Message; bytes: Buffer }[];
}

function recorder(): Seen {
  const seen = {
    messages: [] as Message[],
    closed: [] as string[],
    unreachable: [] as string[],
    snapshots: [] as { offer: Message; bytes: Buffer }[],
    onMessages: (messages: readonly Message[]) => void seen.messages.push(...messages),
    onPeerClosed: (peer: string) => void seen.closed.push(peer),
    onUnreachable: (peer: string) => void seen.unreachable.push(peer),
    onPeerUp: () => {},
    async onSnapshot(offer: Message, chunks: AsyncIterable<Uint8Array>) {
      const parts: Uint8Array[] = await Array.fromAsync(chunks);
      seen.snapshots.push({ offer, bytes: Buffer.concat(parts) });
    },
  };
  return seen;
}

async function start(t: Teardown, id: string, change: Partial<TransportOptions> = {}) {
  const seen = recorder();
  const transport = await Transport.start({
    own: { id, clusterId: 'c' },
    listenUrls: ['http://127.0.0.1:0'],
    tls: undefined,
    log: silentLog,
    events: seen,
    dropMessage: undefined,
    ...change,
  });
  t.teardown(() => transport.close());
  return {
    transport,
    seen,
    peer: (scheme = 'http') => ({ id, urls: [`${scheme}://127.0.0.1:${transport.ports[0]}`] }),
  };
}

/** Starts a measurement. `end` returns the longest time, in ms, that this process could not run its timers. */
function watchStalls(): { end(): number } {
  let seenMs = systemClock.monotonicMs();
  let longestMs = 0;
  const look = (): void => {
    const nowMs = systemClock.monotonicMs();
    longestMs = Math.max(longestMs, nowMs - seenMs);
    seenMs = nowMs;
  };
  const cancel = systemClock.every(5, look);
  return {
    end() {
      cancel();
      look();
      return longestMs;
    },
  };
}

const heartbeat = (from: string, to: string, commit = 1): Message => ({ type: 'heartbeat', from, to, term: 1, commit });
const append = (from: string, to: string, index: number, size: number): Message => ({
  type: 'app',
  from,
  to,
  term: 1,
  index,
  logTerm: 1,
  commit: index,
  entries: [{ index: index + 1, term: 1, type: 'normal', data: Buffer.alloc(size, index) }],
});

void t.test('a member can reply to a member that connects to it but is not in its peer list', async (t) => {
  const url = `http://127.0.0.1:${await freePort()}`;
  const b = await start(t, 'b');
  const a = await start(t, 'a', { listenUrls: [url], own: { id: 'a', clusterId: 'c', urls: [url] } });
  a.transport.setPeers([b.peer()]);
  await eventually('both are connected', () => (a.transport.isUp('b') && b.transport.isUp('a')) || undefined);
  b.transport.send(heartbeat('b', 'a', 7));
  await eventually('an answer', () => a.seen.messages.find(({ commit }) => commit === 7));
  b.transport.setPeers([{ id: 'x', urls: ['http://127.0.0.1:9'] }]);
  t.equal(b.transport.isUp('a'), true, 'a member that dialled in stays connected if a new peer list omits it');
});

void t.test('messages survive encoding, field by field', (t) => {
  const messages: Message[] = [
    { type: 'pre-vote', from: 'a', to: 'b', term: 2 ** 40, index: 0, logTerm: 0, context: 'transfer' },
    { ...append('a', 'b', 5, 3), entries: [{ index: 6, term: 3, type: 'conf-change', data: Buffer.from([1, 2]) }] },
    { type: 'app-resp', from: 'a', to: 'b', term: 1, index: 9, reject: true, rejectHint: 4, logTerm: 2 },
    { type: 'snap', from: 'a', to: 'b', term: 1, snapshot: { index: 8, term: 2, confState } },
    heartbeat('a', 'b'),
  ];
  t.strictSame(decodeMessages(encodeMessages(messages)).map(definedFields), messages);
  t.throws(() => decodeMessages(Buffer.from([1])), { name: 'RangeError' });
  t.end();
});

void t.test(
  'messages arrive in order; a closed connection is reported at once, and reopened when the peer is back',
  async (t) => {
    const a = await start(t, 'a');
    const listenUrls = [`http://127.0.0.1:${await freePort()}`];
    const b = await start(t, 'b', { listenUrls });
    a.transport.setPeers([a.peer(), b.peer()]);
    await eventually('connection', () => a.transport.isUp('b') || undefined);
    for (let i = 0; i < 100; i++) a.transport.send(append('a', 'b', i, 20_000));
    await eventually('100 messages', () => b.seen.messages.length === 100 || undefined);
    t.strictSame(
      b.seen.messages.map(({ index }) => index),
      Array.from({ length: 100 }, (_, i) => i),
    );
    await b.transport.close();
    await eventually('the close is reported', () => a.seen.closed.includes('b') || undefined);
    a.transport.send(heartbeat('a', 'b'));
    t.ok(a.seen.unreachable.includes('b'), 'a message to a peer that is down is dropped and reported');
    const again = await start(t, 'b', { listenUrls });
    await eventually('reconnection', () => a.transport.isUp('b') || undefined);
    a.transport.send(heartbeat('a', 'b'));
    await eventually('a message', () => again.seen.messages.length === 1 || undefined);
  },
);

void t.test('heartbeats overtake queued appends, and appends beyond the queue limit are dropped', async (t) => {
  const a = await start(t, 'a');
  const b = await start(t, 'b');
  a.transport.setPeers([b.peer()]);
  await eventually('connection', () => a.transport.isUp('b') || undefined);
  for (let i = 0; i < 100; i++) a.transport.send(append('a', 'b', i, 1024 * 1024));
  t.ok(a.seen.unreachable.length > 0, `${a.seen.unreachable.length} dropped`);
  a.transport.send(heartbeat('a', 'b'));
  await eventually('heartbeat', () => b.seen.messages.some(({ type }) => type === 'heartbeat') || undefined);
  const before = b.seen.messages.findIndex(({ type }) => type === 'heartbeat');
  t.ok(before < 60, `only ${before} appends came first`);
});

const snapshotOffer: Message = {
  type: 'snap',
  from: 'a',
  to: 'b',
  term: 1,
  snapshot: { index: 8, term: 2, confState },
};

void t.test('a snapshot is streamed completely, and if the receiver fails, the sender gets the error', async (t) => {
  const a = await start(t, 'a');
  const b = await start(t, 'b');
  a.transport.setPeers([b.peer()]);
  const bytes = Buffer.alloc(5_000_000, 'snapshot');
  async function* image(): AsyncGenerator<Uint8Array> {
    for (let at = 0; at < bytes.length; at += 2_000_000) yield bytes.subarray(at, at + 2_000_000);
  }
  await a.transport.sendSnapshot(snapshotOffer, image());
  t.strictSame(definedFields(b.seen.snapshots[0]!.offer), snapshotOffer);
  t.ok(b.seen.snapshots[0]?.bytes.equals(bytes));
  b.seen.onSnapshot = () => Promise.reject(new Error('the disk is full'));
  await t.rejects(a.transport.sendSnapshot(snapshotOffer, image()), { message: 'the disk is full' });
  async function* broken(): AsyncGenerator<Uint8Array> {
    yield bytes.subarray(0, 1000);
    throw new Error('cannot read the image');
  }
  await t.rejects(a.transport.sendSnapshot(snapshotOffer, broken()), { message: 'cannot read the image' });
});

void t.test('a snapshot is sent to the peer’s reachable URL, even if that is not its first', async (t) => {
  const a = await start(t, 'a');
  const b = await start(t, 'b');
  a.transport.setPeers([{ id: 'b', urls: [`http://127.0.0.1:${await freePort()}`, ...b.peer().urls] }]);
  await eventually('connection', () => a.transport.isUp('b') || undefined);
  async function* image(): AsyncGenerator<Uint8Array> {
    yield Buffer.from('image');
  }
  await a.transport.sendSnapshot(snapshotOffer, image());
  t.equal(b.seen.snapshots[0]?.bytes.toString(), 'image');
});

void t.test('a stalled snapshot transfer is aborted, so that another sender can try', async (t) => {
  const a = await start(t, 'a');
  const b = await start(t, 'b');
  const sockets: Socket[] = [];
  const between = createServer((client) => {
    const upstream = connect(b.transport.ports[0]!, '127.0.0.1');
    for (const socket of [client, upstream]) sockets.push(socket.on('error', () => {}));
    client.pipe(upstream).pipe(client);
  });
  await new Promise<void>((resolve) => between.listen(0, '127.0.0.1', resolve));
  t.teardown(() => {
    between.close();
    for (const socket of sockets) socket.destroy();
  });
  let failed: unknown;
  const onSnapshot = b.seen.onSnapshot.bind(b.seen);
  b.seen.onSnapshot = (...offered) => onSnapshot(...offered).catch((error: unknown) => void (failed = error));
  a.transport.setPeers([{ id: 'b', urls: [`http://127.0.0.1:${(between.address() as AddressInfo).port}`] }]);
  await eventually('connection', () => a.transport.isUp('b') || undefined);
  async function* image(): AsyncGenerator<Uint8Array> {
    yield Buffer.from('its beginning');
    await sleep(200);
    // like a machine that loses its power: no data arrives, and the connection is not closed
    for (const socket of sockets) socket.unpipe().pause();
    await new Promise(() => {});
  }
  void a.transport.sendSnapshot(snapshotOffer, image()).catch(() => {});
  await eventually('the receiver gives up', () => failed !== undefined || undefined, 40_000);
  t.strictSame(b.seen.snapshots, []);
});

void t.test(
  'a broken connection is reopened silently, and the peer is reported as closed only if reconnecting fails',
  async (t) => {
    const a = await start(t, 'a');
    const b = await start(t, 'b');
    const sockets = new Set<Socket>();
    let made = 0;
    const between = createServer((client) => {
      made++;
      const upstream = connect(b.transport.ports[0]!, '127.0.0.1');
      for (const socket of [client, upstream])
        sockets.add(socket.on('error', () => {}).on('close', () => client.destroy()));
      client.pipe(upstream).pipe(client);
    });
    const cut = (): void => {
      for (const socket of sockets) socket.destroy();
      sockets.clear();
    };
    await new Promise<void>((resolve) => between.listen(0, '127.0.0.1', resolve));
    t.teardown(() => {
      between.close();
      cut();
    });
    const { port } = between.address() as AddressInfo;
    a.transport.setPeers([{ id: 'b', urls: [`http://127.0.0.1:${port}`] }]);
    await eventually('connection', () => a.transport.isUp('b') || undefined);
    let calm = 0;
    for (let tries = 0; calm < 2 && tries < 20; tries++) {
      await sleep(600); // only a connection that has lasted 500 ms is reopened without a back-off
      const before = made;
      const stall = watchStalls();
      cut();
      await eventually('the urgent and bulk connections reopen', () => made >= before + 2 || undefined);
      await eventually('connection', () => a.transport.isUp('b') || undefined);
      // ignore a round in which this process stalled, because the reconnection may then have timed out
      if (stall.end() < 100) {
        t.strictSame(a.seen.closed, []);
        calm++;
      }
      a.seen.closed.length = 0;
    }
    t.equal(calm, 2, 'enough rounds ran without a stall of this process');
    between.close();
    cut();
    await eventually('the close is reported', () => a.seen.closed.length > 0 || undefined);
  },
);

void t.test('a peer of another cluster, or at the wrong address, is not connected', async (t) => {
  const troubles: string[] = [];
  const log: Log = {
    ...silentLog,
    warn: (fields) => void troubles.push((fields as { trouble: string }).trouble),
  };
  const a = await start(t, 'a', { log });
  const other = await start(t, 'b', { own: { id: 'b', clusterId: 'other' } });
  const moved = await start(t, 'x');
  a.transport.setPeers([other.peer(), { ...moved.peer(), id: 'd' }]);
  const told = (): string[] => [...new Set(troubles)].sort();
  await eventually('two refusals', () => told().length >= 2 || undefined);
  t.match(told(), [/cluster ID mismatch/, /member ID mismatch: .* expects member d, but this is member x/]);
  t.notOk(a.transport.isUp('b'));
});

void t.test('peers authenticate each other with mutual TLS', async (t) => {
  const authority = await TestCa.make('CN=peers');
  const listenUrls = ['https://127.0.0.1:0'];
  const a = await start(t, 'a', { listenUrls, tls: await authority.tlsFor('a') });
  const b = await start(t, 'b', { listenUrls, tls: await authority.tlsFor('b') });
  // the stranger trusts the server, so only the server's check can keep it out
  const tls = { ...(await (await TestCa.make('CN=others')).tlsFor('s')), ca: authority.cert };
  let isRefused = false;
  const stranger = await start(t, 's', { listenUrls, tls, log: { ...silentLog, warn: () => void (isRefused = true) } });
  a.transport.setPeers([b.peer('https')]);
  stranger.transport.setPeers([b.peer('https')]);
  await eventually('connection', () => a.transport.isUp('b') || undefined);
  a.transport.send(heartbeat('a', 'b'));
  await eventually('a message', () => b.seen.messages.length === 1 || undefined);
  await eventually('a refusal', () => isRefused);
  t.notOk(stranger.transport.isUp('b'));
});
