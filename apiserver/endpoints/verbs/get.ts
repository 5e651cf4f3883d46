import { getObject } from '../../objects/get-object.ts';
import { sendObject } from '../answer.ts';
import { negotiateOrThrow } from '../negotiation.ts';
import { versionOf } from '../request-options.ts';
import { placeOf, type ResourceRequest } from '../resource-request.ts';

/** GET of one object. Returns the latest version or, if resourceVersion is set, any version at least that new. */
export async function get(request: ResourceRequest): Promise<void> {
  const { ctx, entry, services } = request;
  const form = negotiateOrThrow(ctx, entry);
  const found = await getObject(placeOf(request), versionOf(ctx.query.get('resourceVersion') ?? ''));
  await sendObject(ctx, services.printer, entry, 200, found, form, services.clock.nowMs());
}
