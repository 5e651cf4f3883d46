import type { RequestContext } from '../request/request-context.ts';

/** Sends a document with its ETag, or 304 if the client has it already. For a 304, `body` is not called. */
export async function sendTagged(
  ctx: RequestContext,
  tag: string,
  contentType: string,
  body: () => string | Promise<string | Uint8Array>,
): Promise<void> {
  const etag = `"${tag}"`;
  ctx.reply.header('etag', etag);
  const known = ctx.headers['if-none-match']?.split(',').map((each) => each.trim().replace(/^W\//, ''));
  if (known?.some((each) => each === etag || each === '*')) ctx.reply.send(304, contentType, '');
  else ctx.reply.send(200, contentType, await body());
}
