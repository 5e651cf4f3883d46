import { once } from 'node:events';
import { createServer } from 'node:http';
import { connect, type AddressInfo } from 'node:net';
import t from 'tap';
import { WebSocketServer } from 'ws';
import type { TerminalRequest } from '../model/terminal.ts';
import type { ApiAccess } from './api-access.ts';
import { openTerminal } from './open-terminal.ts';

void t.test('a terminal uses the credentials and the proxy of its kubeconfig', async (t) => {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 }).on('connection', (socket, { headers }) => {
    socket.send(Buffer.from(`\x01${headers.authorization}`));
    socket.close();
  });
  const tunnels: string[] = [];
  const proxy = createServer().on('connect', ({ url, headers }, socket) => {
    tunnels.push(`${url} ${headers['proxy-authorization']}`);
    const onward = connect((server.address() as AddressInfo).port, '127.0.0.1');
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    for (const each of [socket, onward]) each.on('error', () => {});
    socket.pipe(onward).pipe(socket);
  });
  await Promise.all([once(server, 'listening'), once(proxy.listen(0, '127.0.0.1'), 'listening')]);
  t.teardown(() => [server, proxy].forEach((each) => each.close()));
  const place = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const config = {
    servers: [`http://${place}`],
    proxyUrl: `http://me:s@127.0.0.1:${(proxy.address() as AddressInfo).port}`,
    credentials: { token: () => Promise.resolve('t'), forget() {} },
  };
  const api = { pathOf: () => Promise.resolve('/exec') } as unknown as ApiAccess;
  const shown: string[] = [];
  const send = (text: string): Promise<void> => Promise.resolve(void shown.push(text));
  const request = { container: 'c', columns: 80, rows: 24 } as TerminalRequest;
  await openTerminal(api, config)(request, { signal: new AbortController().signal, send, onMore() {} });
  t.strictSame(shown, ['Bearer t']);
  t.strictSame(tunnels, [`${place} Basic bWU6cw==`]);
});

void t.test('a resize that arrives before the socket of a terminal opens is not lost', async (t) => {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
  let size = '';
  server.on('connection', (socket) =>
    socket.once('message', (data: Buffer) => {
      size = String(data.subarray(1));
      socket.close();
    }),
  );
  await once(server, 'listening');
  t.teardown(() => server.close());
  const config = { servers: [`http://127.0.0.1:${(server.address() as AddressInfo).port}`] };
  const api = { pathOf: () => Promise.resolve('/exec') } as unknown as ApiAccess;
  const request = { container: 'c', columns: 80, rows: 24 } as TerminalRequest;
  let more: (next: TerminalRequest) => void = () => {};
  const ended = openTerminal(api, config)(request, {
    signal: new AbortController().signal,
    send: () => Promise.resolve(),
    onMore: (listener) => void (more = listener),
  });
  more({ ...request, columns: 120 });
  await ended;
  t.equal(size, '{"Width":120,"Height":24}');
});

void t.test('a terminal fails with the text of an end status that is not JSON', async (t) => {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 }).on('connection', (socket) => {
    socket.send(Buffer.from('\x03'));
    socket.send(Buffer.from('\x03the container has ended'));
    socket.close();
  });
  await once(server, 'listening');
  t.teardown(() => server.close());
  const config = { servers: [`http://127.0.0.1:${(server.address() as AddressInfo).port}`] };
  const api = { pathOf: () => Promise.resolve('/exec') } as unknown as ApiAccess;
  const request = { container: 'c', columns: 80, rows: 24 } as TerminalRequest;
  const exchange = { signal: new AbortController().signal, send: () => Promise.resolve(), onMore() {} };
  await t.rejects(async () => openTerminal(api, config)(request, exchange), { message: 'the container has ended' });
});
