import { ServerResponse, type IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';

/**
 * Makes an HTTP response for a connection that Node.js has handed over for an upgrade. If the connection still owes
 * the response to an earlier, pipelined request, this closes it and returns undefined.
 */
export function upgradeResponse(request: IncomingMessage, socket: Socket): ServerResponse | undefined {
  socket.on('error', () => socket.destroy());
  const response = new ServerResponse(request);
  response.shouldKeepAlive = false;
  try {
    response.assignSocket(socket);
  } catch {
    socket.destroy();
    return undefined;
  }
  // Node's server has released the socket, so it no longer tells the response when backpressure ends
  Object.defineProperty(response, 'writableNeedDrain', { get: () => socket.writableNeedDrain });
  socket.on('drain', () => response.emit('drain'));
  // close the connection after the response, even if the client keeps it open
  return response.once('finish', () => socket.destroySoon());
}

export const hasBody = ({ headers }: IncomingMessage): boolean =>
  headers['transfer-encoding'] !== undefined || Number(headers['content-length'] ?? 0) > 0;

/**
 * The `shouldUpgradeCallback` for every server that handles upgrades. The server treats a request with a body as an
 * ordinary one. Otherwise Node.js would hand over a stream that is not a socket, and we would ignore the body.
 */
export const mayUpgrade = (request: IncomingMessage): boolean => !hasBody(request);
