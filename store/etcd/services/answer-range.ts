import type { RangeRequest, RangeResponse } from '../../../wire/proto/etcd-types.ts';
import type { Loose } from '../../../wire/proto/load.ts';
import { sortOrder, sortTarget } from '../../mvcc/range.ts';
import { type RangeResult, MvccError } from '../../mvcc/types.ts';
import { etcd } from '../state-machine/command.ts';
import { EncodedMessage, orEncoded } from './encoded-message.ts';
import { chunksOf } from './range-stream.ts';
import { type MemberContext, headerOf, withHeader } from '../driver/member-context.ts';

const codec = etcd.codec<RangeResponse>('etcdserverpb.RangeResponse');
export const rangeAnswerCodec = orEncoded<Loose<RangeResponse>>(codec);

/** ranges with at most this many keys are answered in one step, without slicing */
const firstSliceKeys = 250;
/** the approximate size of a slice; we read and encode it in a few milliseconds */
const sliceBytes = 2 * 1024 * 1024;

/** True if the response can be built in slices: in ascending key order and without a small limit. */
function isSliceable(r: RangeRequest): boolean {
  if (r.rangeEnd.length === 0 || r.countOnly || (r.limit > 0 && r.limit <= firstSliceKeys)) return false;
  if (r.sortOrder === sortOrder.descend || r.sortTarget !== sortTarget.key) return false;
  return !(r.minModRevision || r.maxModRevision || r.minCreateRevision || r.maxCreateRevision);
}

/**
 * Answers a range request. It reads and encodes a long response in slices, all at the same revision. It yields to the
 * event loop between slices, so that the member still reacts to its peers.
 */
export function answerRange(context: MemberContext, request: RangeRequest): object | Promise<object> {
  const { mvcc } = context.stateMachine.state;
  if (!isSliceable(request)) return withHeader(context, mvcc.range(request));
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
    // the whole range again in one step
    if (!(error instanceof MvccError) || request.revision > 0) throw error;
    return withHeader(context, context.stateMachine.state.mvcc.range(request));
  }
}
