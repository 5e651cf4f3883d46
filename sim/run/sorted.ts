import { textOf, type Sorting, type WireKv } from '../../check/wire.ts';

const fields: readonly ((kv: WireKv) => string | number)[] = [
  (kv) => textOf(kv.key),
  (kv) => kv.version,
  (kv) => kv.createRevision,
  (kv) => kv.modRevision,
  (kv) => textOf(kv.value),
];
const descending = 2;

/** True if a response has the requested order. */
export function isSorted(kvs: readonly WireKv[], { sortOrder, sortTarget }: Sorting): boolean {
  const field = fields[sortTarget]!;
  return kvs.every((kv, i) => {
    if (i === 0) return true;
    const before = field(kvs[i - 1]!);
    const now = field(kv);
    return sortOrder === descending ? before >= now : before <= now;
  });
}
