import http2 from 'node:http2';
import { connect } from 'node:net';
import { setTimeout } from 'node:timers/promises';
import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { serveGrpcJs } from './grpc-js-server.ts';
import { frameType, preface } from '../http2/frame.ts';
import { serveGrpc } from './frames/grpc-server.ts';
import type { Method } from './server.ts';

t.setTimeout(300_000); // only catches a hang; busy machines are slow
const raw = { decode: (bytes: Uint8Array) => bytes, encode: (bytes: Uint8Array) => bytes };
const echo: Method = { kind: 'unary', path: '/t.T/Echo', request: raw, response: raw, handle: (bytes) => bytes };
const emptySettings = Buffer.from([0, 0, 0, frameType.settings, 0, 0, 0, 0, 0]);

for (const [name, serve] of [
  ['lean', serveGrpc],
  ['grpc-js', serveGrpcJs],
] as const) {
  const start = async (t: { teardown(fn: () => unknown): unknown }, limits: object): Promise<number> => {
    const server = await serve({ urls: ['http://127.0.0.1:0'], methods: [echo], limits });
    t.teardown(() => server.close());
    return server.ports[0]!;
  };

  void t.test(`${name}: the server advertises its limit of concurrent calls`, async (t) => {
    const session = http2.connect(`http://127.0.0.1:${await start(t, { maxConcurrentCalls: 3 })}`);
    t.teardown(() => session.destroy());
    const settings = await new Promise<http2.Settings>((resolve) => session.once('remoteSettings', resolve));
    t.equal(settings.maxConcurrentStreams, 3);
  });

  void t.test(`${name}: an HTTP/1.1 request gets its answer wherever its first line is split`, async (t) => {
    const port = await start(t, {});
    const request = 'PATCH /none HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\r\n';
    for (let at = 1; at <= 'PATCH /'.length; at++) {
      const socket = connect({ port, host: '127.0.0.1', noDelay: true });
      await new Promise((sent) => socket.write(request.slice(0, at), sent));
      await setTimeout(20);
      socket.write(request.slice(at));
      t.match(String(Buffer.concat(await socket.toArray())), /^HTTP\/1\.1 \d{3} /, `after ${at} bytes`);
    }
  });

  void t.test(
    `${name}: an idle client that ignores keep-alive pings is disconnected; one that answers stays connected`,
    async (t) => {
      const port = await start(t, { keepAliveMs: 100, keepAliveAnswerMs: 4000 });
      const silent = connect(port, '127.0.0.1');
      let closed = false;
      silent.on('close', () => (closed = true)).on('error', () => {});
      silent.resume();
      silent.write(Buffer.concat([Buffer.from(preface), emptySettings]));
      const session = http2.connect(`http://127.0.0.1:${port}`);
      t.teardown(() => session.destroy());
      await new Promise((resolve) => session.once('connect', resolve));
      await eventually('the silent connection is closed', () => closed);
      t.equal(session.closed, false);
    },
  );
}
