/**
 * A test program that acts as client and server in one of the network namespaces that `networks.sh` creates.
 * It reads each command as a line of JSON, listens or connects, and answers with `[id, text]`.
 */
import { createSocket, type Socket as UdpSocket } from 'node:dgram';
import { connect, createServer, type Socket } from 'node:net';
import { createInterface } from 'node:readline';

export interface PlaceCommand {
  readonly id: number;
  readonly name: string;
  readonly does: 'listen' | 'tcp' | 'udp' | 'hold';
  readonly host: string;
  readonly port: number;
  /** names a flow: UDP commands with the same name reuse one source port, and `hold` commands reuse one connection */
  readonly flow?: string;
}

/** `afterScaledTimeout` expires after it has made this many loopback connections, `pauseMs` apart. */
const ownConnections = 15;
const pauseMs = 50;
const plain = (address = ''): string => address.replace('::ffff:', '');
const answer = (id: number, text: string): boolean => process.stdout.write(`${JSON.stringify([id, text])}\n`);
const flows = new Map<string, UdpSocket>();
const held = new Map<string, Socket>();
const familyOf = (host: string): 'udp4' | 'udp6' => (host.includes(':') ? 'udp6' : 'udp4');

/**
 * Calls `act` after a timeout that grows with the machine's load. Instead of reading a clock, it waits for a fixed
 * number of connections to this process's own server.
 */
function afterScaledTimeout(act: () => void): { cancel(): void } {
  const over = new AbortController();
  const connectOnce = (): Promise<void> =>
    new Promise((resolve) => {
      const socket = connect({ host: '127.0.0.1', port: 8080 });
      socket.resume().on('error', () => {});
      socket.on('close', () => setTimeout(resolve, pauseMs));
    });
  const wait = async (): Promise<void> => {
    for (let i = 0; i < ownConnections && !over.signal.aborted; i++) await connectOnce();
    if (!over.signal.aborted) act();
  };
  void wait();
  return { cancel: () => over.abort() };
}

/** Starts a TCP and a UDP server, which reply with `name` and the client's address. */
function listen({ id, name, host, port }: PlaceCommand): void {
  const server = createServer((client) => {
    client.on('error', () => client.destroy());
    client.end(`${name} ${plain(client.remoteAddress)}`);
  });
  server.listen(port, host, () => {
    const udp = createSocket(familyOf(host));
    udp.on('message', (_query, from) => udp.send(`${name} ${plain(from.address)}`, from.port, from.address));
    udp.bind(port, host, () => answer(id, 'listens'));
  });
}

function tcp({ id, host, port }: PlaceCommand): void {
  let text = '';
  const socket = connect({ host, port });
  const silence = afterScaledTimeout(() => socket.destroy(new Error('silence')));
  socket.on('data', (chunk) => (text += String(chunk)));
  socket.on('error', (error: NodeJS.ErrnoException) => (text ||= error.code ?? error.message));
  socket.on('close', () => {
    silence.cancel();
    answer(id, text);
  });
}

/** The first call for a flow opens a connection and keeps it open. The second call writes until a write fails. */
function hold({ id, host, port, flow = '' }: PlaceCommand): void {
  const known = held.get(flow);
  if (known === undefined) {
    const socket = connect({ host, port, allowHalfOpen: true });
    held.set(flow, socket);
    socket.resume().on('end', () => answer(id, 'open'));
    return;
  }
  const writes = setInterval(() => known.write('?'), pauseMs);
  const finish = (text: string): void => {
    silence.cancel();
    clearInterval(writes);
    held.delete(flow);
    known.destroy();
    answer(id, text);
  };
  const silence = afterScaledTimeout(() => finish('silence'));
  known.on('error', () => finish('ended'));
}

/** Sends a datagram. The socket is connected, because only a connected UDP socket reports ECONNREFUSED. */
function udp({ id, host, port, flow = '' }: PlaceCommand): void {
  const known = flows.get(flow);
  const socket = known ?? createSocket(familyOf(host));
  if (flow !== '') flows.set(flow, socket);
  const finish = (text: string): void => {
    silence.cancel();
    socket.removeAllListeners();
    if (flow === '') socket.close();
    answer(id, text);
  };
  const silence = afterScaledTimeout(() => finish('silence'));
  socket.on('message', (message) => finish(String(message)));
  socket.on('error', (error: NodeJS.ErrnoException) => finish(error.code ?? error.message));
  if (known === undefined) socket.connect(port, host, () => socket.send('?'));
  else socket.send('?');
}

createInterface({ input: process.stdin }).on('line', (line) => {
  const command = JSON.parse(line) as PlaceCommand;
  ({ listen, tcp, udp, hold })[command.does](command);
});
