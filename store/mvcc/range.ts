import type { KeyIndex } from './key-index.ts';
import { keyRange } from './key-name.ts';
import { noKey, type KeyId } from './key-table.ts';
import { noPosition, type Position, type RecordLog } from './record-log.ts';
import { finish, itemsPerStep, sortInSteps, type Steps } from './steps.ts';
import type { KeyValues, RangeRequest, RangeResult, SortField } from './types.ts';

export const sortTarget = { key: 0, version: 1, create: 2, mod: 3, value: 4 } as const;
export const sortOrder = { none: 0, ascend: 1, descend: 2 } as const;

/** Keys need no entry, because the index is already ordered by key. */
const sortFields: Readonly<Record<number, SortField>> = {
  [sortTarget.version]: 'version',
  [sortTarget.create]: 'createRevision',
  [sortTarget.mod]: 'modRevision',
  [sortTarget.value]: 'value',
};

const limitOf = (r: RangeRequest): number => (r.limit !== undefined && r.limit > 0 ? r.limit : Infinity);

export const hasFilters = (r: RangeRequest): boolean =>
  (r.minModRevision ?? 0) !== 0 ||
  (r.maxModRevision ?? 0) !== 0 ||
  (r.minCreateRevision ?? 0) !== 0 ||
  (r.maxCreateRevision ?? 0) !== 0;

const compareFields = (a: number | Uint8Array, b: typeof a): number =>
  typeof a === 'number' ? a - (b as number) : Buffer.compare(a, b as Uint8Array);

/** Sorts a list that is in key order, and applies the limit. Records with equal fields stay in key order. */
export function* sortAndLimit(kvs: KeyValues, r: RangeRequest): Steps<KeyValues> {
  const field = sortFields[r.sortTarget ?? sortTarget.key];
  const sign = r.sortOrder === sortOrder.descend ? -1 : 1;
  const order: number[] = [];
  const fields: (number | Uint8Array)[] = [];
  for (let i = 0; i < kvs.length; i++) {
    order.push(i);
    if (field !== undefined) fields.push(kvs.field(i, field));
    if (order.length % itemsPerStep === 0) yield;
  }
  if (field === undefined) return kvs.pick((sign < 0 ? order.reverse() : order).slice(0, limitOf(r)));
  const sorted = yield* sortInSteps(order, (a, b) => sign * compareFields(fields[a]!, fields[b]!));
  return kvs.pick(sorted.slice(0, limitOf(r)));
}

/** How many keys to read before sorting. As in etcd: all if there is a filter or sort order, otherwise `limit + 1`. */
const limitBeforeSort = (r: RangeRequest, filtered: boolean, limit: number): number =>
  filtered || (r.sortOrder ?? sortOrder.none) !== sortOrder.none ? Infinity : limit + 1;

function passes(r: RangeRequest, log: RecordLog, position: Position): boolean {
  if (r.maxModRevision && log.modRevision(position) > r.maxModRevision) return false;
  if (r.minModRevision && log.modRevision(position) < r.minModRevision) return false;
  if (r.maxCreateRevision && log.createRevision(position) > r.maxCreateRevision) return false;
  return !(r.minCreateRevision && log.createRevision(position) < r.minCreateRevision);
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
  if (r.countOnly) return { header, kvs: log.list([]), more: false, count: collect(index, bounds, at, 0).count };
  const limit = limitOf(r);
  const field = sortFields[r.sortTarget ?? sortTarget.key];
  const filtered = hasFilters(r);
  const descend = r.sortOrder === sortOrder.descend;
  const simple = field === undefined && !filtered && !descend;
  const oneMore = r.uncounted === true && simple;
  const wanted = simple ? limit + Number(oneMore) : limitBeforeSort(r, filtered, limit);
  const { positions, count } = collect(index, bounds, at, wanted, !oneMore);
  const matches = filtered ? positions.filter((position) => passes(r, log, position)) : positions;
  const more = simple && !oneMore ? count > matches.length : matches.length > limit;
  const kvs = log.list(simple ? matches.slice(0, limit) : matches, r.keysOnly);
  return { header, kvs: simple || r.unsorted ? kvs : finish(sortAndLimit(kvs, r)), more, count };
}
