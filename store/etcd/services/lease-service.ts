import { AuthError } from '../../auth/types.ts';
import { randomId64 } from '../../../base/random.ts';
import type { Method } from '../../../wire/grpc/server.ts';
import type {
  LeaseGrantRequest,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseRevokeRequest,
  LeaseTimeToLiveRequest,
} from '../../../wire/proto/etcd-types.ts';
import type { Loose } from '../../../wire/proto/load.ts';
import { compareNames, keyBytes } from '../../mvcc/key-name.ts';
import { sortInSteps, type Steps } from '../../mvcc/steps.ts';
import { MvccError } from '../../mvcc/types.ts';
import type { Access } from '../../auth/access.ts';
import type { Caller } from '../auth/authorizer.ts';
import { etcd } from '../state-machine/command.ts';
import { answerInOrder } from './answer-in-order.ts';
import { orEncoded } from './encoded-message.ts';
import { inTurns, withList } from './in-turns.ts';
import { propose } from './propose.ts';
import { leaseTime } from './lease-time.ts';
import { ensureSpace } from './quota.ts';
import { type MemberContext, headerOf, withHeader } from '../driver/member-context.ts';
import { streaming, unary, unlessLeaderLost } from './service.ts';

const timeCodec = etcd.codec<object>('etcdserverpb.LeaseTimeToLiveResponse');
const leaseBytes = 1024;
/** the TTL that LeaseTimeToLive reports for a lease that does not exist */
const goneTtl = -1;
const renewTriesMax = 5;

/**
 * The maximum number of renewals that one stream handles at the same time. A client renews all its leases on one
 * stream, and concurrent renewals need only one leadership check. The limit keeps them from crowding out writes.
 */
const renewalsMax = 64;

/** The minimum TTL. As in etcd, a lease must outlast an election. */
const ttlMinS = (electionMs: number): number => Math.ceil((electionMs * 1.5) / 1000);

async function grant(context: MemberContext, request: LeaseGrantRequest, call: Caller): Promise<object> {
  await ensureSpace(context, leaseBytes);
  // 63 bits, because ids are printed as positive numbers
  const ID = request.ID === 0n ? BigInt.asUintN(63, randomId64(context.random)) || 1n : request.ID;
  const TTL = Math.max(request.TTL, ttlMinS(context.limits.electionMs));
  return propose(context, call, { leaseGrant: { ID, TTL } });
}

async function timeToLive(context: MemberContext, request: LeaseTimeToLiveRequest, call: Caller): Promise<object> {
  await context.barrier.wait();
  const TTL = await leaseTime(context, request.ID);
  // a deletion in progress has removed only some of its keys from their leases
  while (request.keys && context.stateMachine.applying) await context.stateMachine.applying;
  function* answer(): Steps<object> {
    const lease = context.stateMachine.state.mvcc.leases.get(request.ID);
    const header = headerOf(context);
    if (lease === undefined || TTL === undefined) return { header, ID: request.ID, TTL: goneTtl };
    const names = yield* sortInSteps(request.keys ? [...lease.keys] : [], compareNames);
    const rest = { header, ID: request.ID, TTL, grantedTTL: lease.ttl };
    return yield* withList(timeCodec, rest, names, (slice) => ({ keys: slice.map(keyBytes) }));
  }
  const act = (): object => inTurns(context, answer());
  if (!request.keys || !context.auth.enabled) return act();
  return context.auth.ask(call, (access) => access.leaseKeys(request.ID, 'read'), act);
}

async function renew(
  context: MemberContext,
  id: bigint,
  call: Caller,
  tries = 1,
): Promise<Loose<LeaseKeepAliveResponse>> {
  // with authentication, the renewal goes through the log, because permissions are checked when entries are applied
  const TTL = context.auth.enabled ? undefined : await context.lessor.renew(id);
  if (TTL !== undefined) return { header: headerOf(context), ID: id, TTL };
  try {
    return withHeader(context, await propose(context, call, { leaseRenew: { id } }, 'user'));
  } catch (error) {
    // a change of any user or role has overtaken the renewal. The error would end the stream for all its leases
    const isOvertaken = error instanceof AuthError && error.kind === 'auth-old-revision';
    if (isOvertaken && tries < renewTriesMax) return renew(context, id, call, tries + 1);
    const gone = error instanceof MvccError && error.kind === 'lease-not-found';
    if (!gone) throw error;
    return { header: headerOf(context), ID: id, TTL: 0 };
  }
}

async function leases(context: MemberContext, call: Caller): Promise<object> {
  await context.barrier.wait();
  const act = (): object => {
    const { lessor } = context;
    const ids = [...context.stateMachine.state.mvcc.leases.keys()];
    ids.sort((a, b) => lessor.expiresAtMs(a) - lessor.expiresAtMs(b) || (a < b ? -1 : 1));
    return { leases: ids.map((ID) => ({ ID })) };
  };
  if (!context.auth.enabled) return act();
  const check = (access: Access): void => {
    for (const id of context.stateMachine.state.mvcc.leases.keys()) access.leaseKeys(id, 'read');
  };
  return context.auth.ask(call, check, act);
}

/**
 * A leader answers keep-alives from memory after a quorum has confirmed its leadership (see Lessor).
 * On other members, or if authentication is enabled, keep-alives go through the Raft log like any write.
 */
export const leaseMethods = (context: MemberContext): Method[] => [
  unary(context, '/etcdserverpb.Lease/LeaseGrant', async (request: LeaseGrantRequest, call) =>
    withHeader(context, await grant(context, request, call)),
  ),
  unary(context, '/etcdserverpb.Lease/LeaseRevoke', async (request: LeaseRevokeRequest, call) =>
    withHeader(context, await propose(context, call, { leaseRevoke: { id: request.ID } })),
  ),
  streaming<LeaseKeepAliveRequest, Loose<LeaseKeepAliveResponse>>(
    '/etcdserverpb.Lease/LeaseKeepAlive',
    (stream) =>
      unlessLeaderLost(
        context,
        stream,
        answerInOrder(stream, renewalsMax, ({ ID }) => renew(context, ID, stream)),
      ),
    context,
  ),
  {
    ...unary(context, '/etcdserverpb.Lease/LeaseTimeToLive', (request: LeaseTimeToLiveRequest, call) =>
      timeToLive(context, request, call),
    ),
    response: orEncoded(timeCodec),
  } as Method,
  unary(context, '/etcdserverpb.Lease/LeaseLeases', async (_request, call) =>
    withHeader(context, await leases(context, call)),
  ),
];
