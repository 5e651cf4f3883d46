import { withoutManagedFields, type KubeObject } from '../../../api/meta/kube-object.ts';
import { applyPatch, parsePatch, patchMediaTypes, type PatchKind } from '../../../api/patch/apply-patch.ts';
import { newUnsupportedMediaType, StatusError } from '../../../api/meta/status.ts';
import { isLarge } from '../../objects/large-steps.ts';
import { buildLargeObject } from '../large-bodies.ts';
import { sendObject } from '../answer.ts';
import { apply } from './apply.ts';
import { negotiateOrThrow } from '../negotiation.ts';
import { checkName, checkUpdateVersion } from '../../objects/object-preparation.ts';
import { applyMediaType, isApply, mediaTypeOf } from '../media-types.ts';
import { writeOptions } from '../request-options.ts';
import { gvkOf } from '../../registry/resource-names.ts';
import { writeOf, type ResourceRequest } from '../resource-request.ts';
import type { CustomKind } from '../../../api/crd/custom-kind.ts';
import { changeObject } from '../../objects/change-object.ts';
import type { FieldValidation } from '../../../api/codec/body.ts';
import type { GroupVersionKind } from '../../../api/schema/schema.ts';
import type { BodyContext } from '../../request/body-context.ts';

const utf8 = new TextDecoder();

/** The patch types for custom resources. A strategic merge patch needs merge keys, which only built-in types have. */
const customPatchTypes: readonly string[] = ['application/json-patch+json', 'application/merge-patch+json'];

/** Throws 415 if this kind does not support the patch type. */
export function patchKindOf(ctx: Pick<BodyContext, 'headers'>, custom: object | undefined): PatchKind {
  const mediaType = mediaTypeOf(ctx);
  const kind = patchMediaTypes[mediaType];
  if (kind !== undefined && (custom === undefined || customPatchTypes.includes(mediaType))) return kind;
  // Built-in and custom kinds get different errors, as in kube-apiserver: there, the router refuses the patch type for
  // built-in kinds, but the handler refuses it for custom kinds.
  if (custom !== undefined) throw newUnsupportedMediaType([...customPatchTypes, applyMediaType]);
  throw new StatusError(415, 'UnsupportedMediaType', '415: Unsupported Media Type', {});
}

type Patcher = (current: KubeObject) => KubeObject;

/** Parses the patch in the body once, and returns a function that applies it to an object of `gvk`. */
export function patcherOf(
  ctx: BodyContext,
  gvk: GroupVersionKind,
  validation: FieldValidation,
  custom?: CustomKind,
): Patcher {
  const patch = parsePatch(ctx.body, patchKindOf(ctx, custom));
  const namesManaged = utf8.decode(ctx.body).includes('managedFields');
  return (current) => {
    // managedFields are computed again afterwards, so the patch needs them only if it mentions them
    const shown = namesManaged ? current : withoutManagedFields(current);
    const { object, warnings } = applyPatch(shown, patch, gvk, validation, custom);
    for (const warning of warnings) ctx.reply.warn(warning);
    return object;
  };
}

export async function patch(request: ResourceRequest): Promise<void> {
  if (isApply(request.ctx)) return apply(request);
  const { ctx, entry, services } = request;
  const form = negotiateOrThrow(ctx, entry);
  // The valid options depend on the media type, so check it first.
  patchKindOf(ctx, entry.custom);
  const options = writeOptions(ctx, 'PatchOptions');
  const patcher = (): Patcher => patcherOf(ctx, gvkOf(entry), options.fieldValidation, entry.custom?.kind);
  const write = writeOf(request, options.dryRun);
  // Defer calling `patcher()`, which parses the body, if the body is large: `makeLarge` parses it on another thread.
  const patched: Patcher = isLarge(write) ? (current) => patcher()(current) : patcher();
  const result = await changeObject(write, patched, {
    makeLarge: (current) => buildLargeObject(request, current),
    accept: (next, current) => {
      checkName(write, next);
      // A patch that sets a resourceVersion applies only to that version.
      checkUpdateVersion(entry, next.metadata, current);
    },
  });
  await sendObject(ctx, services.printer, entry, 200, result, form, services.clock.nowMs());
}
