import { GrpcError, grpcCode, type CallContext, type Method } from '../../../wire/grpc/server.ts';
import type {
  AlarmRequest,
  DowngradeRequest,
  HashKVRequest,
  MoveLeaderRequest,
  StatusResponse,
} from '../../../wire/proto/etcd-types.ts';
import type { Loose } from '../../../wire/proto/load.ts';
import { alarmAction, alarmNames, alarmsOf } from '../state-machine/alarms.ts';
import type { Caller } from '../auth/authorizer.ts';
import { propose } from './propose.ts';
import { downgrade } from './downgrade.ts';
import { etcdError } from '../state-machine/errors.ts';
import { idToBigint, idToHex } from '../options/member-ids.ts';
import { unary } from './service.ts';
import { type MemberContext, withHeader } from '../driver/member-context.ts';
import { waitForCleanup } from '../driver/wait-for-cleanup.ts';
import { etcdVersion, storageVersion } from '../options/version.ts';

export function statusErrors(context: MemberContext): string[] {
  const errors = alarmsOf(context.stateMachine.state).map(
    ({ memberID, alarm }) => `memberID:${memberID} alarm:${alarmNames[alarm] ?? alarm}`,
  );
  return context.node.status().leader === '' ? ['etcdserver: no leader', ...errors] : errors;
}

function status(context: MemberContext): Loose<StatusResponse> {
  const raft = context.node.status();
  const { mvcc, appliedIndex } = context.stateMachine.state;
  return {
    version: etcdVersion,
    storageVersion,
    dbSize: Math.max(context.diskBytes(), mvcc.sizeBytes),
    dbSizeInUse: mvcc.sizeBytes,
    dbSizeQuota: Math.max(0, context.limits.quotaBackendBytes),
    leader: idToBigint(raft.leader),
    raftIndex: raft.commit,
    raftTerm: raft.term,
    raftAppliedIndex: appliedIndex,
    errors: statusErrors(context),
    isLearner: raft.confState.learners.includes(raft.id),
    downgradeInfo: {},
  };
}

async function alarm(context: MemberContext, request: AlarmRequest, call: Caller): Promise<object> {
  const { action } = request;
  if (action === alarmAction.activate || action === alarmAction.deactivate)
    return propose(context, call, { alarm: request });
  if (action !== alarmAction.get) throw new GrpcError(grpcCode.invalidArgument, `unknown alarm action ${action}`);
  await context.barrier.wait();
  return { alarms: alarmsOf(context.stateMachine.state, request.alarm) };
}

async function hashKv(context: MemberContext, request: HashKVRequest, call: CallContext): Promise<object> {
  await waitForCleanup(context, call);
  const { hash, revision, compactRevision } = context.stateMachine.state.mvcc.hash(request.revision);
  return { hash, compactRevision, hashRevision: revision };
}

async function moveLeader(context: MemberContext, request: MoveLeaderRequest): Promise<object> {
  const { leader, id, confState } = context.node.status();
  if (leader !== id) throw etcdError('not-leader');
  const target = idToHex(request.targetID);
  if (!confState.voters.includes(target)) throw etcdError('bad-transferee');
  if (target !== id) await context.node.transferLeadership(target);
  return {};
}

export const maintenanceMethods = (context: MemberContext): Method[] => [
  unary(context, '/etcdserverpb.Maintenance/Status', () => withHeader(context, status(context))),
  unary(context, '/etcdserverpb.Maintenance/Alarm', async (request: AlarmRequest, call) =>
    withHeader(context, await alarm(context, request, call)),
  ),
  unary(context, '/etcdserverpb.Maintenance/HashKV', async (request: HashKVRequest, call) =>
    withHeader(context, await hashKv(context, request, call)),
  ),
  unary(context, '/etcdserverpb.Maintenance/Hash', async (_, call) =>
    withHeader(context, await hashKv(context, { revision: 0 }, call)),
  ),
  unary(context, '/etcdserverpb.Maintenance/Defragment', async (_, call) => {
    await waitForCleanup(context, call);
    if (!context.stateMachine.stopped) await context.stateMachine.compactBackend();
    return {};
  }),
  unary(context, '/etcdserverpb.Maintenance/MoveLeader', (request: MoveLeaderRequest) => moveLeader(context, request)),
  unary(context, '/etcdserverpb.Maintenance/Downgrade', async (request: DowngradeRequest) =>
    withHeader(context, await downgrade(context, request)),
  ),
];
