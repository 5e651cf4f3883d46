import type { KeyIndex } from './key-index.ts';
import { keyRange } from './key-name.ts';
import { noKey } from './key-table.ts';
import type { KeyId } from './key-table.ts';
import { noPosition } from './record-log.ts';
import type { Position, RecordLog } from './record-log.ts';
import type { KeyValue, RangeRequest, RangeResult } from './types.ts';

const noBytes = new Uint8Array(0);

const sortTarget = { key: 0, version: 1, create: 2, mod: 3, value: 4 } as const;
const sortOrder = { none: 0, ascend: 1, descend: 2 } as const;

type Order = (a: KeyValue, b: KeyValue) => number;
const orders: Readonly<Record<number, Order>> = {
  [sortTarget.version]: (a, b) => a.version - b.version,
  [sortTarget.create]: (a, b) => a.createRevision - b.createRevision,
  [sortTarget.mod]: (a, b) => a.modRevision - b.modRevision,
  [sortTarget.value]: (a, b) => Buffer.compare(a.value, b.value),
};

const hasFilters = (r: RangeRequest): boolean =>
  (r.minModRevision ?? 0) !== 0 ||
  (r.maxModRevision ?? 0) !== 0 ||
  (r.minCreateRevision ?? 0) !== 0 ||
  (r.maxCreateRevision ?? 0) !== 0;

/**
 * Returns the comparator for the sort target, ascending by default. Undefined for sorting by key; see `isBackwards`.
 */
function orderOf(r: RangeRequest): Order | undefined {
  const order = orders[r.sortTarget ?? sortTarget.key];
  return order && r.sortOrder === sortOrder.descend ? (a, b) => order(b, a) : order;
}

/** True for descending key order. That needs no sort, because the index is already ordered by key. */
const isBackwards = (r: RangeRequest): boolean =>
  (r.sortTarget ?? sortTarget.key) === sortTarget.key && r.sortOrder === sortOrder.descend;

/** How many keys to read before sorting. As in etcd: all if there is a filter or sort order, otherwise `limit + 1`. */
const limitBeforeSort = (r: RangeRequest, filtered: boolean, limit: number): number =>
  filtered || (r.sortOrder ?? sortOrder.none) !== sortOrder.none ? Infinity : limit + 1;

function passes(r: RangeRequest, kv: KeyValue): boolean {
  if (r.maxModRevision && kv.modRevision > r.maxModRevision) return false;
  if (r.minModRevision && kv.modRevision < r.minModRevision) return false;
  if (r.maxCreateRevision && kv.createRevision > r.maxCreateRevision) return false;
  return !(r.minCreateRevision && kv.createRevision < r.minCreateRevision);
}

/** The revision to read at. `current` is true if it is the newest, where keys can be counted without visiting each. */
export interface ReadPoint {
  readonly revision: number;
  readonly current: boolean;
}

/** The keys and values that a range request reads. */
export interface Readable {
  readonly index: KeyIndex;
  readonly log: RecordLog;
}

/**
 * Returns the RecordLog positions of up to `limit` keys in `bounds`, as of `at.revision`. `count` is the number of all
 * keys in the range if `counted` is true, otherwise the number of returned positions.
 */
export function collect(
  index: KeyIndex,
  bounds: ReturnType<typeof keyRange>,
  at: ReadPoint,
  limit: number,
  counted = true,
): { positions: Position[]; count: number } {
  const { current, revision } = at;
  const find = (id: KeyId): Position => (current ? index.latest(id) : index.positionAt(id, revision));
  if (bounds.single) {
    const id = index.find(bounds.start);
    const position = id === noKey ? noPosition : find(id);
    if (position === noPosition) return { positions: [], count: 0 };
    return { positions: limit === 0 ? [] : [position], count: 1 };
  }
  const positions: Position[] = [];
  let count = 0;
  if (limit > 0 || !at.current) {
    index.visit(bounds.start, bounds.end, (id) => {
      const position = find(id);
      if (position === noPosition) return true;
      count++;
      if (positions.length < limit) positions.push(position);
      return (counted && !current) || positions.length < limit;
    });
  }
  const all = counted && current && positions.length === limit;
  return { positions, count: all ? index.countLive(bounds.start, bounds.end) : count };
}

/**
 * Implements etcd's Range. `count` covers all keys in the range, regardless of limit and filters. `more` tells if the
 * limit cut off results. The limit applies after filtering and sorting.
 */
export function readRange({ index, log }: Readable, r: RangeRequest, at: ReadPoint, headRevision: number): RangeResult {
  const bounds = keyRange(r.key, r.rangeEnd);
  const header = { revision: headRevision };
  if (r.countOnly) return { header, kvs: [], more: false, count: collect(index, bounds, at, 0).count };
  const limit = r.limit !== undefined && r.limit > 0 ? r.limit : Infinity;
  const order = orderOf(r);
  const filtered = hasFilters(r);
  const backwards = isBackwards(r);
  const simple = order === undefined && !filtered && !backwards;
  const oneMore = r.uncounted === true && simple;
  const wanted = simple ? limit + Number(oneMore) : limitBeforeSort(r, filtered, limit);
  const { positions, count } = collect(index, bounds, at, wanted, !oneMore);
  if (backwards) positions.reverse();
  // in descending order, read only `limit + 1` records, because clients often ask for just the last of many keys
  const read = backwards && !filtered ? positions.slice(0, limit + 1) : positions;
  let kvs: KeyValue[] = read.map((position) => log.read(position));
  if (filtered) kvs = kvs.filter((kv) => passes(r, kv));
  if (order !== undefined) kvs = kvs.sort(order);
  const more = simple && !oneMore ? count > kvs.length : kvs.length > limit;
  if (kvs.length > limit) kvs = kvs.slice(0, limit);
  if (r.keysOnly) kvs = kvs.map((kv) => ({ ...kv, value: noBytes }));
  return { header, kvs, more, count };
}
