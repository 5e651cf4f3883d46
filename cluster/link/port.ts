/** Accepts and dials connections between machines. They use mutual TLS 1.3, and a key identifies each machine. */
import { once } from 'node:events';
import type { AddressInfo, Socket } from 'node:net';
import { connect, createServer, type TLSSocket } from 'node:tls';
import { sleep, systemClock } from '../../base/clock.ts';
import { hostPort } from '../../base/net/host-port.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import { keyOfRemote, type Identity } from './identity.ts';
import { ConnectionEndedError, messageBytesMax, readMessage, strangerBytesMax } from './messages.ts';

const ALPNProtocols = ['kuorum-link/1'];
/** The time limit for the handshake and the first message together. */
export const handshakeTimeoutMs = 10_000;
/**
 * The maximum number of connections that have not presented a known key. Beyond it the oldest is closed, so that
 * unknown clients cannot lock machines out with idle connections.
 */
export const strangersMax = 256;
const connectionsMax = 20_000;
/** The delay between connection attempts to successive addresses. */
const staggerMs = 100;

export interface Place {
  readonly hosts: readonly string[];
  readonly port: number;
}

export interface PortOptions {
  readonly identity: Identity;
  readonly port: number;
  /** by default all addresses */
  readonly host?: string | undefined;
  isKnown(key: string): boolean;
  /** called for each new connection, once its first message has arrived */
  accept(socket: TLSSocket, key: string, opening: Record<string, unknown>): void;
  /** called if a known machine's first message is invalid. Never called for strangers, who could flood the log */
  onFault?(key: string, error: unknown): void;
}

export interface Port {
  readonly port: number;
  stop(): void;
}

const originOf = ({ remoteAddress, remotePort, localAddress }: Socket): string =>
  `${remoteAddress} ${remotePort} ${localAddress}`;

export async function openPort(options: PortOptions): Promise<Port> {
  /**
   * connections that have not presented a known key, oldest first. `cancel` stops the timer that closes a connection
   * after `handshakeTimeoutMs`
   */
  const unverified = new Map<string, { readonly raw: Socket; readonly cancel: () => void }>();
  const all = new Set<Socket>();
  const greet = async (socket: TLSSocket): Promise<void> => {
    const key = keyOfRemote(socket);
    const origin = originOf(socket);
    const entry = unverified.get(origin);
    if (key === '') return void socket.destroy();
    const isKnown = options.isKnown(key);
    if (isKnown) unverified.delete(origin);
    try {
      const opening = await readMessage(socket, undefined, isKnown ? messageBytesMax : strangerBytesMax);
      entry?.cancel();
      options.accept(socket, key, opening);
    } catch (error) {
      if (isKnown && !(error instanceof ConnectionEndedError)) options.onFault?.(key, error);
      throw error;
    }
  };
  const tls = {
    ...options.identity.pair,
    minVersion: 'TLSv1.3',
    ALPNProtocols,
    requestCert: true,
    rejectUnauthorized: false,
  } as const;
  const server = createServer({ ...tls, noDelay: true, allowHalfOpen: true }, (socket) => {
    socket.on('error', () => socket.destroy());
    greet(socket).catch(() => socket.destroy());
  });
  server.on('tlsClientError', (_, socket) => socket.destroy());
  server.on('connection', (raw: Socket) => {
    const origin = originOf(raw);
    const entry = { raw, cancel: systemClock.after(handshakeTimeoutMs, () => raw.destroy()) };
    all.add(raw);
    raw.once('close', () => {
      entry.cancel();
      all.delete(raw);
      if (unverified.get(origin) === entry) unverified.delete(origin);
    });
    if (unverified.set(origin, entry).size <= strangersMax) return;
    const [oldest = ''] = unverified.keys();
    unverified.get(oldest)?.raw.destroy();
    unverified.delete(oldest);
  });
  server.maxConnections = connectionsMax;
  await once(server.listen(options.port, options.host), 'listening').catch((error: unknown) => {
    const why = messageOf(error).includes('EADDRINUSE') ? 'another program uses it' : messageOf(error);
    throw new UserError(`cannot open port ${options.port} for other machines: ${why}. Choose another with --port`);
  });
  server.on('error', () => {}); // a failed accept affects only that connection
  const stop = (): void => {
    server.close();
    for (const socket of all) socket.destroy();
  };
  return { port: (server.address() as AddressInfo).port, stop };
}

async function dialHost(own: Identity, key: string, host: string, port: number, over: AbortSignal): Promise<TLSSocket> {
  const options = { host, port, secureContext: own.context, ALPNProtocols, allowHalfOpen: true };
  // no CA signs a machine's certificate, so skip chain verification and compare its key with the expected one below
  const socket = connect({ ...options, rejectUnauthorized: false }).setNoDelay();
  socket.on('error', () => socket.destroy());
  try {
    await once(socket, 'secureConnect', { signal: over });
    if (keyOfRemote(socket) !== key) throw new Error('another machine answers');
    return socket;
  } catch (error) {
    socket.destroy();
    throw error;
  }
}

/**
 * Connects to the machine with this key, at the first address that works.
 * The error lists each address and why it failed.
 */
export async function dialMachine(own: Identity, key: string, place: Place, timeoutMs: number): Promise<TLSSocket> {
  const over = new AbortController();
  const cancel = systemClock.after(timeoutMs, () => over.abort());
  const attempts = place.hosts.map(async (host, i) => {
    if (i > 0) await sleep(i * staggerMs, systemClock, over.signal);
    return dialHost(own, key, host, place.port, over.signal);
  });
  try {
    const first = await Promise.any(attempts);
    for (const attempt of attempts) attempt.then((socket) => socket === first || socket.destroy()).catch(() => {});
    return first;
  } catch (error) {
    const faults = ((error as AggregateError).errors as NodeJS.ErrnoException[]).map(
      ({ name, code, message }, i) =>
        `${hostPort(place.hosts[i] ?? '', place.port)}: ${name === 'AbortError' ? 'no answer' : (code ?? message)}`,
    );
    throw new Error(faults.join(', ') || 'no address is known', { cause: error });
  } finally {
    cancel();
    over.abort();
  }
}
