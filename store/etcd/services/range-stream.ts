import { type ServerStream, GrpcError, grpcCode } from '../../../wire/grpc/server.ts';
import type { RangeRequest, RangeStreamResponse } from '../../../wire/proto/etcd-types.ts';
import type { Loose } from '../../../wire/proto/load.ts';
import { keyBytes, keyName } from '../../mvcc/key-name.ts';
import { sortOrder, sortTarget, hasFilters } from '../../mvcc/range.ts';
import type { RangeResult } from '../../mvcc/types.ts';
import { checkRange } from './request-check.ts';
import { type MemberContext, headerOf } from '../driver/member-context.ts';

const firstChunkKeys = 10;

function check(r: RangeRequest): void {
  checkRange(r);
  // like etcd, accept a sort target without a sort order; unlike etcd, we then do not sort each chunk
  const keyOrder =
    r.sortOrder === sortOrder.none || (r.sortOrder === sortOrder.ascend && r.sortTarget === sortTarget.key);
  if (!keyOrder) {
    throw new GrpcError(grpcCode.unimplemented, 'RangeStream does not support custom sort orders');
  }
  if (hasFilters(r)) throw new GrpcError(grpcCode.unimplemented, 'RangeStream does not support revision filters');
}

/** Estimates the number of keys for a chunk of the wanted size, like etcd. */
function nextChunkKeys(keys: number, bytes: number, wantedBytes: number): number {
  if (bytes < wantedBytes / 2) return keys * 2;
  return bytes > wantedBytes * 2 ? Math.max(1, Math.floor(keys / 2)) : keys;
}

export interface ChunkSizes {
  /** the number of keys in the first chunk */
  readonly firstKeys: number;
  /** the approximate size of later chunks */
  readonly wantedBytes: number;
}

/** Yields a range in chunks, sorted by key. Each chunk is read on demand, always at `revision`. */
export function* chunksOf(
  context: MemberContext,
  request: RangeRequest,
  revision: number,
  { firstKeys, wantedBytes }: ChunkSizes,
): Generator<{ readonly result: RangeResult; readonly isLast: boolean }, void> {
  const wanted = request.limit > 0 ? request.limit : Infinity;
  let { key } = request;
  let keys = firstKeys;
  for (let found = 0; ;) {
    const limit = Math.min(keys, wanted - found);
    const result = context.stateMachine.state.mvcc.range({ ...request, key, revision, limit, uncounted: true });
    const { kvs, more } = result;
    found += kvs.length;
    const isLast = !more || found >= wanted;
    yield { result, isLast };
    if (isLast) return;
    key = keyBytes(`${keyName(kvs.read(kvs.length - 1).key)}\0`);
    keys = nextChunkKeys(limit, kvs.contentBytes, wantedBytes);
  }
}

/**
 * Streams a range in chunks, all read at one revision: the requested one, or else the latest when the call begins. Only
 * the last chunk has `header`, `more` and `count`. A slow client causes backpressure.
 */
export async function rangeStream(
  context: MemberContext,
  stream: ServerStream<RangeRequest, Loose<RangeStreamResponse>>,
  request: RangeRequest,
): Promise<void> {
  check(request);
  if (!request.serializable) await context.barrier.wait();
  const head = context.stateMachine.state.mvcc.revision;
  const revision = request.revision > 0 ? request.revision : head;
  // counting also throws if the revision is invalid
  const countAll = (): number => context.stateMachine.state.mvcc.range({ ...request, revision, countOnly: true }).count;
  const { auth } = context;
  const count = auth.enabled ? await auth.read(stream, (access) => access.range(request), countAll) : countAll();
  const header = headerOf(context, head);
  if (request.countOnly) {
    stream.send({ rangeResponse: { header, count } });
    return;
  }
  const byKey = { ...request, sortTarget: sortTarget.key, sortOrder: sortOrder.none };
  const sizes = { firstKeys: firstChunkKeys, wantedBytes: context.limits.maxRequestBytes };
  for (const { result, isLast } of chunksOf(context, byKey, revision, sizes)) {
    if (stream.signal.aborted) return;
    const { kvs, more } = result;
    stream.send({ rangeResponse: isLast ? { header, kvs, more, count } : { kvs } });
    if (!isLast) await stream.drained();
  }
}
