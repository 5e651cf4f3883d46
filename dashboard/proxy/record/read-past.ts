import { systemClock } from '../../../base/clock.ts';
import { parseJsonLines } from '../../../client/json-lines.ts';
import { PageSizer } from '../../../client/page-sizer.ts';
import type { Transport } from '../../../client/transport.ts';
import type { AnyObject } from '../../../diagnosis/model/object.ts';
import { ClusterRecord } from '../../../diagnosis/record/cluster-record.ts';
import { versionOf } from '../../../api/meta/kube-object.ts';

const pageItems = 200;
/**
 * The timeout of the watch that replays the history.
 * A busy server may not send the whole history in this time, so the watch is repeated up to `watchesMax` times.
 */
const watchSeconds = 1;
const watchesMax = 20;
const attemptsMax = 3;
/** This API server error names the oldest version from which a watch may begin. */
const tooOld = /^too old resource version: \d+ \((\d+)\)/;
/** The maximum age of the history: the store compacts versions that are older than five minutes. */
const historyMsMax = 300_000;

/** Returns the time of an object's last write, from its managedFields or creation time; 0 if it has neither. */
export function changedMs({ metadata }: AnyObject): number {
  const times = (metadata?.managedFields ?? []).map(({ time }) => Date.parse(time ?? ''));
  return Math.max(
    0,
    Date.parse(metadata?.creationTimestamp ?? '') || 0,
    ...times.filter((time) => !Number.isNaN(time)),
  );
}

interface PastEvent {
  readonly type: string;
  readonly object: AnyObject;
}

/** The objects of a kind, and the part of its history to read. */
export interface PastRequest {
  readonly transport: Transport;
  readonly kind: string;
  readonly path: string;
  /** adds apiVersion and kind, which the items of a list lack */
  readonly typed: (item: AnyObject) => AnyObject;
  /** `from` is the oldest resource version that the store still has; `until` is that of the dashboard's first list */
  readonly from: number;
  readonly until: number;
  /**
   * the resource versions of the first list's objects that are newer than `from`. The replay is complete once the watch
   * has delivered all of them
   */
  readonly wanted: readonly number[];
  /** awaited between events and pages, so that reading does not block other work */
  readonly pause: () => Promise<void>;
  readonly signal: AbortSignal;
}

/**
 * Thrown if the server's watch cache of a kind begins later than the store's history, because the cache started late or
 * has dropped old events.
 */
class HistoryBeginsLater extends Error {
  readonly from: number;

  constructor(from: number) {
    super(`the history begins after version ${from}`);
    this.from = from;
  }
}

async function* eventsOf(request: PastRequest): AsyncGenerator<PastEvent, void, void> {
  const { transport, path, from, until, signal } = request;
  const wanted = new Set(request.wanted);
  let version = from;
  for (let watches = 0; watches === 0 || (wanted.size > 0 && watches < watchesMax); watches++) {
    const query = `watch=true&resourceVersion=${version}&timeoutSeconds=${watchSeconds}`;
    const bytes = await transport.stream({ method: 'GET', path: `${path}?${query}`, signals: [signal] });
    for await (const event of parseJsonLines<PastEvent>(bytes, undefined, transport.parserFor(path))) {
      const { message } = event.object as { readonly message?: string };
      const oldest = event.type === 'ERROR' ? Number(tooOld.exec(message ?? '')?.[1]) : 0;
      if (oldest > version && oldest < until) throw new HistoryBeginsLater(oldest);
      // stop at an error, such as a compaction since we began, or at the first event that is newer than the first list
      if (event.type === 'ERROR' || versionOf(event.object) > until) return;
      version = versionOf(event.object);
      wanted.delete(version);
      yield event;
    }
  }
}

/** Yields the objects with these uids as they were at resource version `from`, page by page. */
async function* firstVersions(request: PastRequest, wanted: Set<string>): AsyncGenerator<AnyObject[]> {
  const { transport, path, from, signal, pause } = request;
  const sizer = new PageSizer();
  let next = `&resourceVersion=${from}&resourceVersionMatch=Exact`;
  while (wanted.size > 0 && next !== '') {
    const page = await sizer.read(pageItems, (limit, onProgress) =>
      transport.request({ method: 'GET', path: `${path}?limit=${limit}${next}`, signals: [signal], onProgress }),
    );
    const { items = [], metadata } = page as {
      readonly items?: readonly AnyObject[];
      readonly metadata?: { readonly continue?: string };
    };
    yield items.filter((item) => wanted.delete(item.metadata?.uid ?? ''));
    next = metadata?.continue ? `&continue=${encodeURIComponent(metadata.continue)}` : '';
    await pause();
  }
}

/** Reads how the objects of a kind changed before the dashboard first listed them, as far back as the history goes. */
export async function readPast(request: PastRequest, attempt = 1): Promise<ClusterRecord> {
  try {
    return await readFrom(request);
  } catch (error) {
    if (!(error instanceof HistoryBeginsLater) || attempt === attemptsMax) throw error;
    const { from } = error;
    return readPast({ ...request, from, wanted: request.wanted.filter((version) => version > from) }, attempt + 1);
  }
}

/**
 * Reads the history twice. The first pass finds the objects that have changed, so that we keep the state at `from` only
 * for those. The second pass records the changes.
 */
async function readFrom(request: PastRequest): Promise<ClusterRecord> {
  const { kind, typed, pause } = request;
  const past = new ClusterRecord();
  const created = new Set<string>();
  const changed = new Set<string>();
  let count = 0;
  for await (const { type, object } of eventsOf(request)) {
    count++;
    const uid = object.metadata?.uid ?? '';
    if (type === 'ADDED') created.add(uid);
    else if (!created.has(uid)) changed.add(uid);
    await pause();
  }
  if (count === 0) return past;
  for await (const objects of firstVersions(request, changed)) past.putListed(kind, objects.map(typed));
  let atMs = systemClock.nowMs() - historyMsMax;
  for await (const { type, object } of eventsOf(request)) {
    atMs = Math.max(atMs, changedMs(object));
    if (type === 'DELETED') past.remove(object.metadata?.uid ?? '', atMs);
    else past.put(kind, typed(object), atMs);
    if (--count === 0) break;
    await pause();
  }
  return past;
}
