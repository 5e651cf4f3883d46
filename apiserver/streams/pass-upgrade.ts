import { newBadRequest, newInternalError } from '../../api/meta/status.ts';
import { messageOf } from '../../base/message-of.ts';
import { joinStreams, upgradeHead, upgradeHeaders, type UpgradeRequest } from '../../base/http/upgrade-tunnel.ts';
import type { Egress } from '../egress/egress.ts';
import { copyBody } from '../request/reply.ts';
import { headerText } from '../request/warning-headers.ts';
import type { RequestContext } from '../request/request-context.ts';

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
  const headers = { ...headersOf(ctx), ...more };
  const answer = await egress.dialUpgrade({ ...target, method: ctx.method, headers }).catch((error: unknown) => {
    throw newInternalError(`error dialing backend: ${messageOf(error)}`);
  });
  if (answer.kind === 'answered') {
    const code = answer.code >= 200 && answer.code <= 599 ? answer.code : 502;
    const stream = ctx.reply.stream(code, headerText(answer.headers['content-type'] ?? 'text/plain; charset=utf-8'));
    await copyBody(answer.body, stream).then(
      () => stream.end(),
      () => ctx.reply.cut(),
    );
    return;
  }
  const { socket, head } = ctx.upgrade.take();
  socket.write(upgradeHead(answer.answer));
  if (answer.head.length > 0) socket.write(answer.head);
  if (head.length > 0) answer.socket.write(head);
  await joinStreams(socket, answer.socket);
}
