import { once } from 'node:events';
import { createSecureServer } from 'node:http2';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import t from 'tap';
import type { Test } from 'tap';
import { TestCa } from '../../testing/certificates.ts';
import { UndiciAgent, throughProxy } from './undici-agent.ts';

/** This much unread data makes undici pause its parser. */
const bodyBytes = 64 * 1024;

/** Reads a response only after the server has closed the connection. Returns the length of its body. */
async function readLate(t: Test, header: string, close: 'end' | 'resetAndDestroy'): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const agent = new UndiciAgent({});
  t.teardown(() => agent.dispatcher.destroy().then(() => void server.close()));
  const answer = agent.request(`http://127.0.0.1:${(server.address() as AddressInfo).port}`, {});
  const [socket] = (await once(server, 'connection')) as [Socket];
  await once(socket, 'data');
  socket.write(`HTTP/1.0 200 OK\r\n${header}\r\n\r\n${'x'.repeat(bodyBytes)}`);
  const { body } = await answer;
  while (body.readableLength < bodyBytes) await sleep(5);
  socket[close]();
  await sleep(50);
  return (await text(body)).length;
}

void t.test('a slow reader gets the whole body from a server that closes the connection', async (t) => {
  t.equal(await readLate(t, `Content-Length: ${bodyBytes}`, 'end'), bodyBytes);
  t.equal(await readLate(t, 'Connection: close', 'end'), bodyBytes);
});

void t.test('a slow reader gets an error if the body is cut off', async (t) => {
  await t.rejects(readLate(t, `Content-Length: ${bodyBytes + 1}`, 'end'));
  await t.rejects(readLate(t, `Content-Length: ${bodyBytes + 1}`, 'resetAndDestroy'));
});

void t.test('requests use HTTP/1.1 even if the server prefers HTTP/2', async (t) => {
  const tls = await (await TestCa.make()).issue('CN=server');
  const server = createSecureServer({ ...tls, allowHTTP1: true }, (request, reply) => reply.end(request.httpVersion));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => void server.close());
  const options = { rejectUnauthorized: false };
  for (const connect of [options, throughProxy(() => undefined, options)]) {
    const agent = new UndiciAgent({ connect });
    const { body } = await agent.request(`https://127.0.0.1:${(server.address() as AddressInfo).port}`, {});
    t.equal(await body.text(), '1.1');
    await agent.dispatcher.destroy();
  }
});
