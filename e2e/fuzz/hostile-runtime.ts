import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Duplex } from 'node:stream';
import type { Random } from '../../base/random.ts';
import { hostileSpdy, spdyData } from './hostile-frames.ts';

export interface HostileRuntime {
  readonly url: string;
  /** the open connections */
  readonly open: ReadonlySet<Duplex>;
  /** Starts reading on all connections, because a paused socket does not notice when its peer closes. */
  resume(): void;
  close(): void;
}

const switched = 'HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: SPDY/3.1\r\n\r\n';
const answers: readonly string[] = [
  'HTTP/1.1 400 Bad Request\r\nContent-Length: 100\r\n\r\nhalf',
  'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n',
  'HTTP/1.1 999 \r\n\r\n',
  'no HTTP at all\r\n\r\n',
  '',
];

/** Starts a fake streaming server of a container runtime. It answers upgrade requests with invalid HTTP or SPDY. */
export async function startHostileRuntime(random: () => Random): Promise<HostileRuntime> {
  const open = new Set<Duplex>();
  const server = createServer();
  server.on('upgrade', (_request, socket: Duplex) => {
    open.add(socket);
    socket.on('error', () => {});
    socket.once('end', () => socket.destroy()); // otherwise Node.js keeps the connection half-open
    socket.once('close', () => open.delete(socket));
    behave(socket, random());
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  return {
    url: `http://127.0.0.1:${port}/`,
    open,
    resume: () => {
      for (const socket of open) socket.resume();
    },
    close: () => {
      for (const socket of open) socket.destroy();
      server.close();
    },
  };
}

function behave(socket: Duplex, random: Random): void {
  if (random.below(12) === 0) {
    socket.end(answers[random.below(answers.length)]);
    return;
  }
  socket.write(switched);
  if (random.below(6) > 0) socket.resume(); // some connections never read
  for (let i = random.below(12); i > 0; i--) socket.write(hostileSpdy(random));
  if (random.below(10) === 0) {
    const output = spdyData(3, 0, Buffer.alloc(64 * 1024, 'x'));
    for (let i = 0; i < 100; i++) socket.write(output);
  }
  const end = random.below(8);
  if (end === 0) socket.end();
  else if (end === 1) socket.destroy();
}
