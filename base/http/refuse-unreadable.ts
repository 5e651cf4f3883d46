import { type ServerResponse, STATUS_CODES } from 'node:http';
import type { Duplex } from 'node:stream';
import { systemClock } from '../clock.ts';
import { parseFromStream } from './parse-from-stream.ts';

/** how long a refused client has to read the answer, as in Go's net/http */
const lingerMs = 500;

const statusByError: Readonly<Record<string, number>> = {
  ERR_HTTP_REQUEST_TIMEOUT: 408,
  HPE_CHUNK_EXTENSIONS_OVERFLOW: 413,
  HPE_HEADER_OVERFLOW: 431,
};

/** A connection of an HTTP server, with the fields that Node.js sets but does not declare. */
interface Connection extends Duplex {
  readonly secureConnecting?: boolean;
  readonly _httpMessage?: ServerResponse | null;
}

/**
 * Handles an HTTP/1.1 server's `clientError`: answers the invalid request, and discards input for a while.
 * Node's own handler closes the socket at once. Unread input then causes a reset, and the client may lose the answer.
 */
export function refuseUnreadable({ code = '' }: NodeJS.ErrnoException, socket: Connection): void {
  const { writable, secureConnecting, _httpMessage: response } = socket;
  // During the TLS handshake, `end()` would never finish. During a response, the answer would become part of its body.
  if (code === 'ECONNRESET' || !writable || secureConnecting === true || response?.headersSent === true) {
    socket.destroy();
    return;
  }
  // Keep further input from the HTTP parser: remove its listener, and stop Node.js from feeding it directly.
  parseFromStream(socket.removeAllListeners('data'));
  socket.resume();
  const status = statusByError[code] ?? 400;
  const text = `${status} ${STATUS_CODES[status]}`;
  socket.end(`HTTP/1.1 ${text}\r\nContent-Type: text/plain; charset=utf-8\r\nConnection: close\r\n\r\n${text}`);
  const cancel = systemClock.after(lingerMs, () => socket.destroy());
  socket.once('close', cancel);
}
