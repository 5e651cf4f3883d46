import { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import t from 'tap';
import { TestClock } from '../../base/testing/test-clock.ts';
import { RequestConnection } from './request-connection.ts';

void t.test('an idle connection closes, even if an earlier timeout found it busy', async (t) => {
  const socket = new Socket();
  socket.cork();
  t.teardown(() => void socket.destroy());
  const connection = new RequestConnection(socket as TLSSocket, 'server', new TestClock());
  const abort = new AbortController();
  const failed = t.rejects(connection.send({ method: 'GET', path: '/', headers: {}, signal: abort.signal }));
  socket.emit('timeout');
  abort.abort();
  await failed;
  t.ok(connection.hasRoom);
  socket.emit('timeout');
  t.notOk(connection.hasRoom);
});
