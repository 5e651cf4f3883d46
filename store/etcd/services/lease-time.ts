import { sleep } from '../../../base/clock.ts';
import { etcdError } from '../state-machine/errors.ts';
import { idToBigint } from '../options/member-ids.ts';
import type { MemberContext } from '../driver/member-context.ts';
import type { LeaseTimeRequest, LeaseTimeAnswer } from '../driver/ask-peer.ts';

export const leaseTimePath = '/kuorum.store.v1.Peer/LeaseTime';

const retryPauseMs = 50;

/** Tells a peer a lease's remaining time. Throws if this member does not lead. */
export async function answerLeaseTime(
  { node, barrier, lessor }: MemberContext,
  request: LeaseTimeRequest,
): Promise<LeaseTimeAnswer> {
  // a follower with a faster disk can acknowledge a grant or a renewal before the leader has applied it
  await barrier.wait();
  if (node.standing.role !== 'leader') throw etcdError('not-leader');
  return { remainingS: lessor.remainingS(BigInt.asIntN(64, idToBigint(request.id))) ?? null };
}

/**
 * A lease's remaining time; undefined if it has expired.
 * Asks the current leader, because only the leader sees each renewal.
 */
export async function leaseTime(context: MemberContext, id: bigint): Promise<number | undefined> {
  const { node, lessor, clock, askPeer, membership } = context;
  const deadlineMs = clock.monotonicMs() + membership.options.timeoutMs;
  for (;;) {
    const { role, leader } = node.standing;
    if (role === 'leader' || !askPeer.canAsk) return lessor.remainingS(id);
    const answer = leader === '' ? undefined : await askPeer.leaseTime(leader, id);
    if (answer !== undefined) return answer.remainingS ?? undefined;
    if (clock.monotonicMs() >= deadlineMs) throw etcdError('timeout');
    await sleep(retryPauseMs, clock);
  }
}
