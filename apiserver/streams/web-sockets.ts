import type { WebSocket } from 'ws';
import { newBadRequest } from '../../api/meta/status.ts';
import { offeredWebSocketProtocols, webSocketOf } from '../../base/http/web-socket-server.ts';
import type { RequestContext } from '../request/request-context.ts';

export const remoteCommandProtocol = 'v5.channel.k8s.io';
const tunnelPrefix = 'SPDY/3.1+';

export const offeredProtocols = ({ headers }: RequestContext): string[] | undefined =>
  offeredWebSocketProtocols(headers);

/** Returns the first offered subprotocol that tunnels SPDY, such as `SPDY/3.1+portforward.k8s.io`. */
export const tunnelProtocol = (offered: readonly string[]): string | undefined =>
  offered.find((each) => each.startsWith(tunnelPrefix) && each.endsWith('.k8s.io'));

/** Returns the part after `SPDY/3.1+`. */
export const tunnelled = (protocol: string): string => protocol.slice(tunnelPrefix.length);

const plainProtocols: readonly string[] = ['binary.k8s.io', 'base64.binary.k8s.io'];

/** Sends a response's body as WebSocket messages, one for each chunk. An empty message comes first. */
export async function sendOverWebSocket(
  ctx: RequestContext,
  offered: readonly string[],
  body: AsyncIterable<Uint8Array>,
): Promise<void> {
  const protocol = offered.find((each) => plainProtocols.includes(each)) ?? '';
  if (protocol === '' && offered.length > 0)
    throw newBadRequest(`requested protocol(s) are not supported: ${offered.join(',')}`);
  const client = await acceptWebSocket(ctx, protocol);
  const send = (piece: Uint8Array): Promise<void> =>
    new Promise((sent) => {
      const data = protocol.startsWith('base64') ? Buffer.from(piece).toString('base64') : piece;
      client.send(data, () => sent());
    });
  try {
    await send(new Uint8Array());
    for await (const piece of body) {
      if (client.readyState !== client.OPEN) return;
      await send(piece);
    }
  } finally {
    client.close(1000);
  }
}

/** Upgrades the client's connection to a WebSocket with this protocol ('' for none). */
export function acceptWebSocket(ctx: RequestContext, protocol: string): Promise<WebSocket> {
  if (ctx.upgrade === undefined) throw newBadRequest('Upgrade request required');
  const { request, socket, head } = ctx.upgrade.take();
  return webSocketOf(request, socket, head, protocol);
}
