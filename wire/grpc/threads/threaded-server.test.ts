// grpc-server.test.ts and frames/plain-http.test.ts also run with an I/O thread.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as grpc from '@grpc/grpc-js';
import t from 'tap';
import { silentLog } from '../../../base/log.ts';
import { eventually } from '../../../client/testing/eventually.ts';
import type { Method } from '../server.ts';
import { createTestAuthority } from '../testing/certificates.ts';
import { tlsFromFiles } from '../tls-files.ts';
import { canSharePorts, serveInThreads } from './threaded-server.ts';

const encode = (text: string): Buffer => Buffer.from(text);
const decode = (bytes: Uint8Array): string => Buffer.from(bytes).toString();
const codecs = { request: { encode, decode }, response: { encode, decode } };
const who: Method = {
  kind: 'unary',
  path: '/t.T/Who',
  ...codecs,
  handle: async (request: string, call) => `${call.peerCommonName} ${call.metadata('token')} ${request}`,
};

function clientOf(port: number, credentials = grpc.credentials.createInsecure()) {
  const client = new grpc.Client(`localhost:${port}`, credentials, { 'grpc.use_local_subchannel_pool': 1 });
  t.teardown(() => client.close());
  const ask = (request: string, token?: string): Promise<string | undefined> =>
    new Promise((resolve, reject) => {
      const metadata = grpc.Metadata.fromHttp2Headers(token === undefined ? {} : { token });
      client.makeUnaryRequest(
        who.path,
        encode,
        decode,
        request,
        metadata,
        { deadline: Date.now() + 60_000 },
        (error, answer) => (error ? reject(error) : resolve(answer)),
      );
    });
  return { client, ask };
}

for (const threads of [1, 3]) {
  const skip = threads > 1 && !canSharePorts() && 'needs Linux and Node.js 22.12';
  void t.test(`${threads} threads: calls of all sizes keep their own caller and answer`, { skip }, async (t) => {
    const server = await serveInThreads({ urls: ['http://127.0.0.1:0'], methods: [who] }, threads);
    t.teardown(() => server.close());
    const clients = Array.from({ length: 6 }, () => clientOf(server.ports[0]!));
    const calls = Array.from({ length: 300 }, (_, i) => ({
      request: String(i).repeat(i % 50 === 7 ? 150_000 : i % 9),
      token: i % 5 === 0 ? undefined : `token-${i % 4}`,
    }));
    const answers = await Promise.all(calls.map(({ request, token }, i) => clients[i % 6]!.ask(request, token)));
    t.strictSame(
      calls.flatMap(({ request, token }, i) => (answers[i] === `undefined ${token} ${request}` ? [] : [i])),
      [],
    );
    await eventually('the traffic is counted', () => server.traffic!().sentBytes > 2_000_000);
    const again = serveInThreads({ urls: [`http://127.0.0.1:${server.ports[0]}`], methods: [] }, threads);
    await t.rejects(again, /cannot listen on .*EADDRINUSE/, 'a second server does not share the port');
  });
}

void t.test('a client cannot send without limit to a handler that does not read', async (t) => {
  let read!: () => void;
  const reading = new Promise<void>((resolve) => (read = resolve));
  const handle = async (stream: { requests: AsyncIterable<string>; send(text: string): unknown }): Promise<void> => {
    await reading;
    let count = 0;
    for await (const _ of stream.requests) count++;
    stream.send(String(count));
  };
  const methods: Method[] = [who, { kind: 'bidi-stream', path: '/t.T/Count', ...codecs, handle }];
  const server = await serveInThreads({ urls: ['http://127.0.0.1:0'], methods }, 1);
  t.teardown(() => server.close());
  const { client, ask } = clientOf(server.ports[0]!);
  const stream = client.makeBidiStreamRequest('/t.T/Count', encode, decode);
  let written = 0;
  for (let i = 0; i < 100; i++) stream.write('x'.repeat(100_000), () => written++);
  stream.end();
  for (let i = 0; i < 200; i++) await ask('');
  t.ok(written > 0 && written < 30, `${written} of 100 messages have left the client`);
  read();
  t.strictSame(await stream.toArray(), ['100']);
});

void t.test('the thread checks certificates by the files and their allowed names', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-threads-'));
  t.teardown(() => rmSync(folder, { recursive: true }));
  const authority = await createTestAuthority('ca');
  const own = await authority.issue('server');
  const paths = { cert: join(folder, 'cert'), key: join(folder, 'key'), ca: join(folder, 'ca') };
  for (const name of ['cert', 'key', 'ca'] as const) writeFileSync(paths[name], own[name]);
  const tls = await tlsFromFiles(paths, silentLog, { commonNames: ['ann'] });
  const reasons = new Set<string>();
  const onRefused = (_: string, reason: string): void => void reasons.add(reason);
  const server = await serveInThreads({ urls: ['https://127.0.0.1:0'], methods: [who], tls, onRefused }, 1);
  t.teardown(() => server.close());
  const as = async (name: string): Promise<string | undefined> => {
    const { ca, key, cert } = await authority.issue(name);
    return clientOf(server.ports[0]!, grpc.credentials.createSsl(encode(ca), encode(key), encode(cert))).ask('hello');
  };
  await t.rejects(as('bob'), { code: grpc.status.UNAVAILABLE });
  t.equal(await as('ann'), 'ann undefined hello');
  t.strictSame([...reasons], ['the common name bob is not allowed']);
});
