import { once } from 'node:events';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { newBackend } from './backend.ts';
import { Prober } from './prober.ts';

void t.test(
  'the prober counts each ping that a busy API server leaves unanswered, without reconnecting every time',
  async (t) => {
    const sockets: Socket[] = [];
    const server = createServer((socket) => sockets.push(socket.on('error', () => {}))).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const backend = newBackend({ port: (server.address() as AddressInfo).port, isPaused: () => false });
    const prober = new Prober([backend], { host: '127.0.0.1', ca: '', onPinged() {} });
    t.teardown(() => {
      prober.stop();
      for (const socket of sockets) socket.destroy();
      server.close();
    });
    await eventually('five pings are late', () => backend.silences >= 5);
    t.ok(sockets.length < 5, `${sockets.length} connections`);
  },
);
