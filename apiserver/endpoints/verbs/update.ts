import { isLarge } from '../../objects/large-steps.ts';
import { checkName } from '../../objects/object-preparation.ts';
import { replaceObject } from '../../objects/replace-object.ts';
import { sendObject } from '../answer.ts';
import { readLarge } from '../large-bodies.ts';
import { negotiateOrThrow } from '../negotiation.ts';
import { resourceOf } from '../request-body.ts';
import { writeOptions } from '../request-options.ts';
import { writeOf, type ResourceRequest } from '../resource-request.ts';

/** PUT of an object, its `/status`, or a namespace's `/finalize`. */
export async function update(request: ResourceRequest): Promise<void> {
  const { ctx, entry, services } = request;
  const form = negotiateOrThrow(ctx, entry);
  const options = writeOptions(ctx, 'UpdateOptions');
  const write = writeOf(request, options.dryRun);
  const body = isLarge(write) ? await readLarge(request) : resourceOf(ctx, entry, options);
  checkName(write, body);
  const { object, created } = await replaceObject(write, body, () => services.authorize(ctx, 'create'));
  await sendObject(ctx, services.printer, entry, created ? 201 : 200, object, form, services.clock.nowMs());
}
