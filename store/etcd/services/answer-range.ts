import type { RangeRequest, RangeResponse } from '../../../wire/proto/etcd-types.ts';
import type { Loose } from '../../../wire/proto/load.ts';
import { sortAndLimit, sortOrder, sortTarget, hasFilters } from '../../mvcc/range.ts';
import type { Steps } from '../../mvcc/steps.ts';
import { type RangeResult, MvccError } from '../../mvcc/types.ts';
import { etcd } from '../state-machine/command.ts';
import { EncodedMessage, orEncoded } from './encoded-message.ts';
import { inTurns, withList } from './in-turns.ts';
import { chunksOf } from './range-stream.ts';
import { type MemberContext, headerOf, withHeader } from '../driver/member-context.ts';

const codec = etcd.codec<RangeResponse>('etcdserverpb.RangeResponse');
export const rangeAnswerCodec = orEncoded<Loose<RangeResponse>>(codec);

/** ranges with at most this many keys are answered in one step, without slicing */
const firstSliceKeys = 250;
/** the approximate size of a slice; we read and encode it in a few milliseconds */
const sliceBytes = 2 * 1024 * 1024;

const isLong = (r: RangeRequest): boolean => r.limit <= 0 || r.limit > firstSliceKeys;

/** True if the response is a run of keys in ascending order, which can be read in slices. */
const isSliceable = (r: RangeRequest): boolean =>
  r.sortOrder !== sortOrder.descend && r.sortTarget === sortTarget.key && !hasFilters(r);

/** Chooses the records in one step, and then sorts and encodes them. */
function* sorted(context: MemberContext, request: RangeRequest): Steps<object> {
  const { header, kvs, more, count } = context.stateMachine.state.mvcc.range({ ...request, unsorted: true });
  const rest = { header: headerOf(context, header.revision), more, count };
  return yield* withList(codec, rest, yield* sortAndLimit(kvs, request), (slice) => ({ kvs: slice }));
}

/**
 * Answers a range request. It reads and encodes a long response in slices, all at the same revision. It yields to the
 * event loop between slices, so that the member still reacts to its peers.
 */
export function answerRange(context: MemberContext, request: RangeRequest): object | Promise<object> {
  const { mvcc } = context.stateMachine.state;
  if (request.rangeEnd.length === 0 || request.countOnly) return withHeader(context, mvcc.range(request));
  if (!isSliceable(request)) return inTurns(context, sorted(context, request));
  if (!isLong(request)) return withHeader(context, mvcc.range(request));
  const revision = request.revision > 0 ? request.revision : mvcc.revision;
  const slices = chunksOf(context, request, revision, { firstKeys: firstSliceKeys, wantedBytes: sliceBytes });
  const { result, isLast } = slices.next().value!;
  return isLast ? withHeader(context, result) : inSlices(context, request, revision, result, slices);
}

/** Encodes each slice as a message of its own: protobuf merges the repeated fields of joined messages. */
async function inSlices(
  context: MemberContext,
  request: RangeRequest,
  revision: number,
  first: RangeResult,
  others: ReturnType<typeof chunksOf>,
): Promise<object> {
  const { mvcc } = context.stateMachine.state;
  const header = headerOf(context, first.header.revision);
  const { count } = mvcc.range({ ...request, revision, countOnly: true });
  const parts = [codec.encodeParts({ kvs: first.kvs })];
  try {
    await context.rangeTurns.next();
    for (const { result, isLast } of others) {
      const { kvs, more } = result;
      parts.push(codec.encodeParts({ kvs }));
      if (isLast) parts.push(codec.encodeParts({ header, more, count }));
      else await context.rangeTurns.next();
    }
    return new EncodedMessage(parts.flat());
  } catch (error) {
    // between two slices, the revision was compacted or a snapshot was restored. If the request names no revision, read
    // the whole range again
    if (!(error instanceof MvccError) || request.revision > 0) throw error;
    return inTurns(context, sorted(context, request));
  }
}
