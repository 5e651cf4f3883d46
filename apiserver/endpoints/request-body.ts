import { decodeBody } from '../../api/codec/body.ts';
import type { GroupVersionKind } from '../../api/schema/schema.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { BodyContext } from '../request/body-context.ts';
import { mediaTypeOf } from './media-types.ts';
import type { ResourceEntry } from '../registry/resource-entry.ts';
import type { WriteOptions } from './request-options.ts';
import { gvkOf } from '../registry/resource-names.ts';

/** Decodes the request body. Warnings about unknown fields are added to the response. */
export function objectOf(ctx: BodyContext, expected: GroupVersionKind, options: WriteOptions): KubeObject {
  const { object, warnings } = decodeBody(ctx.body, mediaTypeOf(ctx), expected, options.fieldValidation);
  for (const warning of warnings) ctx.reply.warn(warning);
  return object;
}

/** Like `objectOf`, for the kind of `entry`, which may be a custom resource. */
export function resourceOf(ctx: BodyContext, entry: ResourceEntry, options: WriteOptions): KubeObject {
  if (entry.custom === undefined) return objectOf(ctx, gvkOf(entry), options);
  const { object, warnings } = entry.custom.kind.decode(ctx.body, mediaTypeOf(ctx), options.fieldValidation);
  for (const warning of warnings) ctx.reply.warn(warning);
  return object;
}
