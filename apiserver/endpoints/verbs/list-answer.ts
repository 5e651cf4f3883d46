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
import { yamlCharactersMax } from '../encode-any.ts';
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

/** Returns a function that encodes a list item as JSON. Items of built-in resources omit `kind` and `apiVersion`. */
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
    known = { entry, slim, parts: Array.fromAsync(jsonParts(items, jsonIn(entry, slim))) };
    encodedItems.set(items, known);
  }
  return known.parts;
}

type Ends = readonly [head: Buffer, end: Buffer];

/** Returns the parts of a list's JSON that surround its items. The last field of `list` must be an empty array. */
function around(list: object, pretty: boolean): Ends {
  const json = JSON.stringify(list, undefined, pretty ? 2 : 0);
  return [Buffer.from(json.slice(0, json.lastIndexOf(']'))), Buffer.from(pretty ? '\n  ]\n}\n' : ']}\n')];
}

const prettyItem = (item: KubeObject): string => `\n${goJson(item, 2)}`.replaceAll('\n', '\n    ');

async function streamJson(
  ctx: RequestContext,
  form: Form,
  [head, end]: Ends,
  parts: AsyncIterable<Buffer>,
): Promise<void> {
  const stream = ctx.reply.stream(200, form.mediaType);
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

/** A list without its items, and the function that returns an item as the client sees it. */
interface Layout {
  readonly list: KubeObject;
  readonly shownOf: (item: CachedObject) => KubeObject;
}

function listLayout(entry: ResourceEntry, result: ListResult, form: Form): Layout {
  const metadata = listMetadata(result, entry.custom !== undefined && form.as === 'object');
  if (form.as === 'partial') {
    const list = { kind: 'PartialObjectMetadataList', apiVersion: metaVersion, metadata, items: [] };
    return { list, shownOf: (item) => partialOf(inRequestedVersion(entry, item)) };
  }
  const kind = entry.custom?.listKind ?? `${entry.info.kind}List`;
  return {
    list: { kind, apiVersion: apiVersionOf(entry.info), metadata, items: [] },
    shownOf(item) {
      const { object } = inRequestedVersion(entry, item);
      if (entry.custom !== undefined) return object;
      const { kind: _, apiVersion: __, ...rest } = object;
      return rest;
    },
  };
}

function tableLayout(
  ctx: RequestContext,
  printer: Printer,
  entry: ResourceEntry,
  result: ListResult,
  nowMs: number,
): Layout {
  const options = { ...listMetadata(result, false), nowMs };
  return {
    list: tableOf(ctx, printer, entry, [], options),
    shownOf(item) {
      const { object } = inRequestedVersion(entry, item);
      const { rows } = tableOf(ctx, printer, entry, [object], { ...options, noHeaders: true });
      return (rows as KubeObject[])[0]!;
    },
  };
}

async function sendProtobuf(
  ctx: RequestContext,
  entry: ResourceEntry,
  { list, shownOf }: Layout,
  items: readonly CachedObject[],
  form: Form,
): Promise<void> {
  const gvk = gvkOfObject(list);
  const cacheKey = `item of ${list.apiVersion} ${list.kind}`;
  const slices = new Slices();
  // join the items of each time slice into one buffer, because each buffer costs a socket write
  const parts: Buffer[] = [];
  const encoded = [encodeMessage(list, gvk)];
  for (const item of items) {
    if (ctx.signal.aborted) return ctx.reply.cut();
    const isLarge = form.as === 'object' && item.storedBytes >= largeBytes;
    if (isLarge) encoded.push(await encodeLarge(JSON.stringify(shownOf(item)), form, gvk));
    else encoded.push(inRequestedVersion(entry, item).encoded(cacheKey, () => encodeListItem(shownOf(item), gvk)));
    if (!slices.isOver) continue;
    parts.push(Buffer.concat(encoded.splice(0)));
    await slices.next();
  }
  if (encoded.length > 0) parts.push(Buffer.concat(encoded));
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
  const { items } = result;
  const layout =
    form.as === 'table' ? tableLayout(ctx, printer, entry, result, nowMs) : listLayout(entry, result, form);
  if (form.mediaType === protobufMediaType) return sendProtobuf(ctx, entry, layout, items, form);
  const { list, shownOf } = layout;
  const bytes = items.reduce((sum, { storedBytes }) => sum + storedBytes, 0);
  if (bytes <= yamlCharactersMax && (form.pretty || form.mediaType === 'application/yaml')) {
    return sendAny(ctx, 200, { ...list, [form.as === 'table' ? 'rows' : 'items']: items.map(shownOf) }, form);
  }
  const hasCachedJson = form.as === 'object' && !form.pretty;
  const encode = form.pretty ? prettyItem : goJson;
  const jsonOf = hasCachedJson ? jsonIn(entry, form.slim) : (item: CachedObject) => encode(shownOf(item));
  const [head, end] = around(list, form.pretty);
  if (ctx.reply.takesParts === true && bytes > wholeBytesMax) {
    return streamJson(ctx, form, [head, end], jsonParts(items, jsonOf));
  }
  const parts = await (hasCachedJson ? itemsJson(entry, items, form.slim) : Array.fromAsync(jsonParts(items, jsonOf)));
  return ctx.reply.send(200, form.mediaType, [head, ...parts, end]);
}
