import type { Status } from '../../api/types/meta-v1.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { Printer, TableOptions } from '../printers/printer.ts';
import type { RequestContext } from '../request/request-context.ts';
import type { ResourceEntry } from '../registry/resource-entry.ts';
import { waitForExclusiveTurn } from '../../base/time/slices.ts';
import type { CachedObject } from '../storage/cached-object.ts';
import { largeBytes } from '../storage/large-bytes.ts';
import { encodeLarge } from './large-bodies.ts';
import { encodeAny } from './encode-any.ts';
import { jsonForm, negotiate, type Form } from './negotiation.ts';
import { inRequestedVersion } from '../objects/stored-version.ts';

export const metaVersion = 'meta.k8s.io/v1';

export const partialOf = (object: Pick<KubeObject, 'metadata'>): KubeObject => ({
  kind: 'PartialObjectMetadata',
  apiVersion: metaVersion,
  metadata: object.metadata,
});

export const initialEventsEnd = 'k8s.io/initial-events-end';

function includeOf(ctx: RequestContext, first: KubeObject | undefined): TableOptions['includeObject'] {
  const asked = ctx.query.get('includeObject');
  // A streaming list ends with a bookmark, which clients recognize only by its annotation.
  if (asked === 'None' && first?.metadata?.annotations?.[initialEventsEnd] === 'true') return 'Metadata';
  return asked === 'None' || asked === 'Object' ? asked : 'Metadata';
}

export function tableOf(
  ctx: RequestContext,
  printer: Printer,
  entry: Pick<ResourceEntry, 'info'>,
  objects: readonly KubeObject[],
  options: Omit<TableOptions, 'includeObject'>,
): KubeObject {
  const table = printer.table(entry.info, objects, { includeObject: includeOf(ctx, objects[0]), ...options });
  return table as unknown as KubeObject;
}

export function sendAny(ctx: RequestContext, code: number, object: KubeObject, form: Form): void {
  ctx.reply.send(code, form.mediaType, encodeAny(object, form));
}

/** Sends a stored object in the client's format. */
export async function sendObject(
  ctx: RequestContext,
  printer: Printer,
  entry: ResourceEntry,
  code: number,
  stored: CachedObject,
  form: Form,
  nowMs: number,
): Promise<void> {
  const isLarge = Math.max(stored.storedBytes, ctx.body.length) >= largeBytes;
  if (isLarge) await waitForExclusiveTurn();
  const shown = inRequestedVersion(entry, stored);
  if (form.as === 'table') {
    const resourceVersion = shown.object.metadata?.resourceVersion ?? '';
    sendAny(ctx, code, tableOf(ctx, printer, entry, [shown.object], { resourceVersion, nowMs }), form);
  } else if (form.as === 'partial') sendAny(ctx, code, partialOf(shown.object), form);
  else if (form.mediaType === 'application/json' && !form.pretty) {
    ctx.reply.send(code, form.mediaType, `${shown.json}\n`);
  } else if (form.mediaType !== 'application/json' && isLarge) {
    ctx.reply.send(code, form.mediaType, await encodeLarge(shown.json, form));
  } else sendAny(ctx, code, shown.object, form);
}

/** Sends a Status in the client's format, or in JSON if we support none of the client's formats. */
export function sendStatus(ctx: RequestContext, status: Status): void {
  const accepted = negotiate(ctx) ?? jsonForm;
  const form: Form = { ...accepted, as: 'object' };
  const seconds = status.details?.retryAfterSeconds;
  if (seconds !== undefined && seconds > 0) ctx.reply.header('retry-after', String(seconds));
  sendAny(ctx, status.code ?? 200, status as unknown as KubeObject, form);
}
