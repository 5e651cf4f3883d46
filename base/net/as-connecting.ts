import type { Socket } from 'node:net';
import { systemClock } from '../clock.ts';

/**
 * Lets a newly opened connection, such as a tunnel, count as connecting until the next turn of the event loop. Hand it
 * to Node's HTTP client before then, directly or inside TLS.
 *
 * In recent versions, that client takes unread input on a connected socket for the rest of an earlier response, and
 * fails with "socket hang up". On a new connection, such input is the TLS handshake, or a server's early answer.
 */
export function asConnecting(socket: Socket): Socket {
  systemClock.soon(() => {
    if (!socket.destroyed) Object.assign(socket, { connecting: false }).emit('connect');
  });
  return Object.assign(socket, { connecting: !socket.destroyed });
}
