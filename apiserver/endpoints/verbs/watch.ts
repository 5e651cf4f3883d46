import { untilAborted } from '../../../base/abort.ts';
import { systemRandom } from '../../../base/random.ts';
import { Slices } from '../../../base/time/slices.ts';
import { newExpired, newNotAcceptable, newStorageReadError, type StatusError } from '../../../api/meta/status.ts';
import type { ReplyStream } from '../../request/reply.ts';
import type { CachedObject } from '../../storage/cached-object.ts';
import type { CacheEvent } from '../../storage/event-ring.ts';
import type { WatchCache } from '../../storage/watch-cache.ts';
import { watchOverWebSocket } from '../../streams/watch-socket.ts';
import { offeredProtocols } from '../../streams/web-sockets.ts';
import { gzipChunk } from './gzip-chunk.ts';
import { negotiateOrThrow } from '../negotiation.ts';
import { listOptions, type ListOptions } from '../request-options.ts';
import { groupResourceOf, keyOf } from '../../registry/resource-names.ts';
import { listPrefix, type ResourceRequest } from '../resource-request.ts';
import { WatchFrames, type EventType } from './watch-frames.ts';
import { WatchStream, type Frame } from './watch-stream.ts';

/**
 * A watch ends after a random time between this value and twice this value, so that clients are rebalanced across the
 * servers.
 */
const watchTimeoutSecondsMin = 1_800;
const bookmarkPeriodMs = 60_000;

interface Start {
  /** the objects that exist at the start, before the selector is applied */
  readonly initial: readonly CachedObject[];
  /** true if a bookmark must mark the end of the initial objects */
  readonly marksInitialEnd: boolean;
  readonly missed: readonly CacheEvent[];
  /** the watch sends only events after this version */
  readonly after: number;
}

/** GET with watch=true. */
export async function watch(request: ResourceRequest): Promise<void> {
  const { ctx, entry, services } = request;
  const form = negotiateOrThrow(ctx, entry);
  if (form.mediaType === 'application/yaml') {
    throw newNotAcceptable(['application/json;stream=watch', 'application/vnd.kubernetes.protobuf;stream=watch']);
  }
  const options = listOptions(ctx, entry);
  await prepare(request, options);
  if (options.sendInitialEvents === true) checkReadable(request);
  const frames = new WatchFrames(ctx, entry, form, services.printer, () => services.clock.nowMs());
  const protocols = offeredProtocols(ctx);
  const socket = protocols && (await watchOverWebSocket(ctx, protocols, frames.isProtobuf));
  const reply = begin(request, options, frames, socket);
  if (reply === undefined) return;
  await untilAborted(reply.signal);
}

/**
 * Starts the watch. Returns undefined if it ends at once, because of an error or because the client has left. The local
 * variables of `watch()` and the closures of `run()` live until the watch ends. They must not refer to the `Start`
 * object, or all initial objects would stay in memory.
 */
function begin(
  request: ResourceRequest,
  options: ListOptions,
  frames: WatchFrames,
  socket: ReplyStream | undefined,
): ReplyStream | undefined {
  const start = startOf(request.storage.store.cache, listPrefix(request), options);
  const answer = request.ctx.reply;
  // as in kube-apiserver, compress only watches that begin with the whole list
  const compresses = socket === undefined && answer.takesGzip === true && options.sendInitialEvents === true;
  if (compresses) {
    answer.header('content-encoding', 'gzip');
    answer.header('vary', 'Accept-Encoding');
  }
  const reply = socket ?? answer.stream(200, frames.contentType);
  if (reply.signal.aborted) return undefined;
  if ('error' in start) {
    reply.write(frames.error(start.error.status));
    reply.end();
    return undefined;
  }
  const stream = new WatchStream(reply, initialFrames(start, options, frames), compresses ? gzipChunk : undefined);
  run(request, options, frames, stream, start, reply.signal);
  return reply;
}

function* initialFrames(start: Start, options: ListOptions, frames: WatchFrames): Generator<() => Frame> {
  const slices = new Slices();
  for (const object of start.initial) {
    // an empty frame lets other requests run; a selector may take seconds to reject all objects
    if (slices.isOver) yield () => slices.next().then(() => new Uint8Array());
    if (options.selects?.(object) ?? true) yield () => frames.event('ADDED', object);
  }
  if (start.marksInitialEnd && options.allowWatchBookmarks) yield () => frames.bookmark(start.after, true);
}

