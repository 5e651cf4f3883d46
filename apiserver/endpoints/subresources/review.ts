import type { ReviewEndpoint } from '../../authorization/reviews.ts';
import { newUnauthorized } from '../../../api/meta/status.ts';
import type { RequestContext } from '../../request/request-context.ts';
import type { ResourceInfo } from '../../../api/schema/resources.ts';
import { settleNamespace } from '../../objects/object-preparation.ts';
import { sendAny } from '../answer.ts';
import { negotiateOrThrow } from '../negotiation.ts';
import { objectOf } from '../request-body.ts';
import { writeOptions } from '../request-options.ts';

/** Handles the POST of a review, such as a TokenReview. It returns the object with a status, and stores nothing. */
export async function review(ctx: RequestContext, info: ResourceInfo, endpoint: ReviewEndpoint): Promise<void> {
  // a review is not stored, so it cannot be shown as a Table
  const form = { ...negotiateOrThrow(ctx, undefined, false), as: 'object' as const };
  if (ctx.user === undefined) throw newUnauthorized();
  const object = objectOf(ctx, info, writeOptions(ctx, 'CreateOptions'));
  settleNamespace({ info }, object, ctx.info.namespace);
  const answer = await endpoint.create(object, ctx.user);
  const { kind, apiVersion, metadata, ...rest } = answer;
  sendAny(ctx, 201, { kind, apiVersion, metadata: metadata ?? {}, ...rest }, form);
}
