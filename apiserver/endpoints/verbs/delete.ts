import { decodeBody } from '../../../api/codec/body.ts';
import type { KubeObject } from '../../../api/meta/kube-object.ts';
import { newConflict, newForbidden, newNotFound, successStatus } from '../../../api/meta/status.ts';
import type { DeleteOptions } from '../../../api/types/meta-v1.ts';
import { deleteObject } from '../../objects/delete-object.ts';
import { keyOfPlace } from '../../objects/get-object.ts';
import { groupResourceOf } from '../../registry/resource-names.ts';
import { sendAny, sendObject } from '../answer.ts';
import { mediaTypeOf } from '../media-types.ts';
import { negotiateOrThrow, type Form } from '../negotiation.ts';
import { deleteOptionsOfQuery, isDryRun, validateDeleteOptions } from '../request-options.ts';
import { ignoreReadErrors, placeOf, writeOf, type ResourceRequest } from '../resource-request.ts';

const deleteOptionsKind = { group: '', version: 'v1', kind: 'DeleteOptions' };

/** Reads the options from the body, or from the query if there is no body. */
export function deleteOptionsOf(ctx: ResourceRequest['ctx']): DeleteOptions {
  const options =
    ctx.body.length === 0
      ? deleteOptionsOfQuery(ctx)
      : (decodeBody(ctx.body, mediaTypeOf(ctx), deleteOptionsKind, 'Ignore').object as DeleteOptions);
  validateDeleteOptions(options);
  return options;
}

/** Warns if the kind leaves its dependents behind by default, and the request has no propagation policy. */
export function warnOfOrphans({ ctx, entry }: ResourceRequest, options: DeleteOptions): void {
  const hasPolicy = options.propagationPolicy !== undefined || options.orphanDependents !== undefined;
  if (entry.deleteWarning !== undefined && !hasPolicy) ctx.reply.warn(entry.deleteWarning);
}

/** Sends a success Status, for deletions that do not return the object. */
function sendSuccess({ ctx, entry }: ResourceRequest, form: Form, code: number, uid?: string): void {
  const { group, resource } = entry.info;
  const details = { name: ctx.info.name, ...(group && { group }), kind: resource, ...(uid && { uid }) };
  sendAny(ctx, code, successStatus(details) as unknown as KubeObject, { ...form, as: 'object' });
}

/**
 * Deletes an object that cannot be decoded from storage, if the user is authorized. This bypasses finalizers,
 * admission, and checks for objects that depend on it.
 */
async function removeUnreadable(request: ResourceRequest, options: DeleteOptions, form: Form): Promise<void> {
  const { ctx, entry, storage, services } = request;
  ctx.audit?.annotate('apiserver.k8s.io/unsafe-delete-ignore-read-error', '');
  await services.authorize(ctx, ignoreReadErrors);
  const resource = groupResourceOf(entry);
  const { name } = ctx.info;
  const existed = await storage.store.deleteUnreadable(keyOfPlace(placeOf(request)), isDryRun(options), () =>
    newConflict(resource, name, 'unsafe deletion is not allowed because the object is decodable from storage'),
  );
  if (!existed) throw newNotFound(resource, name);
  sendSuccess(request, form, 200);
}

export async function remove(request: ResourceRequest): Promise<void> {
  const { ctx, entry, services } = request;
  const form = negotiateOrThrow(ctx, entry);
  const options = deleteOptionsOf(ctx);
  const why = entry.whyUndeletable?.(ctx.info.name);
  if (why !== undefined) throw newForbidden(groupResourceOf(entry), ctx.info.name, why);
  warnOfOrphans(request, options);
  const mayBreak = services.features.has('AllowUnsafeMalformedObjectDeletion');
  if (mayBreak && options.ignoreStoreReadErrorWithClusterBreakingPotential === true) {
    await removeUnreadable(request, options, form);
    return;
  }
  const { object, deleted } = await deleteObject(writeOf(request, isDryRun(options)), options);
  const code = !deleted && options.orphanDependents === false ? 202 : 200;
  if (!deleted || entry.returnsDeleted) {
    await sendObject(ctx, services.printer, entry, code, object, form, services.clock.nowMs());
    return;
  }
  sendSuccess(request, form, code, object.object.metadata?.uid);
}
