import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { WebSocketServer, type WebSocket } from 'ws';
import { systemClock, type Clock } from '../clock.ts';
import { blockedHeartbeatMs, lastBytesMs } from './http-limits.ts';

/** the maximum size of a client's message, as in Kubernetes. Some clients send a whole file in one */
const messageBytesMax = 32 * 1024 * 1024;
/** Above this many unsent bytes, pings get no pong. This bounds the buffer for clients that ping but never read. */
const unreadPongBytesMax = 64 * 1024;
const options = {
  noServer: true,
  maxPayload: messageBytesMax,
  perMessageDeflate: false,
  clientTracking: false,
  autoPong: false,
  closeTimeout: lastBytesMs,
};
const server = new WebSocketServer(options);
/**
 * The subprotocol chosen for each request. We negotiate it ourselves, because `ws` refuses names with a slash, and the
 * name of kubectl's port-forward protocol has one.
 */
const chosenProtocols = new WeakMap<IncomingMessage, string>();
server.on('headers', (headers, request) => {
  const protocol = chosenProtocols.get(request);
  if (protocol) headers.push(`Sec-WebSocket-Protocol: ${protocol}`);
});

/** Returns the client's subprotocols, the preferred one first; undefined if the request is not for a WebSocket. */
export function offeredWebSocketProtocols(headers: IncomingMessage['headers']): string[] | undefined {
  if (headers.upgrade?.toLowerCase() !== 'websocket') return undefined;
  const offered = headers['sec-websocket-protocol'] ?? '';
  return offered
    .split(',')
    .map((each) => each.trim())
    .filter((each) => each !== '');
}

/** Upgrades a connection to a WebSocket with this subprotocol ('' for none). `ws` itself answers invalid requests. */
export function webSocketOf(
  request: IncomingMessage,
  socket: Duplex,
  head: Buffer,
  protocol: string,
  clock: Clock = systemClock,
): Promise<WebSocket> {
  delete request.headers['sec-websocket-protocol'];
  chosenProtocols.set(request, protocol);
  return new Promise((resolve, reject) => {
    const gone = (): void => reject(new Error('the client disconnected or sent an invalid WebSocket handshake'));
    if (socket.destroyed) return gone();
    socket.once('close', gone);
    server.handleUpgrade(request, socket, head, (webSocket) => {
      socket.off('close', gone);
      // invalid frames may arrive before the caller listens, and an unhandled error ends the process
      webSocket.on('error', () => webSocket.terminate());
      webSocket.on('ping', (data: Buffer) => {
        if (webSocket.bufferedAmount <= unreadPongBytesMax) webSocket.pong(data);
      });
      // Like Kubernetes, end the connection after our close frame. The Python client waits for input before it reads a
      // frame, so it would miss frames that share a TLS record. We keep reading, because a reset would discard output.
      const close = webSocket.close.bind(webSocket);
      webSocket.close = (code, reason) => {
        close(code, reason);
        socket.end();
      };
      // a pong needs no answer (RFC 6455, 5.5.3)
      const stopHeartbeats = clock.every(blockedHeartbeatMs, () => {
        if (webSocket.isPaused && webSocket.bufferedAmount === 0) webSocket.pong();
      });
      socket.once('close', stopHeartbeats);
      resolve(webSocket);
    });
  });
}
