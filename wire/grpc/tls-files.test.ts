import * as grpc from '@grpc/grpc-js';
import 'reflect-metadata';
import * as x509 from '@peculiar/x509';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect, type ConnectionOptions, type TLSSocket } from 'node:tls';
import t from 'tap';
import { namedLocalhost } from './grpc-js-client.ts';
import { silentLog, type Log } from '../../base/log.ts';
import { eventually } from '../../testing/eventually.ts';
import { serveGrpcJs } from './grpc-js-server.ts';
import { serveGrpc } from './frames/grpc-server.ts';
import type { Method } from './server.ts';
import { TestCa } from '../../testing/certificates.ts';
import { tlsFromFiles } from './tls-files.ts';

type Teardown = { teardown(fn: () => unknown): unknown };
interface Pair {
  readonly cert: string;
  readonly key: string;
}

class Files {
  readonly #folder = mkdtempSync(join(tmpdir(), 'kuorum-tls-'));
  constructor(t: Teardown) {
    t.teardown(() => rmSync(this.#folder, { recursive: true, force: true }));
  }
  path(name: string): string {
    return join(this.#folder, name);
  }
  write(name: string, content: string | Buffer): string {
    writeFileSync(this.path(name), content);
    return this.path(name);
  }
  pair({ cert, key }: Pair): { cert: string; key: string } {
    return { cert: this.write('tls.crt', cert), key: this.write('tls.key', key) };
  }
}

function recordingLog(): { log: Log; errors: string[] } {
  const errors: string[] = [];
  const log: Log = { ...silentLog, error: (fields, text) => errors.push(`${text} ${JSON.stringify(fields)}`) };
  return { log, errors };
}

const echo: Method = {
  kind: 'unary',
  path: '/test.Echo/Say',
  request: { decode: (bytes) => Buffer.from(bytes).toString(), encode: (text: string) => Buffer.from(text) },
  response: { decode: (bytes) => Buffer.from(bytes).toString(), encode: (text: string) => Buffer.from(text) },
  handle: (text: string) => text,
};

/** common name of the server's certificate, as seen by a new connection */
function shown(port: number, more: ConnectionOptions = {}): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket: TLSSocket = connect({
      port,
      host: '127.0.0.1',
      rejectUnauthorized: false,
      ALPNProtocols: ['h2'],
      ...more,
    });
    socket.once('secureConnect', () => {
      resolve(String(socket.getPeerCertificate().subject.CN));
      socket.destroy();
    });
    socket.once('error', reject);
  });
}

/** Calls the echo method. Returns its response, or the status code and details of its error. */
function ask(port: number, authority: TestCa, pair?: Pair): Promise<string> {
  const credentials = grpc.credentials.createSsl(
    Buffer.from(authority.cert),
    pair ? Buffer.from(pair.key) : undefined,
    pair ? Buffer.from(pair.cert) : undefined,
  );
  const client = new grpc.Client(`127.0.0.1:${port}`, credentials, {
    ...namedLocalhost,
    'grpc.use_local_subchannel_pool': 1,
  });
  return new Promise((resolve) => {
    client.makeUnaryRequest(
      echo.path,
      (text: string) => Buffer.from(text),
      (bytes: Buffer) => bytes.toString(),
      'hello',
      { deadline: performance.timeOrigin + performance.now() + 60_000 },
      (error, answer) => {
        client.close();
        resolve(error ? `${grpc.status[error.code]}: ${error.details}` : String(answer));
      },
    );
  });
}

