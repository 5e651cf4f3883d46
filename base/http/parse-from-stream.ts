import type { Duplex } from 'node:stream';

/**
 * Makes Node's HTTP/1.1 server read through the socket's stream API. Call this after the server has accepted the
 * connection.
 *
 * By default the parser reads directly from TLS. If a request arrives while a large response is being sent, the
 * server pauses the parser. TLS still feeds its buffered records to the paused parser, so a valid request fails with
 * HPE_PAUSED. The stream avoids that by buffering the records.
 */
export function parseFromStream(socket: Duplex): void {
  socket.on('data', () => {});
}