/** Waits until the cache is recent enough for the watch to start. */
function prepare({ storage }: ResourceRequest, { resourceVersion, sendInitialEvents }: ListOptions): Promise<void> {
  if (resourceVersion === undefined) return storage.reader.catchUpOrFail();
  // A watch that sends no initial events may begin at a future version, so it need not wait for that version.
  return storage.reader.reach(sendInitialEvents === true ? resourceVersion : 0, resourceVersion);
}

/** Refuses a streamed list that would lack unreadable objects, because its client would take them for deleted. */
function checkReadable(request: ResourceRequest): void {
  const prefix = listPrefix(request);
  const watched = watchedKey(request);
  const { values = [] } = request.storage.store.cache.unreadable(prefix) ?? {};
  const missing = values.filter(({ key }) => watched === undefined || key === watched);
  if (missing.length > 0) throw newStorageReadError(groupResourceOf(request.entry), prefix, missing);
}

function startOf(cache: WatchCache, prefix: string, options: ListOptions): Start | { error: StatusError } {
  const { resourceVersion = 0, sendInitialEvents } = options;
  if (sendInitialEvents ?? resourceVersion === 0) {
    const initial = [...cache.range(prefix)];
    return { initial, marksInitialEnd: true, missed: [], after: cache.revision };
  }
  const after = resourceVersion === 0 ? cache.revision : resourceVersion;
  const missed = cache.since(after);
  if (missed === undefined) {
    return { error: newExpired(`too old resource version: ${after} (${cache.oldestResumable})`) };
  }
  return { initial: [], marksInitialEnd: false, missed, after };
}

/** If the watch selects a single object by name, returns that object's storage key. */
function watchedKey({ ctx, entry, storage }: ResourceRequest): string | undefined {
  const { namespace, name } = ctx.info;
  if (name === '' || (entry.info.namespaced && namespace === '')) return undefined;
  return keyOf(entry, storage.prefix, namespace, name);
}

/** Applies the watch's selector to an event. An object that starts or stops matching appears as ADDED or DELETED. */
function visibleChange(
  event: CacheEvent,
  prefix: string,
  selects: ListOptions['selects'],
): { type: EventType; object: CachedObject } | undefined {
  if (!event.current.key.startsWith(prefix)) return undefined;
  if (selects === undefined) return { type: event.type, object: event.current };
  const was = event.previous !== undefined && selects(event.previous);
  const is = event.type !== 'DELETED' && selects(event.current);
  if (is) return { type: was ? 'MODIFIED' : 'ADDED', object: event.current };
  if (!was) return undefined;
  const object = event.type === 'DELETED' ? event.current : event.previous.deletedAt(event.revision);
  return { type: 'DELETED', object };
}

function run(
  request: ResourceRequest,
  options: ListOptions,
  frames: WatchFrames,
  stream: WatchStream,
  { after, missed }: Start,
  left: AbortSignal,
): void {
  const { services, storage } = request;
  const { cache } = storage.store;
  const prefix = listPrefix(request);
  let bookmarked = after;

  const bookmark = (revisionMin = bookmarked + 1): void => {
    // All events up to the cache's revision are already queued, so the client gets them before the bookmark.
    const { revision } = cache;
    if (!options.allowWatchBookmarks || revision < revisionMin) return;
    bookmarked = revision;
    stream.push(() => frames.bookmark(revision, false));
  };
  const close = (): void => {
    unsubscribe();
    cancelTimeout();
    cancelBookmarks();
  };
  const onEvent = (event: CacheEvent): void => {
    if (event.revision <= after) return;
    const change = visibleChange(event, prefix, options.selects);
    if (change === undefined) return;
    if (!stream.push(() => frames.event(change.type, change.object), change.object.storedBytes)) close();
  };
  const reset = (): void => {
    close();
    stream.end();
  };
  const unsubscribe = cache.subscribe({ event: onEvent, progress: () => bookmark(), reset }, watchedKey(request));
  const secondsMin = services.watchSecondsMin ?? watchTimeoutSecondsMin;
  const seconds = options.timeoutSeconds || secondsMin * (1 + systemRandom.next()) || Infinity;
  const cancelTimeout = services.clock.after(seconds * 1000, () => {
    bookmark();
    close();
    stream.end();
  });
  // repeat a bookmark even if nothing has changed, because clients such as kopf take a silent watch for broken
  const cancelBookmarks = services.clock.every(bookmarkPeriodMs, () => bookmark(after));
  for (const event of missed) onEvent(event);
  left.addEventListener('abort', () => {
    close();
    stream.abort();
  });
}
