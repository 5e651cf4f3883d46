import { once } from 'node:events';
import { createServer, type RequestListener, STATUS_CODES } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import t, { type Test } from 'tap';
import { sleep, systemClock } from '../clock.ts';
import { seededRandom } from '../random.ts';
import { refuseUnreadable } from './refuse-unreadable.ts';

const head = 'POST / HTTP/1.1\r\nHost: a\r\n';

/** Sends `text` to a new server, and keeps sending until the server disconnects. */
async function exchange(t: Test, text: string, serve: RequestListener = () => {}) {
  const server = createServer(serve).on('clientError', refuseUnreadable).listen(0, '127.0.0.1');
  t.teardown(() => server.close());
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const socket = connect({ port, host: '127.0.0.1', allowHalfOpen: true }).on('error', () => {});
  let answer = '';
  socket.on('data', (chunk: Buffer) => (answer += chunk.toString()));
  const startMs = systemClock.monotonicMs();
  socket.write(text);
  await once(socket, 'data');
  for (; !socket.destroyed; await sleep(10)) socket.write('x');
  return { answer, openMs: systemClock.monotonicMs() - startMs };
}

void t.test('a refused client has time to read the answer, however much more it sends', async (t) => {
  const random = seededRandom(1);
  const faults = [
    ['? / HTTP/1.1\r\n', '400 Bad Request'],
    [`${head}Content-Length: 1\r\nContent-Length: 2\r\n\r\n`, '400 Bad Request'],
    [`${head}Transfer-Encoding: chunked\r\n\r\nno size\r\n`, '400 Bad Request'],
    [`${head}Transfer-Encoding: chunked\r\n\r\n1;${'x'.repeat(20_000)}`, `413 ${STATUS_CODES[413]}`],
    [`${head}a: ${'x'.repeat(20_000)}`, '431 Request Header Fields Too Large'],
  ] as const;
  const tries = [...faults, ...faults, ...faults].map(async ([text, status]) => {
    const { answer, openMs } = await exchange(t, text + 'x'.repeat(2 ** random.below(21)));
    t.match(answer, new RegExp(`^HTTP/1.1 ${status}\r\n.*\r\n\r\n${status}$`, 's'));
    // a lower bound, which a busy machine cannot break
    t.ok(openMs > 400, 'no early reset');
  });
  await Promise.all(tries);
});

void t.test('a refusal never becomes part of a response that has begun', async (t) => {
  const { answer } = await exchange(t, `${head}\r\n`, (_request, response) => {
    response.writeHead(200, { 'content-length': 100 }).write('begun');
  });
  t.match(answer, /\r\n\r\nbegun$/);
});
