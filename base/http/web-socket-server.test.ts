import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { Duplex } from 'node:stream';
import t from 'tap';
import { TestClock } from '../testing/test-clock.ts';
import { blockedHeartbeatMs } from './http-limits.ts';
import { webSocketOf } from './web-socket-server.ts';

const headers = { upgrade: 'websocket', 'sec-websocket-version': '13', 'sec-websocket-key': `${'A'.repeat(22)}==` };
const request = { method: 'GET', headers } as IncomingMessage;

void t.test('a paused WebSocket stays open for a live client, and closes when its client is gone', async (t) => {
  const clock = new TestClock();
  let failure: Error | null = null;
  const socket = new Duplex({ read() {}, write: (_chunk, _encoding, done) => done(failure) });
  const client = await webSocketOf(request, socket, Buffer.alloc(0), '', clock);
  client.pause();
  clock.advance(100 * blockedHeartbeatMs);
  t.equal(client.readyState, client.OPEN);
  failure = new Error('EPIPE');
  clock.advance(blockedHeartbeatMs);
  await once(client, 'close');
  t.equal(clock.pendingTimers, 0);
});

void t.test('close() ends the connection after the last frame, without waiting for the client', async (t) => {
  const written: Buffer[] = [];
  const write = (chunk: Buffer, _: string, done: () => void): void => {
    written.push(chunk);
    setImmediate(done);
  };
  const socket = new Duplex({ read() {}, write });
  t.teardown(() => socket.destroy());
  const client = await webSocketOf(request, socket, Buffer.alloc(0), '');
  client.send('last');
  client.close(1000);
  await once(socket, 'finish');
  t.ok(Buffer.concat(written).toString('latin1').endsWith('last\x88\x02\x03\xe8'));
  t.notOk(socket.destroyed, 'late input does not cause a reset');
});

void t.test('webSocketOf rejects if the client has already disconnected', async (t) => {
  const socket = new Duplex();
  await once(socket.destroy(), 'close');
  await t.rejects(webSocketOf(request, socket, Buffer.alloc(0), ''), /the client disconnected/);
});
