import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import type { Duplex } from 'node:stream';
import { addressOf } from '../../../base/net/host-port.ts';
import { expectServerName } from '../../../base/net/server-name.ts';
import type { ClientTls } from '../tls.ts';
import { needsTls, unixPathOf } from '../unix-path.ts';

/** A custom dialer. The stream that it returns must emit `connect` once the connection is open. */
export type Dial = (place: { readonly host: string; readonly port: number }) => Duplex;

/**
 * Connects to `http://h:1`, `https://h:1`, `unix:///run/s.sock` or `unixs:///run/s.sock`.
 * Writes are buffered until the connection is open.
 */
export function openSocket(url: string, tls: ClientTls | undefined, dial?: Dial): Socket {
  const path = unixPathOf(url);
  const place = path === undefined ? addressOf(url) : { path };
  const dialled = dial !== undefined && 'host' in place ? dial(place) : undefined;
  if (!needsTls(url)) return (dialled as Socket | undefined) ?? connect(place);
  if (tls === undefined) throw new Error(`${url} needs a certificate, a key and a CA`);
  // a Unix socket has no host name, so we expect a server certificate for localhost
  const host = 'host' in place ? place.host : 'localhost';
  return connectTls({
    ...(dialled === undefined ? place : { socket: dialled }),
    secureContext: tls.context(),
    ...expectServerName(host),
    rejectUnauthorized: tls.trustsAnybody !== true,
    ALPNProtocols: ['h2'],
  });
}
