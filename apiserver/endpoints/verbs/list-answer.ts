/**
 * Encodes lists in time slices, so that the server answers other requests during the seconds that a long list takes.
 */
import { encodeListItem, encodeMessage, envelopeOf, protobufMediaType } from '../../../api/codec/protobuf.ts';
import { goJson } from '../../../api/meta/go-text.ts';
import { apiVersionOf, gvkOfObject } from '../../../api/schema/schema.ts';
import type { KubeObject } from '../../../api/meta/kube-object.ts';
import type { Printer } from '../../printers/printer.ts';
import type { RequestContext } from '../../request/request-context.ts';
import type { ResourceEntry } from '../../registry/resource-entry.ts';
import { Slices } from '../../../base/time/slices.ts';
import type { CachedObject } from '../../storage/cached-object.ts';
import type { ListResult } from '../../storage/list-reader.ts';
import { largeBytes } from '../../storage/large-bytes.ts';
import { encodeLarge } from '../large-bodies.ts';
import { metaVersion, partialOf, sendAny, tableOf } from '../answer.ts';
import { jsonParts, partBytes } from './json-parts.ts';
import type { Form } from '../negotiation.ts';
import { inRequestedVersion } from '../../objects/stored-version.ts';
import { wholeBytesMax } from '../../request/reply.ts';

/** the limit of bytes buffered for a client */
const waitingBytesMax = 4 * partBytes;

function listMetadata(result: ListResult, isCustom: boolean): Record<string, unknown> {
  return {
    resourceVersion: String(result.revision),
    ...(result.continue === '' && !isCustom ? {} : { continue: result.continue }),
    ...(result.remainingItemCount === undefined ? {} : { remainingItemCount: result.remainingItemCount }),
  };
}

async function all(parts: AsyncIterable<Buffer>): Promise<Buffer[]> {
  const found: Buffer[] = [];
  for await (const part of parts) found.push(part);
  return found;
}

/** Returns a function that encodes a list item as JSON. Items of built-in resources omit the field `kind`. */
const jsonIn =
  (entry: ResourceEntry, slim = false) =>
  (item: CachedObject): string => {
    const object = inRequestedVersion(entry, item);
    const shown = slim ? object.slim : object;
    return entry.custom === undefined ? shown.bareJson : shown.json;
  };

interface EncodedItems {
  readonly entry: ResourceEntry;
  readonly slim: boolean | undefined;
  readonly parts: Promise<Buffer[]>;
}

const encodedItems = new WeakMap<readonly CachedObject[], EncodedItems>();

/** Encodes the items as JSON. Concurrent requests for the same items share the result. */
function itemsJson(entry: ResourceEntry, items: readonly CachedObject[], slim?: boolean): Promise<Buffer[]> {
  let known = encodedItems.get(items);
  if (known?.entry !== entry || known.slim !== slim) {
    known = { entry, slim, parts: all(jsonParts(items, jsonIn(entry, slim))) };
    encodedItems.set(items, known);
  }
  return known.parts;
}

/** Returns the parts of a list's JSON that surround its items. The last field of `list` must be an empty array. */
function around(list: object): readonly [head: Buffer, end: Buffer] {
  return [Buffer.from(JSON.stringify(list).slice(0, -2)), Buffer.from(']}\n')];
}

function sendJson(ctx: RequestContext, list: object, parts: readonly Buffer[]): void {
  const [head, end] = around(list);
  ctx.reply.send(200, 'application/json', [head, ...parts, end]);
}

async function streamJson(ctx: RequestContext, list: object, parts: AsyncIterable<Buffer>): Promise<void> {
  const [head, end] = around(list);
  const stream = ctx.reply.stream(200, 'application/json');
  stream.write(head);
  for await (const part of parts) {
    stream.write(part);
    if (stream.pendingBytes > waitingBytesMax) await stream.drained();
    if (stream.signal.aborted) {
      ctx.reply.cut();
      return;
    }
  }
  stream.write(end);
  stream.end();
}

const isLong = (items: readonly CachedObject[]): boolean =>
  items.reduce((sum, { storedBytes }) => sum + storedBytes, 0) > wholeBytesMax;

/** `shownOf` returns an item as the client sees it. It is called for one item at a time, to save memory. */
async function sendProtobuf(
  ctx: RequestContext,
  list: KubeObject,
  items: readonly CachedObject[],
  shownOf: (item: CachedObject) => KubeObject,
  form: Form,
): Promise<void> {
  const gvk = gvkOfObject(list);
  const slices = new Slices();
  const parts = [encodeMessage(list, gvk)];
  for (const item of items) {
    if (ctx.signal.aborted) return ctx.reply.cut();
    const shown = shownOf(item);
    const isLarge = form.as === 'object' && item.storedBytes >= largeBytes;
    parts.push(isLarge ? await encodeLarge(JSON.stringify(shown), form, gvk) : encodeListItem(shown, gvk));
    if (slices.isOver) await slices.next();
  }
  ctx.reply.send(200, protobufMediaType, envelopeOf(parts, gvk));
}

export async function sendList(
  ctx: RequestContext,
  printer: Printer,
  entry: ResourceEntry,
  result: ListResult,
  form: Form,
  nowMs: number,
): Promise<void> {
  const metadata = listMetadata(result, entry.custom !== undefined && form.as === 'object');
  const objectOf = (item: CachedObject): KubeObject => inRequestedVersion(entry, item).object;
  const isJson = form.mediaType === 'application/json' && !form.pretty;
  if (form.as === 'table') {
    const options = { ...metadata, nowMs };
    if (!isJson) {
      sendAny(ctx, 200, tableOf(ctx, printer, entry, result.items.map(objectOf), options), form);
      return;
    }
    const rowOf = (item: CachedObject): string => {
      const { rows } = tableOf(ctx, printer, entry, [objectOf(item)], { ...options, noHeaders: true });
      return goJson((rows as unknown[])[0]);
    };
    sendJson(ctx, tableOf(ctx, printer, entry, [], options), await all(jsonParts(result.items, rowOf)));
    return;
  }
  const isPartial = form.as === 'partial';
  const head: KubeObject = {
    kind: isPartial ? 'PartialObjectMetadataList' : (entry.custom?.listKind ?? `${entry.info.kind}List`),
    apiVersion: isPartial ? metaVersion : apiVersionOf(entry.info),
    metadata,
    items: [],
  };
  if (isJson) {
    const partialJson = (item: CachedObject): string => JSON.stringify(partialOf(objectOf(item)));
    if (isPartial) sendJson(ctx, head, await all(jsonParts(result.items, partialJson)));
    else if (ctx.reply.takesParts === true && isLong(result.items)) {
      await streamJson(ctx, head, jsonParts(result.items, jsonIn(entry, form.slim)));
    } else sendJson(ctx, head, await itemsJson(entry, result.items, form.slim));
    return;
  }
  const shownOf = (item: CachedObject): KubeObject => {
    const object = objectOf(item);
    if (isPartial) return partialOf(object);
    if (entry.custom !== undefined) return object;
    const { kind: _, apiVersion: __, ...rest } = object;
    return rest;
  };
  if (form.mediaType === protobufMediaType) await sendProtobuf(ctx, head, result.items, shownOf, form);
  else sendAny(ctx, 200, { ...head, items: result.items.map(shownOf) }, form);
}
