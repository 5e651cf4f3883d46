import type { RequestContext } from '../request/request-context.ts';

/** Returns `application/json` for `application/json; charset=utf-8`. A missing or empty header means JSON. */
export const mediaTypeOf = ({ headers }: Pick<RequestContext, 'headers'>): string =>
  (headers['content-type'] || 'application/json').split(';')[0]?.trim().toLowerCase() ?? '';

/** The media type of server-side apply. We refuse `application/apply-patch+cbor`, as kube-apiserver does by default. */
export const applyMediaType = 'application/apply-patch+yaml';

export const isApply = (ctx: Pick<RequestContext, 'headers'>): boolean => mediaTypeOf(ctx) === applyMediaType;
