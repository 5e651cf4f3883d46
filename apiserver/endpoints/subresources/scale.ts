import { newMethodNotAllowed, newPathNotFound } from '../../../api/meta/status.ts';
import type { KubeObject } from '../../../api/meta/kube-object.ts';
import type { ResourceInfo } from '../../../api/schema/resources.ts';
import type { ScaleAccess } from '../../../api/kinds/kind.ts';
import { manageUpdate } from '../../../api/apply/field-manager.ts';
import { rfc3339 } from '../../../base/clock.ts';
import { sendAny, tableOf } from '../answer.ts';
import { applierOf } from '../verbs/apply.ts';
import { managerOf } from '../field-manager.ts';
import { fieldScopeOfKind } from '../../objects/field-scope.ts';
import { isApply } from '../media-types.ts';
import { negotiateOrThrow } from '../negotiation.ts';
import { patcherOf, patchKindOf } from '../verbs/patch.ts';
import { objectOf } from '../request-body.ts';
import { writeOptions, type WriteOptions } from '../request-options.ts';
import { placeOf, writeOf, type ResourceRequest } from '../resource-request.ts';
import { getObject } from '../../objects/get-object.ts';
import { scaleKind, scaleOf, changeScale } from '../../objects/change-scale.ts';

/** Scale is only a subresource. This stand-in resource provides the columns for printing a Scale as a Table. */
const scaleInfo: ResourceInfo = {
  ...scaleKind,
  resource: 'scales',
  singular: 'scale',
  namespaced: true,
  verbs: [],
  shortNames: [],
  categories: [],
  subresources: [],
  columns: [
    { name: 'Name', type: 'string', format: 'name', priority: 0 },
    { name: 'Desired', type: 'integer', format: '', priority: 0 },
    { name: 'Available', type: 'integer', format: '', priority: 0 },
    { name: 'Age', type: 'string', format: '', priority: 0 },
  ],
  typeName: 'io.k8s.api.autoscaling.v1.Scale',
};

/** GET, PUT and PATCH of `/scale`, which exposes the replica count of any kind of workload. */
export async function scale(request: ResourceRequest): Promise<void> {
  const { ctx, entry } = request;
  const access = entry.scale;
  if (access === undefined) throw newPathNotFound();
  const form = negotiateOrThrow(ctx);
  const { printer, clock } = request.services;
  const object = await scaled(request, access);
  if (form.as === 'table') {
    const options = { resourceVersion: object.metadata?.resourceVersion ?? '', nowMs: clock.nowMs() };
    sendAny(ctx, 200, tableOf(ctx, printer, { info: scaleInfo }, [object], options), form);
  } else sendAny(ctx, 200, object, { ...form, as: 'object' });
}

async function scaled(request: ResourceRequest, access: ScaleAccess<KubeObject>): Promise<KubeObject> {
  const { ctx } = request;
  const { verb } = ctx.info;
  if (verb === 'get') return scaleOf(access, (await getObject(placeOf(request))).object);
  if (verb !== 'update' && verb !== 'patch') throw newMethodNotAllowed();
  if (verb === 'patch' && !isApply(ctx)) patchKindOf(ctx, request.entry.custom);
  const options = writeOptions(ctx, verb === 'update' ? 'UpdateOptions' : 'PatchOptions');
  return changeScale(writeOf(request, options.dryRun), access, scaleMaker(request, options));
}

const scaleScope = fieldScopeOfKind(scaleKind, 'scale');

/** Reads the request once, and returns a function that computes the new Scale from the current one. */
function scaleMaker(request: ResourceRequest, options: WriteOptions): (live: KubeObject) => KubeObject {
  const { ctx, services } = request;
  if (ctx.info.verb === 'patch' && isApply(ctx)) {
    const apply = applierOf(ctx, options, services.clock);
    return (live) => apply(live, scaleScope);
  }
  const body = ctx.info.verb === 'update' ? objectOf(ctx, scaleKind, options) : undefined;
  const scaleFrom = body === undefined ? patcherOf(ctx, scaleKind, options.fieldValidation) : () => body;
  return (live) => manageUpdate(scaleScope, live, scaleFrom(live), managerOf(ctx), rfc3339(services.clock.nowMs()));
}
