import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { serveGrpc } from './frames/grpc-server.ts';
import { GrpcJsClient } from './grpc-js-client.ts';
import { GrpcError, grpcCode, type Method, type ServerStream } from './server.ts';
import { TestCa } from '../../testing/certificates.ts';
import { pemTls } from './tls.ts';

const asIs = { decode: (bytes: Uint8Array) => bytes, encode: (bytes: Uint8Array) => bytes };
const bytes = { request: asIs, response: asIs };
const timeoutMs = 60_000;
const hello = Buffer.from('hello');

const methods: readonly Method[] = [
  { kind: 'unary', path: '/t.T/Echo', ...bytes, handle: (request: Uint8Array) => request },
  { kind: 'unary', path: '/t.T/Never', ...bytes, handle: () => new Promise(() => {}) },
  {
    kind: 'unary',
    path: '/t.T/Fail',
    ...bytes,
    handle: () => Promise.reject(new GrpcError(grpcCode.failedPrecondition, 'not now: 100 % – ü')),
  },
  {
    kind: 'bidi-stream',
    path: '/t.T/Events',
    ...bytes,
    handle(stream: ServerStream<Uint8Array, Uint8Array>) {
      stream.send(hello);
      return new Promise(() => {});
    },
  },
];

void t.test(
  'calls over a unix socket end with their answer, the server’s error, their deadline or `close`',
  async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'kuorum-grpc-'));
    t.teardown(() => rmSync(folder, { recursive: true }));
    const url = `unix://${folder}/s`;
    const client = new GrpcJsClient(url);
    await t.rejects(client.unary('/t.T/Echo', hello, timeoutMs), { name: 'GrpcError', code: grpcCode.unavailable });
    const server = await serveGrpc({ urls: [url], methods });
    t.teardown(() => server.close());
    await eventually('the client connects again', () =>
      client.unary('/t.T/Echo', hello, timeoutMs).then(Boolean, () => false),
    );
    t.strictSame(await client.unary('/t.T/Echo', hello, timeoutMs), hello);
    await t.rejects(client.unary('/t.T/Fail', hello, timeoutMs), {
      code: grpcCode.failedPrecondition,
      message: /^not now: 100 % – ü$/,
    });
    await t.rejects(client.unary('/t.T/Never', hello, 20), { code: grpcCode.deadlineExceeded });

    const abort = new AbortController();
    const events: Uint8Array[] = [];
    for await (const event of client.serverStream('/t.T/Events', hello, abort)) {
      events.push(event);
      abort.abort();
    }
    t.strictSame(events, [hello]);
    await t.rejects(client.serverStream('/t.T/None', hello, new AbortController()).next(), {
      code: grpcCode.unimplemented,
    });

    const pending = client.unary('/t.T/Never', hello, timeoutMs);
    await client.unary('/t.T/Echo', hello, timeoutMs);
    client.close();
    await t.rejects(pending, { code: grpcCode.cancelled });
    await t.rejects(client.unary('/t.T/Echo', hello, timeoutMs), { code: grpcCode.cancelled });
  },
);

void t.test('with TLS, the client checks the CA and the address in the server’s certificate', async (t) => {
  const authority = await TestCa.make('CN=ours');
  const other = await TestCa.make('CN=other');
  const server = await serveGrpc({ urls: ['https://0.0.0.0:0'], methods, tls: await authority.tlsFor('server') });
  t.teardown(() => server.close());
  const echo = async (host: string, from: typeof authority): Promise<Uint8Array> => {
    const client = new GrpcJsClient(`https://${host}:${server.ports[0]}`, pemTls(await from.tlsFor('client')));
    return client.unary('/t.T/Echo', hello, timeoutMs).finally(() => client.close());
  };
  t.strictSame(await echo('127.0.0.1', authority), hello);
  await t.rejects(echo('127.0.0.1', other), { code: grpcCode.unavailable });
  if (process.platform === 'linux') await t.rejects(echo('127.0.0.2', authority), { message: /does not match/ });
});
