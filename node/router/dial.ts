import type { LookupAddress } from 'node:dns';
import { connect, type LookupFunction, type Socket } from 'node:net';
import { systemClock } from '../../base/clock.ts';
import { messageOf } from '../../base/message-of.ts';
import { connectUnix } from '../../base/net/unix-socket.ts';
import { targetText, type Target } from '../../base/net/connect-target.ts';

/** A failed connection, with the HTTP status for the response to CONNECT. */
export class DialError extends Error {
  override readonly name = 'DialError';
  /** 403 if the client may not use the address, 502 if nothing answers there, 504 after the time limit */
  readonly code: 403 | 502 | 504;

  constructor(code: DialError['code'], message: string) {
    super(message);
    this.code = code;
  }
}

const timeoutMs = 10_000;

/** Waits for the connection. Rejects with a DialError that names `what`. */
function untilConnected(socket: Socket, what: string): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const cancel = systemClock.after(timeoutMs, () => {
      socket.destroy();
      reject(new DialError(504, `${what} did not answer within ${timeoutMs / 1000} s`));
    });
    // keep this listener after connecting, because an unhandled 'error' event would crash the process
    socket.on('error', (error: NodeJS.ErrnoException) => {
      cancel();
      reject(new DialError(502, `cannot connect to ${what}: ${error.code ?? messageOf(error)}`));
    });
    socket.once('connect', () => {
      cancel();
      resolve(socket);
    });
  });
}

/** Connects from this process' network. `addresses`, if given, replace the DNS lookup of the target's host. */
export function dial({ host, port }: Target, addresses?: readonly LookupAddress[]): Promise<Socket> {
  const lookup: LookupFunction | undefined =
    addresses && ((_host, _options, done) => done(null, addresses as LookupAddress[]));
  // a pod's TCP keepalive probes reach only our relay, not the server, so this socket sends its own
  const keepAlive = { keepAlive: true, keepAliveInitialDelay: 30_000 };
  const options = { host, port, noDelay: true, allowHalfOpen: true, ...keepAlive, ...(lookup && { lookup }) };
  return untilConnected(connect(options), targetText({ host, port }));
}

/** A header of CONNECT requests. With the value `udp`, the tunnel carries datagrams. */
export const protocolHeader = 'x-protocol';
const headBytesMax = 16 * 1024;

/** Resolves with the status line of the proxy's response. Data after the headers stays unread. */
function readHead(socket: Socket): Promise<string> {
  return new Promise((resolve, reject) => {
    let head = Buffer.alloc(0);
    const done = (): void => {
      cancel();
      socket.off('readable', read).off('error', fail).off('end', fail);
    };
    const fail = (): void => {
      done();
      reject(new DialError(502, 'the proxy ended the connection'));
    };
    const read = (): void => {
      for (let chunk = socket.read() as Buffer | null; chunk !== null; chunk = socket.read() as Buffer | null) {
        head = Buffer.concat([head, chunk]);
        const end = head.indexOf('\r\n\r\n');
        if (end === -1 && head.length <= headBytesMax) continue;
        done();
        if (end === -1) {
          reject(new DialError(502, 'the proxy does not speak HTTP'));
          return;
        }
        if (head.length > end + 4) socket.unshift(head.subarray(end + 4));
        resolve(head.toString('latin1', 0, head.indexOf('\r\n')));
        return;
      }
    };
    // the proxy has its own connect timeout; this one is for a proxy that hangs
    const cancel = systemClock.after(2 * timeoutMs, fail);
    socket.on('readable', read).on('error', fail).on('end', fail);
  });
}

/**
 * Connects through the proxy at a unix socket. With UDP, the result is a stream of datagrams. If no process listens at
 * the socket, throws a DialError whose message is the argument `absent`.
 */
export async function dialThrough(
  path: string,
  target: Target,
  absent: string,
  protocol: 'tcp' | 'udp' = 'tcp',
): Promise<Socket> {
  const socket = connectUnix(path, { allowHalfOpen: true });
  await untilConnected(socket, path).catch((error: unknown) => {
    throw /ENOENT|ECONNREFUSED/.test(messageOf(error)) ? new DialError(502, absent) : error;
  });
  const authority = targetText(target);
  const more = protocol === 'udp' ? `${protocolHeader}: udp\r\n` : '';
  socket.write(`CONNECT ${authority} HTTP/1.1\r\nhost: ${authority}\r\n${more}\r\n`);
  try {
    const [, code, reason = ''] = /^HTTP\/1\.[01] (\d{3}) ?(.*)$/.exec(await readHead(socket)) ?? [];
    if (code === '200') return socket;
    throw new DialError(
      code === '403' || code === '504' ? (Number(code) as 403 | 504) : 502,
      reason || 'no HTTP answer',
    );
  } catch (error) {
    socket.destroy();
    throw error;
  }
}
