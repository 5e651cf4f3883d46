import { newMethodNotAllowed, newNotFound } from '../../api/meta/status.ts';
import { apiVersionOf } from '../../api/schema/schema.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { Printer } from '../printers/printer.ts';
import type { RequestContext } from '../request/request-context.ts';
import type { ResourceInfo } from '../../api/schema/resources.ts';
import { metaVersion, partialOf, sendAny, tableOf } from './answer.ts';
import { type Form, negotiateOrThrow } from './negotiation.ts';
import { selectorOf } from './request-options.ts';

/** Objects that are computed for each request and never stored. */
export interface ComputedResource {
  readonly group: string;
  readonly resource: string;
  /** a deprecation warning to send with each response */
  readonly deprecation?: string;
  /** returns the objects without kind and version, sorted by name */
  list(): Promise<KubeObject[]>;
}

/** Answers a get or a list of a computed resource. */
export async function readComputed(
  ctx: RequestContext,
  info: ResourceInfo,
  computed: ComputedResource,
  { printer, nowMs }: { readonly printer: Printer; readonly nowMs: number },
): Promise<void> {
  const { verb, name } = ctx.info;
  if (verb !== 'get' && verb !== 'list') throw newMethodNotAllowed();
  if (computed.deprecation !== undefined) ctx.reply.warn(computed.deprecation);
  const form = negotiateOrThrow(ctx);
  const selects = selectorOf(ctx, { fieldLabels: undefined }) ?? (() => true);
  const items = (await computed.list()).filter((object) =>
    verb === 'get' ? object.metadata?.name === name : selects({ object, outline: object }),
  );
  if (verb === 'get' && items.length === 0) {
    throw newNotFound({ group: info.group, resource: info.kind.toLowerCase() }, name); // as in kube-apiserver
  }
  if (form.as === 'table') sendAny(ctx, 200, tableOf(ctx, printer, { info }, items, { nowMs }), form);
  else sendComputed(ctx, info, items, form);
}

/** Answers a get with the first item, or a list with all items. `form` must not be a table. */
export function sendComputed(ctx: RequestContext, info: ResourceInfo, items: readonly KubeObject[], form: Form): void {
  const isPartial = form.as === 'partial';
  const kind = isPartial ? 'PartialObjectMetadata' : info.kind;
  const apiVersion = isPartial ? metaVersion : apiVersionOf(info);
  const shown = isPartial ? items.map(partialOf) : items;
  if (ctx.info.verb === 'get') sendAny(ctx, 200, { kind, apiVersion, ...shown[0] }, form);
  else sendAny(ctx, 200, { kind: `${kind}List`, apiVersion, metadata: {}, items: shown }, form);
}
