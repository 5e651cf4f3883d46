/**
 * Sends invalid input to a port: garbage, incomplete requests, too many connections, unknown certificates. The store
 * member must handle each in a defined way, and keep serving other clients.
 */
import { execFileSync } from 'node:child_process';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { connect as connectTls } from 'node:tls';
import t from 'tap';
import type { Test } from 'tap';
import { seededRandom } from '../../base/random.ts';
import { eventually } from '../../testing/eventually.ts';
import { grpcServerFrom } from '../../store/etcd/options/grpc-server-choice.ts';
import { WireClient, type ClientTls } from '../parity/wire-client.ts';
import { startEtcd } from '../../testing/etcd-process.ts';
import { CertificateFolder } from '../../testing/certificate-folder.ts';
import { temporaryFolder } from '../../testing/temporary-folder.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow
t.jobs = 2; // most of the time is spent waiting for silent clients to be disconnected
const host = '127.0.0.1';
const timeoutMs = 60_000;
const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
const emptySettings = Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0]);

/** A connection that records the received bytes and whether it has closed. */
class Caller {
  readonly socket: Socket;
  received = Buffer.alloc(0);
  ended = false;
  readonly #ended: Promise<void>;

  constructor(port: number) {
    this.socket = connect({ port, host });
    this.socket.on('error', () => {}); // 'close' follows
    this.socket.on(
      'data',
      (chunk: Buffer) => (this.received = Buffer.concat([this.received, chunk]).subarray(0, 65_536)),
    );
    this.#ended = new Promise((resolve) =>
      this.socket.once('close', () => {
        this.ended = true;
        resolve();
      }),
    );
  }

  connected(): Promise<boolean> {
    return new Promise((resolve) => {
      this.socket.once('connect', () => resolve(true));
      void this.#ended.then(() => resolve(false));
    });
  }

  hangUp(): Promise<void> {
    this.socket.destroy();
    return this.#ended;
  }
}

const portOf = (url: string | undefined): number => Number(new URL(url ?? '').port);

/** Checks that the member still serves writes and reads. */
async function answers(t: Test, client: WireClient, what: string): Promise<void> {
  const key = Buffer.from('k');
  t.match(await client.call('KV/Put', { key, value: Buffer.from(what) }), { message: Object }, `a write ${what}`);
  t.match(await client.call('KV/Range', { key }), { message: { count: 1 } }, `a read ${what}`);
}

/** Returns the error code of the first GOAWAY frame in the bytes that a server sent. */
function goAwayCode(bytes: Buffer): number | undefined {
  for (let at = 0; at + 17 <= bytes.length; at += 9 + bytes.readUIntBE(at, 3)) {
    if (bytes[at + 3] === 7) return bytes.readUInt32BE(at + 13);
  }
  return undefined;
}

async function garbage(t: Test, ports: readonly number[], client: WireClient): Promise<void> {
  const random = seededRandom(7);
  const callers: Caller[] = [];
  for (let i = 0; i < 300; i++) {
    const bytes = Buffer.from(
      Array.from({ length: 1 + Math.floor(random.next() * 2000) }, () => Math.floor(random.next() * 256)),
    );
    const caller = new Caller(ports[i % ports.length] ?? 0);
    callers.push(caller);
    // some inputs begin like HTTP/2, and some like HTTP/1
    const starts = [
      Buffer.alloc(0),
      preface,
      Buffer.concat([preface, emptySettings]),
      Buffer.from('POST /v3/kv/put HTTP/1.1\r\n'),
    ];
    caller.socket.write(Buffer.concat([starts[i % starts.length] ?? preface, bytes]));
    if (i % 100 === 0) await answers(t, client, `after ${i + 1} connections with random bytes`);
  }
  await answers(t, client, 'after all random bytes were sent');
  for (const caller of callers) await caller.hangUp();
}

