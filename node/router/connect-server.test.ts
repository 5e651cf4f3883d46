import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import t from 'tap';
import { connectUnix } from '../../base/net/unix-socket.ts';
import { serveConnect } from './connect-server.ts';
import { dial, DialError, dialThrough } from './dial.ts';
import { parseTarget } from '../../base/net/connect-target.ts';

const folder = mkdtempSync(join(tmpdir(), 'kuorum-connect-'));
t.teardown(() => rmSync(folder, { recursive: true, force: true }));

const texts = [
  { text: '10.244.1.5:80', target: { host: '10.244.1.5', port: 80 } },
  { text: 'web.example:443', target: { host: 'web.example', port: 443 } },
  { text: '[fd00::5]:8443', target: { host: 'fd00::5', port: 8443 } },
  { text: 'fd00::5:8443', target: undefined },
  { text: '[web]:80', target: undefined },
  { text: '10.0.0.1', target: undefined },
  { text: '10.0.0.1:0', target: undefined },
  { text: '10.0.0.1:65536', target: undefined },
  { text: 'http://10.0.0.1:80/', target: undefined },
  { text: '', target: undefined },
];
for (const { text: input, target } of texts) {
  void t.test(`parseTarget(${JSON.stringify(input)})`, (t) => {
    t.strictSame(parseTarget(input), target);
    t.end();
  });
}

void t.test('a CONNECT proxy connects a client to its target, or reports why it cannot', async (t) => {
  const echo = createServer({ allowHalfOpen: true }, (client) => client.pipe(client)).listen(0, '127.0.0.1');
  await once(echo, 'listening');
  const { port } = echo.address() as AddressInfo;
  const socket = join(folder, 'proxy.sock');
  const proxy = await serveConnect({
    socket,
    dial: async (target) => {
      if (target.host === '192.0.2.1') throw new DialError(403, 'not for you\r\nx: y');
      return dial(target);
    },
  });
  t.teardown(async () => {
    await proxy.stop();
    echo.close();
  });
  const through = await dialThrough(socket, { host: '127.0.0.1', port }, '');
  through.end('hello');
  t.equal(await text(through), 'hello');
  await t.rejects(dialThrough(socket, { host: '192.0.2.1', port }, ''), { code: 403, message: 'not for you x: y' });
  echo.close();
  await t.rejects(dialThrough(socket, { host: '127.0.0.1', port }, ''), { code: 502, message: /ECONNREFUSED/ });
  const other = connectUnix(socket);
  other.end('GET / HTTP/1.1\r\nhost: x\r\n\r\n');
  t.match(await text(other), /^HTTP\/1\.1 405 /);
  const early = connectUnix(socket);
  early.end(`CONNECT nonsense HTTP/1.1\r\nhost: x\r\n\r\n`);
  t.match(await text(early), /^HTTP\/1\.1 400 not an address with a port: nonsense\r\n/);
});

void t.test('dialThrough fails at once if no proxy listens on the socket', async (t) => {
  const target = { host: '10.0.0.1', port: 1 };
  await t.rejects(dialThrough(join(folder, 'none'), target, 'node-1 is not running'), {
    code: 502,
    message: 'node-1 is not running',
  });
});
