import { newMethodNotAllowed, newNotFound } from '../../api/meta/status.ts';
import { apiVersionOf } from '../../api/schema/schema.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { Printer } from '../printers/printer.ts';
import type { RequestContext } from '../request/request-context.ts';
import type { ResourceInfo } from '../../api/schema/resources.ts';
import { partialOf, sendAny, tableOf } from './answer.ts';
import { negotiateOrThrow } from './negotiation.ts';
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
  const kind = { kind: info.kind, apiVersion: apiVersionOf(info) };
  const selects = selectorOf(ctx, { fieldLabels: undefined }) ?? (() => true);
  const items = (await computed.list()).filter((object) =>
    verb === 'get' ? object.metadata?.name === name : selects({ object, outline: object }),
  );
  const [first] = items;
  if (verb === 'get' && first === undefined) {
    throw newNotFound({ group: info.group, resource: info.kind.toLowerCase() }, name); // as in kube-apiserver
  }
  if (form.as === 'table') sendAny(ctx, 200, tableOf(ctx, printer, { info }, items, { nowMs }), form);
  else if (verb === 'get')
    sendAny(ctx, 200, form.as === 'partial' ? partialOf(first ?? {}) : { ...kind, ...first }, form);
  else if (form.as === 'partial') {
    const list = { kind: 'PartialObjectMetadataList', apiVersion: 'meta.k8s.io/v1', metadata: {} };
    sendAny(ctx, 200, { ...list, items: items.map(partialOf) }, form);
  } else sendAny(ctx, 200, { ...kind, kind: `${info.kind}List`, metadata: {}, items }, form);
}
