import type { Reply } from './reply.ts';
import type { RequestContext } from './request-context.ts';

/** The part of a request that is needed to read its body. */
export interface BodyContext extends Pick<RequestContext, 'info' | 'method' | 'headers' | 'query' | 'body'> {
  readonly reply: Pick<Reply, 'warn'>;
}