void t.test('a member without TLS survives invalid input', async (t) => {
  const store = await startEtcd({ program: 'kuorum' });
  t.teardown(() => store.stop());
  const [member] = store.members;
  const client = new WireClient(member?.url ?? '');
  t.teardown(() => client.close());
  const ports = [portOf(member?.url), portOf(member?.peerUrl)];
  const [clientPort = 0, peerPort = 0] = ports;

  // these clients send nothing, or an incomplete request; the last subtest checks that they get disconnected
  const silent = ports.map((port) => new Caller(port));
  const incomplete = ports.map((port) => new Caller(port));
  for (const { socket } of incomplete) socket.write(preface.subarray(0, 10));

  await t.test('random bytes on both ports do no harm', (t) => garbage(t, ports, client));

  await t.test('a frame above the size limit closes the connection', async (t) => {
    for (const port of ports) {
      const caller = new Caller(port);
      // a DATA frame of 16 MiB minus one byte, on stream 1
      caller.socket.write(Buffer.concat([preface, emptySettings, Buffer.from([0xff, 0xff, 0xff, 0, 0, 0, 0, 0, 1])]));
      // grpc-js uses Node's HTTP/2 server, which only sends GOAWAY and leaves it to the client to disconnect
      const isTold = port === clientPort && grpcServerFrom(process.env) === 'grpc-js';
      await eventually(
        'the connection is closed',
        () => caller.ended || (isTold && goAwayCode(caller.received) !== undefined),
        timeoutMs,
      );
      if (port === clientPort) t.equal(goAwayCode(caller.received), 6, 'FRAME_SIZE_ERROR');
    }
    await answers(t, client, 'after the frame');
  });

  await t.test('the member keeps serving with two thousand connections', async (t) => {
    const limit = Number(execFileSync('sh', ['-c', 'ulimit -n'], { encoding: 'utf8' }).trim()) || 100_000;
    const count = Math.max(100, Math.min(2000, limit - 1000));
    const callers: Caller[] = [];
    while (callers.length < count) {
      const batch = Array.from({ length: Math.min(250, count - callers.length) }, () => new Caller(clientPort));
      callers.push(...batch);
      const made = await Promise.all(batch.map((caller) => caller.connected()));
      if (made.includes(false)) t.fail(`one of ${callers.length} was refused`);
      for (const { socket } of batch) socket.write(Buffer.concat([preface, emptySettings]));
    }
    t.comment(`${count} connections`);
    await answers(t, client, 'while all connections are open');
    t.ok(
      callers.every(({ ended }) => !ended),
      'all connections stay open',
    );
    await Promise.all(callers.map((caller) => caller.hangUp()));
    await answers(t, client, 'after they hung up');
  });

  await t.test('silent clients and incomplete requests are disconnected', async (t) => {
    await eventually('silent clients are disconnected', () => silent.every(({ ended }) => ended), timeoutMs);
    await eventually(
      'clients with incomplete requests are disconnected',
      () => incomplete.every(({ ended }) => ended),
      timeoutMs,
    );
    await answers(t, client, 'at the end');
    t.ok(peerPort > 0);
  });
});

/** Connects with this certificate. Returns '' if the server accepts it and answers, or else the error. */
function greet(port: number, tls: Partial<ClientTls>, ca: string): Promise<string> {
  return new Promise((resolve) => {
    const socket = connectTls({ port, host, ca, cert: tls.cert, key: tls.key, ALPNProtocols: ['h2'] });
    socket.once('secureConnect', () => socket.write(Buffer.concat([preface, emptySettings])));
    // with TLS 1.3, the server refuses a certificate only after the client has finished its handshake
    socket.once('data', () => {
      resolve('');
      socket.destroy();
    });
    socket.once('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
    socket.once('close', () => resolve('closed'));
  });
}

void t.test('a member with mutual TLS survives invalid input', async (t) => {
  const folder = temporaryFolder(t);
  const ours = await CertificateFolder.create(join(folder, 'ours'), 'ours');
  const others = await CertificateFolder.create(join(folder, 'others'), 'others');
  await ours.issue('member', { commonName: 'member', names: [host], usages: ['client', 'server'] });
  const good = await ours.issue('good', { commonName: 'good', usages: ['client'] });
  const expired = await ours.issue('expired', { commonName: 'expired', usages: ['client'] }, -1 / 24);
  const foreign = await others.issue('foreign', { commonName: 'foreign', usages: ['client'] });
  const store = await startEtcd({ program: 'kuorum', tls: ours.memberFlags('member') });
  t.teardown(() => store.stop());
  const [member] = store.members;
  const client = new WireClient(member?.url ?? '', { ca: ours.ca, ...good });
  t.teardown(() => client.close());
  const ports = [portOf(member?.url), portOf(member?.peerUrl)];

  const halfHandshakes = ports.map((port) => new Caller(port));
  // the header of a 512-byte TLS record whose body never arrives
  for (const { socket } of halfHandshakes) socket.write(Buffer.from([0x16, 0x03, 0x01, 0x02, 0x00, 0x01]));

  await t.test('expired, foreign and missing client certificates are refused', async (t) => {
    const [clientPort = 0, peerPort = 0] = ports;
    t.equal(await greet(clientPort, good, ours.ca), '');
    for (const [name, port] of [
      ['client port', clientPort],
      ['peer port', peerPort],
    ] as const) {
      t.not(await greet(port, expired, ours.ca), '', `${name}: an expired certificate`);
      t.not(await greet(port, foreign, ours.ca), '', `${name}: a certificate of another CA`);
      t.not(await greet(port, {}, ours.ca), '', `${name}: no certificate`);
    }
    await answers(t, client, 'after the refused clients');
  });

  await t.test('random bytes and plain HTTP on both ports do no harm', async (t) => {
    await garbage(t, ports, client);
    for (const port of ports) {
      const caller = new Caller(port);
      caller.socket.write('GET /health HTTP/1.1\r\nhost: x\r\n\r\n');
      await eventually('the server disconnects', () => caller.ended, timeoutMs);
    }
  });

  await t.test('an incomplete TLS handshake is disconnected', async (t) => {
    await eventually('the server disconnects', () => halfHandshakes.every(({ ended }) => ended), timeoutMs);
    await answers(t, client, 'at the end');
  });
});
