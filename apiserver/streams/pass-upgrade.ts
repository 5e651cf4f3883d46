import { newBadRequest, newInternalError, StatusError } from '../../api/meta/status.ts';
import { messageOf } from '../../base/message-of.ts';
import { joinStreams, upgradeHead, upgradeHeaders, type UpgradeRequest } from '../../base/http/upgrade-tunnel.ts';
import type { Egress } from '../egress/egress.ts';
import type { RequestContext } from '../request/request-context.ts';
import { addedHeaders, forwardResponse } from './forwarding.ts';
import { frameWriter } from './frame-writer.ts';

/** Returns the client's raw headers, except those that this server has removed from the parsed `headers`. */
function headersOf({ headers, rawHeaders = [] }: RequestContext): Record<string, string[]> {
  const kept = Object.fromEntries(Object.entries(upgradeHeaders(rawHeaders)).filter(([name]) => name in headers));
  const protocols = headers['sec-websocket-protocol'];
  return { ...kept, ...(protocols !== undefined && { 'sec-websocket-protocol': [protocols] }) };
}

/**
 * Hands a client's upgrade request unchanged to another server, and then pipes bytes between the two connections,
 * whatever their protocol.
 */
export async function passUpgrade(
  ctx: RequestContext,
  egress: Egress,
  target: Omit<UpgradeRequest, 'method' | 'headers'>,
  more: UpgradeRequest['headers'] = {},
): Promise<void> {
  if (ctx.upgrade === undefined) throw newBadRequest('Upgrade request required');
  const headers = { ...headersOf(ctx), ...addedHeaders(ctx), ...more };
  const answer = await egress.dialUpgrade({ ...target, method: ctx.method, headers }).catch((error: unknown) => {
    throw newInternalError(`error dialing backend: ${messageOf(error)}`);
  });
  if (answer.kind === 'answered') {
    if (answer.code < 400) {
      answer.body.destroy();
      throw new StatusError(500, '', `invalid upgrade response: status code ${answer.code}`);
    }
    await forwardResponse(ctx, answer.code, answer.headers, answer.body).catch(() => ctx.reply.cut());
    return;
  }
  const { socket, head } = ctx.upgrade.take();
  socket.write(upgradeHead(answer.answer));
  const hasChannels = answer.answer.headers['sec-websocket-protocol']?.endsWith('channel.k8s.io') === true;
  const toClient = hasChannels ? frameWriter(socket) : socket;
  if (answer.head.length > 0) toClient.write(answer.head);
  if (head.length > 0) answer.socket.write(head);
  await joinStreams(socket, answer.socket, toClient);
}
