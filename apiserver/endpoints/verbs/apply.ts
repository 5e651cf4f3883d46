import { readApplyPatch } from '../../../api/apply/apply-body.ts';
import { manageApply } from '../../../api/apply/field-manager.ts';
import type { KubeObject } from '../../../api/meta/kube-object.ts';
import { StatusError } from '../../../api/meta/status.ts';
import { rfc3339, type Clock } from '../../../base/clock.ts';
import { applyObject, type Applier } from '../../objects/apply-object.ts';
import { isLarge } from '../../objects/large-steps.ts';
import type { BodyContext } from '../../request/body-context.ts';
import { sendObject } from '../answer.ts';
import { buildLargeObject } from '../large-bodies.ts';
import { negotiateOrThrow } from '../negotiation.ts';
import { writeOptions, type WriteOptions } from '../request-options.ts';
import { writeOf, type ResourceRequest } from '../resource-request.ts';

/** PATCH with `application/apply-patch+yaml`: server-side apply. Creates the object if it does not exist. */
export async function apply(request: ResourceRequest): Promise<void> {
  const { ctx, entry, services } = request;
  const form = negotiateOrThrow(ctx, entry);
  const options = writeOptions(ctx, 'PatchOptions');
  const write = { keepsManagers: true, ...writeOf(request, options.dryRun) };
  const applier = (): Applier => applierOf(ctx, options, services.clock);
  const large = isLarge(write);
  const { object, created } = await applyObject(write, {
    // `applier()` parses the body. Defer that call for a large body, which `applyLarge` parses on another thread.
    apply: large ? (live, scope) => applier()(live, scope) : applier(),
    applyLarge: (live) => buildLargeObject(request, live),
    isLarge: large,
    mayCreate: () => services.authorize(ctx, 'create'),
  });
  await sendObject(ctx, services.printer, entry, created ? 201 : 200, object, form, services.clock.nowMs());
}

/** Parses the request body once, and returns a function that applies it to the live object, again on each retry. */
export function applierOf(
  ctx: Pick<BodyContext, 'body' | 'reply'>,
  { fieldManager: manager, force, fieldValidation }: WriteOptions,
  clock: Pick<Clock, 'nowMs'>,
): Applier {
  const { config, duplicates, strictError } = readApplyPatch(ctx.body);
  return (live, scope) => {
    const now = rfc3339(clock.nowMs());
    const object = manageApply(scope, { live, config, manager, force, now }) as KubeObject;
    if (strictError !== undefined && fieldValidation === 'Strict') {
      throw new StatusError(400, 'BadRequest', `error strict decoding patch: ${strictError}`);
    }
    if (fieldValidation === 'Warn') for (const duplicate of duplicates) ctx.reply.warn(duplicate);
    return object;
  };
}
