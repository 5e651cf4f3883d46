/** Sends HTTP upgrade requests to another server, and relays the upgraded connection in both directions. */
import { request as httpRequest, type Agent, type IncomingHttpHeaders, type IncomingMessage } from 'node:http';
import { request as httpsRequest } from 'node:https';
import type { LookupFunction } from 'node:net';
import type { Duplex, Writable } from 'node:stream';
import { startTimer } from '../clock.ts';
import { limitTime } from '../time/timeout.ts';
import { lastBytesMs } from './http-limits.ts';

export interface UpgradeRequest {
  readonly url: URL;
  readonly method: string;
  readonly headers: Readonly<Record<string, string | readonly string[]>>;
  readonly tls?: {
    readonly cert?: string;
    readonly key?: string;
    readonly ca?: string;
    readonly rejectUnauthorized?: boolean;
    readonly servername?: string;
    readonly allowPartialTrustChain?: boolean;
  };
  /** the timeout for connecting and receiving the response */
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
  /** resolves host names; default: the system's resolver */
  readonly lookup?: LookupFunction;
  /** makes the connection; default: a direct one to the server */
  readonly agent?: Agent;
}

export interface Upgraded {
  readonly kind: 'upgraded';
  readonly answer: IncomingMessage;
  readonly socket: Duplex;
  /** the bytes of the new protocol that arrived together with the 101 response */
  readonly head: Buffer;
}

export interface NotUpgraded {
  readonly kind: 'answered';
  readonly code: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: IncomingMessage;
}

/** Requests an upgrade. Rejects if no response comes in time. */
export function dialUpgrade(options: UpgradeRequest): Promise<Upgraded | NotUpgraded> {
  const { url, method, headers, tls, timeoutMs, signal, lookup, agent = false } = options;
  const send = url.protocol === 'https:' ? httpsRequest : httpRequest;
  return new Promise((resolve, reject) => {
    const own = Object.fromEntries(
      Object.entries(headers).map(([name, value]) => [name, typeof value === 'string' ? value : [...value]]),
    );
    const call = send(url, { method, headers: own, agent, ...(lookup && { lookup }), ...tls });
    const answered = limitTime(call, timeoutMs);
    const giveUp = (): void => void call.destroy(new Error('the upgrade request was cancelled'));
    signal?.addEventListener('abort', giveUp, { once: true });
    const forget = (): void => signal?.removeEventListener('abort', giveUp);
    // use `on`, not `once`: a connection can emit several errors, and an unhandled one ends the process
    call.on('error', (error) => {
      forget();
      reject(error);
    });
    call.once('upgrade', (answer, socket, head) => {
      forget();
      answered();
      socket.on('error', () => socket.destroy()); // handles errors until the caller adds its own listener
      resolve({ kind: 'upgraded', answer, socket, head });
    });
    call.once('response', (body) => {
      answered();
      // keep `signal` attached until the body closes: the body may never end, and our client may disconnect
      body.once('close', forget);
      resolve({ kind: 'answered', code: body.statusCode ?? 502, headers: body.headers, body });
    });
    if (signal?.aborted) giveUp();
    else call.end();
  });
}

/** Returns the status line and headers that forward the server's 101 response to the client. */
export function upgradeHead({ rawHeaders }: IncomingMessage): Buffer {
  const lines: string[] = [];
  for (let i = 0; i + 1 < rawHeaders.length; i += 2) lines.push(`${rawHeaders[i]}: ${rawHeaders[i + 1]}\r\n`);
  return Buffer.from(`HTTP/1.1 101 Switching Protocols\r\n${lines.join('')}\r\n`, 'latin1');
}

/**
 * Closes `to` because `from` has closed. If the server's stream has ended normally, we wait for the client to close.
 * If we closed first, the client's next ping would cause a TCP reset, and the kernel would drop the bytes
 * that the client has not read yet.
 */
function closeAfter(from: Duplex, to: Duplex, isClient: boolean): void {
  const close = (): void => void to.destroy();
  if (!from.readableEnded || to.destroyed || (!isClient && to.writableLength === 0)) return close();
  if (!isClient) to.once('finish', close);
  to.once('close', startTimer(lastBytesMs, close, false)).resume();
}

/**
 * Passes bytes in both directions, at the pace of the slower side, until one side ends. Resolves when both are closed.
 * The server's bytes go through `toClient`, which must write them to `client` and end it.
 */
export async function joinStreams(client: Duplex, server: Duplex, toClient: Writable = client): Promise<void> {
  const closed = [client, server].map(
    (stream) =>
      new Promise<void>((resolve) => {
        if (stream.closed) resolve();
        else stream.once('close', resolve);
      }),
  );
  for (const [from, to] of [
    [client, server],
    [server, client],
  ] as const) {
    from.on('error', () => from.destroy());
    // defer to the next tick, because `pipe` also handles this event, and would pause `to` after we resume it
    from.once('close', () => process.nextTick(closeAfter, from, to, to === client));
    if (from.destroyed) to.destroy();
    else from.pipe(to === client ? toClient : to);
  }
  // a server that has ended may never read the pending input, which would keep its socket open
  server.once('end', () => server.destroy());
  await Promise.all(closed);
}

/**
 * Headers that apply only to the client's own request, and are not forwarded. `connection` and `upgrade` are not here,
 * because the upgrade needs them.
 */
const notForwarded: ReadonlySet<string> = new Set([
  'host',
  'authorization',
  'content-length',
  'transfer-encoding',
  'expect',
]);

/** Returns the client's headers that are forwarded to the upstream server. Repeated headers keep all their values. */
export function upgradeHeaders(rawHeaders: readonly string[]): Record<string, string[]> {
  const headers = Object.create(null) as Record<string, string[]>; // a header may be named `constructor`
  for (let i = 0; i + 1 < rawHeaders.length; i += 2) {
    const name = (rawHeaders[i] ?? '').toLowerCase();
    const isOurs = notForwarded.has(name) || name.startsWith('impersonate-') || name.startsWith('x-remote-');
    if (!isOurs) (headers[name] ??= []).push(rawHeaders[i + 1] ?? '');
  }
  return { ...headers };
}
