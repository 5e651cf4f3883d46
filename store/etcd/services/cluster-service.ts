import { sleep } from '../../../base/clock.ts';
import { type Method, GrpcError } from '../../../wire/grpc/server.ts';
import type {
  Member,
  MemberAddRequest,
  MemberListRequest,
  MemberPromoteRequest,
  MemberRemoveRequest,
  MemberUpdateRequest,
} from '../../../wire/proto/etcd-types.ts';
import { type EtcdErrorName, etcdError } from '../state-machine/errors.ts';
import { idToBigint, idToHex, newMemberId } from '../options/member-ids.ts';
import type { MemberChange } from '../state-machine/member-change.ts';
import { reconfigFault } from './reconfig-check.ts';
import { type MemberContext, headerOf } from '../driver/member-context.ts';
import { unary } from './service.ts';
import { readUrl } from './urls.ts';

/** A learner can be promoted once it has this fraction of the leader's log. */
const readyShare = 0.9;
const retryPauseMs = 100;

/** Returns the URLs sorted, like etcd. Throws etcd's error if one is invalid, or if there is none. */
function checkPeerUrls(urls: readonly string[]): string[] {
  if (urls.length === 0) throw etcdError('member-bad-urls');
  try {
    return urls.map(readUrl).sort();
  } catch {
    throw etcdError('member-bad-urls');
  }
}

export function membersOf(context: Pick<MemberContext, 'stateMachine'>): Member[] {
  const members = [...context.stateMachine.state.members.entries()].sort(([a], [b]) => (a < b ? -1 : 1));
  return members.map(([id, { name, peerUrls, clientUrls, learner }]) => ({
    ID: idToBigint(id),
    name,
    peerURLs: [...peerUrls],
    clientURLs: [...clientUrls],
    isLearner: learner === true,
  }));
}

function faultOf({ node, stateMachine, membership }: MemberContext, change: MemberChange): EtcdErrorName | undefined {
  const { strictReconfigCheck, healthyAfterMs } = membership.options;
  if (!strictReconfigCheck) return undefined;
  const { members } = stateMachine.state;
  const connectedMs = (id: string): number | undefined => node.connectedMs(id);
  return reconfigFault({ id: node.id, members, connectedMs, healthyAfterMs }, change);
}

/**
 * Refuses an unsafe membership change, based on a linearizable read. If the change already looks unsafe in this
 * member's local state, we wait only half an election timeout for that read and then refuse, because a refusal is more
 * helpful than a timeout.
 */
async function checkSafeNow(context: MemberContext, wanted: MemberChange): Promise<void> {
  const fresh = context.barrier.wait();
  const fault = faultOf(context, wanted);
  if (fault !== undefined) {
    let cancel = (): void => {};
    const timedOut = new Promise<void>((resolve) => {
      cancel = context.clock.after(context.limits.electionMs / 2, resolve);
    });
    const isFresh = await Promise.race([fresh.then(() => true), timedOut.then(() => false)]).finally(cancel);
    if (!isFresh) {
      fresh.catch(() => {});
      throw etcdError(fault);
    }
  }
  await fresh;
  const now = faultOf(context, wanted);
  if (now !== undefined) throw etcdError(now);
}

async function change(context: MemberContext, wanted: MemberChange): Promise<Member[]> {
  await checkSafeNow(context, wanted);
  await context.membership.changes.submit(wanted);
  return membersOf(context);
}

/** Throws if the learner has not caught up, or if this member is not the leader. Only the leader knows the progress. */
function checkReady({ node }: MemberContext, id: string): void {
  const { role, progress, lastIndex } = node.status();
  if (role !== 'leader') throw etcdError('not-leader');
  const learner = progress[id];
  if (learner === undefined) throw etcdError('member-not-found');
  const leaderMatch = progress[node.id]?.match ?? lastIndex;
  if (learner.match < leaderMatch * readyShare) throw etcdError('learner-not-ready');
}

/** Promotes a learner if this member is the leader. Otherwise it throws 'not-leader'. */
export async function promoteHere(context: MemberContext, id: string): Promise<void> {
  if (context.node.status().role !== 'leader') throw etcdError('not-leader');
  await context.barrier.wait();
  checkReady(context, id);
  await change(context, { kind: 'promote', id });
}

export const isNotLeader = (error: unknown): boolean =>
  error instanceof GrpcError && error.message === etcdError('not-leader').message;

/** Promotes a learner through the current leader, because only the leader knows whether the learner has caught up. */
async function promote(context: MemberContext, id: string): Promise<Member[]> {
  const deadlineMs = context.clock.monotonicMs() + context.membership.options.timeoutMs;
  for (;;) {
    try {
      await promoteHere(context, id);
      return membersOf(context);
    } catch (error) {
      if (!isNotLeader(error)) throw error;
    }
    const leader = context.node.status().leader;
    if (leader !== '' && leader !== context.node.id && (await context.askPeer.promote(leader, id))) {
      await context.barrier.wait();
      return membersOf(context);
    }
    if (context.clock.monotonicMs() >= deadlineMs) throw etcdError('timeout');
    await sleep(retryPauseMs, context.clock);
  }
}

async function add(context: MemberContext, { peerURLs, isLearner: learner }: MemberAddRequest): Promise<object> {
  const peerUrls = checkPeerUrls(peerURLs);
  const id = newMemberId(peerUrls, context.clock.nowMs());
  const members = await change(context, { kind: 'add', id, peerUrls, learner });
  return { member: { ID: idToBigint(id), peerURLs: peerUrls, isLearner: learner }, members };
}

/** Adds the response header. As in etcd, its revision is 0, because membership changes have no revision. */
const clusterAnswer = <T extends object>(context: MemberContext, answer: T) => ({
  ...answer,
  header: headerOf(context, 0),
});

export const clusterMethods = (context: MemberContext): Method[] => [
  unary(context, '/etcdserverpb.Cluster/MemberList', async (request: MemberListRequest) => {
    if (request.linearizable) await context.barrier.wait();
    return clusterAnswer(context, { members: membersOf(context) });
  }),
  unary(context, '/etcdserverpb.Cluster/MemberAdd', async (request: MemberAddRequest) =>
    clusterAnswer(context, await add(context, request)),
  ),
  unary(context, '/etcdserverpb.Cluster/MemberRemove', async ({ ID }: MemberRemoveRequest) =>
    clusterAnswer(context, { members: await change(context, { kind: 'remove', id: idToHex(ID) }) }),
  ),
  unary(context, '/etcdserverpb.Cluster/MemberUpdate', async ({ ID, peerURLs }: MemberUpdateRequest) => {
    const peerUrls = checkPeerUrls(peerURLs);
    return clusterAnswer(context, { members: await change(context, { kind: 'update', id: idToHex(ID), peerUrls }) });
  }),
  unary(context, '/etcdserverpb.Cluster/MemberPromote', async ({ ID }: MemberPromoteRequest) =>
    clusterAnswer(context, { members: await promote(context, idToHex(ID)) }),
  ),
];
