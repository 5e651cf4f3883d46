import { once } from 'node:events';
import { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import t from 'tap';
import { upgradeResponse } from './upgrade-response.ts';

void t.test('a large response to an upgrade request continues once the socket has drained', async (t) => {
  const socket = new Duplex({ read() {}, write: (_chunk, _encoding, done) => void setImmediate(done) }) as Socket;
  const response = upgradeResponse(new IncomingMessage(socket), socket)!;
  let drains = 0;
  response.on('drain', () => drains++);
  response.write(Buffer.alloc(1024 * 1024));
  t.ok(response.writableNeedDrain);
  await once(socket, 'drain');
  t.equal(drains, 1);
  t.notOk(response.writableNeedDrain);
});