for (const [name, serve] of [
  ['lean', serveGrpc],
  ['grpc-js', serveGrpcJs],
] as const) {
  const setUp = async (t: Teardown, more: { crl?: string; commonNames?: string[] } = {}) => {
    const authority = await TestCa.make('CN=ca');
    const files = new Files(t);
    const { log, errors } = recordingLog();
    const paths = { ...files.pair(await authority.tlsFor('first')), ca: files.write('ca.crt', authority.cert) };
    const tls = await tlsFromFiles(
      { ...paths, ...(more.crl !== undefined && { crl: files.write('list.crl', more.crl) }) },
      log,
      { commonNames: more.commonNames ?? [] },
    );
    const refused: string[] = [];
    const server = await serve({
      urls: ['https://127.0.0.1:0'],
      methods: [echo],
      tls,
      onRefused: (_, reason) => refused.push(reason),
    });
    t.teardown(() => server.close());
    return { authority, files, errors, refused, port: server.ports[0]! };
  };

  void t.test(`${name}: after a rotation, new connections get the new certificate without errors`, async (t) => {
    const { authority, files, errors, port } = await setUp(t);
    const own = await authority.tlsFor('client');
    t.equal(await shown(port, own), 'first');
    files.pair(await authority.tlsFor('second'));
    await eventually('the new certificate is served', async () => (await shown(port, own)) === 'second');
    t.equal(await ask(port, authority, own), 'hello');
    t.strictSame(errors, []);
  });

  void t.test(
    `${name}: if a new certificate is invalid or does not match the key, the old one stays in use`,
    async (t) => {
      const { authority, files, errors, port } = await setUp(t);
      const own = await authority.tlsFor('client');
      const third = await authority.tlsFor('third');
      files.write('tls.crt', third.cert);
      await eventually('an error is logged', async () => (await shown(port, own)) === 'first' && errors.length === 1);
      t.match(errors[0], /keeping the previous ones.*the key does not match the certificate/);
      files.write('tls.crt', 'no certificate');
      await eventually('an error is logged', async () => (await shown(port, own)) === 'first' && errors.length === 2);
      files.pair({ ...third, cert: `${third.cert}\n${authority.cert.slice(0, 200)}` });
      t.equal(await shown(port, own), 'first', 'the chain is cut off');
      files.pair(third);
      await eventually('the new pair is served', async () => (await shown(port, own)) === 'third');
    },
  );

  void t.test(`${name}: after the CA file is replaced, clients are verified against the new CA`, async (t) => {
    const { authority, files, port } = await setUp(t);
    const other = await TestCa.make('CN=other');
    const own = await authority.tlsFor('client');
    const stranger = await other.tlsFor('client');
    t.equal(await ask(port, authority, own), 'hello');
    t.match(await ask(port, authority, stranger), /UNAVAILABLE/);
    t.match(await ask(port, authority), /UNAVAILABLE/, 'no certificate at all');
    files.write('ca.crt', other.cert);
    await eventually('the other CA is trusted', async () => (await ask(port, authority, stranger)) === 'hello');
    t.match(await ask(port, authority, own), /UNAVAILABLE/);
  });

  void t.test(`${name}: a certificate is refused if it is expired or revoked, or has a wrong CN`, async (t) => {
    const keys = await crypto.subtle.generateKey({ name: 'ECDSA', namedCurve: 'P-256' }, true, ['sign', 'verify']);
    const list = (serials: string[], issuer = 'CN=ca'): Promise<string> =>
      x509.X509CrlGenerator.create({
        issuer,
        thisUpdate: new Date('2020-01-01T00:00:00Z'),
        nextUpdate: new Date('2099-01-01T00:00:00Z'),
        entries: serials.map((serialNumber) => ({ serialNumber })),
        signingAlgorithm: { name: 'ECDSA', hash: 'SHA-256' },
        signingKey: keys.privateKey,
      }).then((crl) => crl.toString('pem'));
    const { authority, files, refused, port } = await setUp(t, {
      crl: await list([]),
      commonNames: ['client', 'late'],
    });
    const own = await authority.tlsFor('client');
    const someone = await authority.tlsFor('someone');
    const expired = await authority.tlsFor('late', { days: [-2, -1] });
    t.equal(await ask(port, authority, own), 'hello');
    t.match(await ask(port, authority, expired), /UNAVAILABLE/);
    t.match(await ask(port, authority, someone), /UNAVAILABLE|the common name someone is not allowed/);
    files.write('list.crl', await list([new x509.X509Certificate(own.cert).serialNumber]));
    t.match(await ask(port, authority, own), /UNAVAILABLE|is revoked/);
    const team = await authority.intermediate('CN=team');
    const leaf = await team.tlsFor('client');
    const chain = { ...leaf, cert: `${leaf.cert}\n${team.cert}` };
    const { serialNumber } = new x509.X509Certificate(team.cert);
    files.write('list.crl', await list([serialNumber], 'CN=team'));
    t.equal(await ask(port, authority, chain), 'hello', 'a client of the intermediate had the same serial number');
    files.write('list.crl', `${await list([], 'CN=other')}\n${await list([serialNumber])}`);
    t.match(await ask(port, authority, chain), /UNAVAILABLE|is revoked/, 'a revoked intermediate CA');
    if (name === 'lean') {
      t.match(
        refused.join('\n'),
        /CERT_HAS_EXPIRED[^]*common name someone is not allowed[^]*certificate \w+ is revoked/,
      );
    }
  });
}

