import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { Duplex } from 'node:stream';
import t from 'tap';
import { TestClock } from '../testing/test-clock.ts';
import { blockedHeartbeatMs } from './http-limits.ts';
import { webSocketOf } from './web-socket-server.ts';

void t.test('a paused WebSocket stays open for a live client, and closes when its client is gone', async (t) => {
  const clock = new TestClock();
  let failure: Error | null = null;
  const socket = new Duplex({ read() {}, write: (_chunk, _encoding, done) => done(failure) });
  const headers = { upgrade: 'websocket', 'sec-websocket-version': '13', 'sec-websocket-key': `${'A'.repeat(22)}==` };
  const request = { method: 'GET', headers } as IncomingMessage;
  const client = await webSocketOf(request, socket, Buffer.alloc(0), '', clock);
  client.pause();
  clock.advance(100 * blockedHeartbeatMs);
  t.equal(client.readyState, client.OPEN);
  failure = new Error('EPIPE');
  clock.advance(blockedHeartbeatMs);
  await once(client, 'close');
  t.equal(clock.pendingTimers, 0);
});
