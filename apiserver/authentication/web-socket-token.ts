import type { IncomingHttpHeaders } from 'node:http';
import { newUnauthorized } from '../../api/meta/status.ts';

const prefix = 'base64url.bearer.authorization.k8s.io.';
const base64Url = /^[\w-]+$/;

export interface WebSocketToken {
  readonly token: string;
  /** the Sec-WebSocket-Protocol header without the token */
  readonly otherProtocols: string;
}

/**
 * Browsers cannot set headers for a WebSocket, so they send the token as a subprotocol. They must also offer a real
 * subprotocol for the server to choose. Throws 401 if the token is malformed; returns undefined if there is no token.
 */
export function webSocketToken(headers: IncomingHttpHeaders): WebSocketToken | undefined {
  const offered = headers['sec-websocket-protocol'];
  if (offered?.includes(prefix) !== true || headers.upgrade?.toLowerCase() !== 'websocket') return undefined;
  const protocols = offered.split(',').map((each) => each.trim());
  const [encoded = '', ...more] = protocols
    .filter((each) => each.startsWith(prefix))
    .map((each) => each.slice(prefix.length));
  const others = protocols.filter((each) => each !== '' && !each.startsWith(prefix));
  if (more.length > 0 || others.length === 0 || !base64Url.test(encoded)) throw newUnauthorized();
  return { token: Buffer.from(encoded, 'base64url').toString(), otherProtocols: others.join(', ') };
}