void t.test('a certificate without a subject is usable', async (t) => {
  const pair = await (await TestCa.make()).issue([]);
  t.equal((await tlsFromFiles(new Files(t).pair(pair), silentLog)).cert, pair.cert);
});

void t.test('files from openssl are readable: an RSA certificate and a CRL in DER', async (t) => {
  const files = new Files(t);
  const openssl = (...args: string[]): void => void execFileSync('openssl', args, { stdio: 'ignore' });
  const key = files.path('o.key');
  const cert = files.path('o.crt');
  try {
    openssl(
      'req',
      '-x509',
      '-newkey',
      'rsa:2048',
      '-nodes',
      '-keyout',
      key,
      '-out',
      cert,
      '-subj',
      '/CN=o',
      '-days',
      '9',
    );
    files.write('index.txt', '');
    files.write(
      'ca.cnf',
      `[ca]\ndefault_ca=c\n[c]\ndatabase=${files.path('index.txt')}\ndefault_md=sha256\ndefault_crl_days=9\n`,
    );
    const at = ['-config', files.path('ca.cnf'), '-keyfile', key, '-cert', cert];
    openssl('ca', ...at, '-revoke', cert);
    openssl('ca', ...at, '-gencrl', '-out', files.path('list.pem'));
    openssl('crl', '-in', files.path('list.pem'), '-outform', 'DER', '-out', files.path('list.der'));
  } catch {
    t.pass('openssl is not installed');
    return;
  }
  const serialNumber = new x509.X509Certificate(execFileSync('cat', [cert]).toString()).serialNumber;
  for (const list of ['list.pem', 'list.der']) {
    const tls = await tlsFromFiles({ cert, key, crl: files.path(list) }, silentLog);
    t.match(tls.refuses({ serialNumber: serialNumber.toUpperCase(), subject: { CN: 'o' } } as never), /is revoked/);
    t.equal(tls.refuses({ serialNumber: '1234', subject: { CN: 'o' } } as never), undefined);
  }
});

void t.test('a folder that cannot be read keeps the old certificate in use until it can be read again', async (t) => {
  const files = new Files(t);
  const authority = await TestCa.make('CN=a');
  const [one, two] = await Promise.all([authority.tlsFor('one'), authority.tlsFor('two')]);
  const link = files.path('link');
  const point = (target: string): void => {
    rmSync(link, { force: true });
    symlinkSync(target, link);
  };
  const { key } = files.pair(one);
  point('.');
  const tls = await tlsFromFiles({ cert: join(link, 'tls.crt'), key }, silentLog);
  point('link'); // a loop, which even root cannot read
  t.equal(tls.current().cert, one.cert);
  files.pair(two);
  point('.');
  t.equal(tls.current().cert, two.cert);
});

void t.test('unusable files are refused at startup, and the error names them', async (t) => {
  const files = new Files(t);
  const one = await (await TestCa.make('CN=a')).tlsFor('a');
  const two = await (await TestCa.make('CN=b')).tlsFor('b');
  const { cert, key } = files.pair({ cert: one.cert, key: two.key });
  await t.rejects(tlsFromFiles({ cert, key }, silentLog), {
    message: /tls\.crt with the key .*tls\.key: the key does not match/,
  });
  await t.rejects(tlsFromFiles({ cert, key: files.path('none') }, silentLog), { message: /ENOENT.*none/ });
  const sound = files.pair(one);
  const wrongFiles = [
    [{ ca: sound.key }, /^cannot use the CA file .*tls\.key: /],
    [{ ca: files.path('none') }, /^cannot use the CA file .*none: /],
    [{ crl: sound.key }, /^cannot use the revocation list .*tls\.key: /],
    [{ client: { cert: files.path('none'), key } }, /^cannot use the certificate .*none with the key /],
  ] as const;
  for (const [wrong, message] of wrongFiles)
    await t.rejects(tlsFromFiles({ ...sound, ...wrong }, silentLog), { message });
});
