import type { AlarmRequest } from '../../../wire/proto/etcd-types.ts';
import { alarmAction } from '../state-machine/alarms.ts';

/**
 * The access that a method needs while authentication is enabled:
 *   open    none
 *   user    any authenticated user
 *   admin   the role root
 *   inside  checked later: by the handler, or by the state machine when it applies the command
 */
export type AccessRule = 'open' | 'user' | 'admin' | 'inside';

const rules: Readonly<Record<string, AccessRule | ((request: unknown) => AccessRule)>> = {
  '/etcdserverpb.KV/Range': 'inside',
  '/etcdserverpb.KV/RangeStream': 'inside',
  '/etcdserverpb.KV/Put': 'inside',
  '/etcdserverpb.KV/DeleteRange': 'inside',
  '/etcdserverpb.KV/Txn': 'inside',
  '/etcdserverpb.KV/Compact': 'admin',
  '/etcdserverpb.Watch/Watch': 'inside',
  '/etcdserverpb.Lease/LeaseGrant': 'user',
  '/etcdserverpb.Lease/LeaseRevoke': 'user',
  '/etcdserverpb.Lease/LeaseKeepAlive': 'inside',
  '/etcdserverpb.Lease/LeaseTimeToLive': 'user',
  '/etcdserverpb.Lease/LeaseLeases': 'user',
  '/etcdserverpb.Cluster/MemberList': 'user',
  '/etcdserverpb.Cluster/MemberAdd': 'admin',
  '/etcdserverpb.Cluster/MemberRemove': 'admin',
  '/etcdserverpb.Cluster/MemberUpdate': 'admin',
  '/etcdserverpb.Cluster/MemberPromote': 'admin',
  '/etcdserverpb.Maintenance/Alarm': (request) =>
    (request as AlarmRequest).action === alarmAction.get ? 'user' : 'admin',
  '/etcdserverpb.Maintenance/Status': 'user',
  '/etcdserverpb.Maintenance/Defragment': 'admin',
  '/etcdserverpb.Maintenance/Hash': 'admin',
  '/etcdserverpb.Maintenance/HashKV': 'admin',
  '/etcdserverpb.Maintenance/Snapshot': 'admin',
  '/etcdserverpb.Maintenance/MoveLeader': 'admin',
  '/etcdserverpb.Maintenance/Downgrade': 'admin',
  '/etcdserverpb.Auth/Authenticate': 'open',
  '/etcdserverpb.Auth/AuthStatus': 'inside',
  '/etcdserverpb.Auth/AuthEnable': 'inside',
  '/etcdserverpb.Auth/AuthDisable': 'inside',
  '/etcdserverpb.Auth/UserAdd': 'inside',
  '/etcdserverpb.Auth/UserGet': 'inside',
  '/etcdserverpb.Auth/UserList': 'inside',
  '/etcdserverpb.Auth/UserDelete': 'inside',
  '/etcdserverpb.Auth/UserChangePassword': 'inside',
  '/etcdserverpb.Auth/UserGrantRole': 'inside',
  '/etcdserverpb.Auth/UserRevokeRole': 'inside',
  '/etcdserverpb.Auth/RoleAdd': 'inside',
  '/etcdserverpb.Auth/RoleGet': 'inside',
  '/etcdserverpb.Auth/RoleList': 'inside',
  '/etcdserverpb.Auth/RoleDelete': 'inside',
  '/etcdserverpb.Auth/RoleGrantPermission': 'inside',
  '/etcdserverpb.Auth/RoleRevokePermission': 'inside',
  // locks and elections call the KV and Lease services, which check access themselves
  '/v3lockpb.Lock/Lock': 'inside',
  '/v3lockpb.Lock/Unlock': 'inside',
  '/v3electionpb.Election/Campaign': 'inside',
  '/v3electionpb.Election/Proclaim': 'inside',
  '/v3electionpb.Election/Leader': 'inside',
  '/v3electionpb.Election/Observe': 'inside',
  '/v3electionpb.Election/Resign': 'inside',
  '/kuorum.Member/Describe': 'user',
  '/grpc.health.v1.Health/Check': 'open',
  '/grpc.health.v1.Health/List': 'open',
  '/grpc.health.v1.Health/Watch': 'open',
  '/grpc.reflection.v1.ServerReflection/ServerReflectionInfo': 'open',
  '/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo': 'open',
};

/**
 * Returns a function that gives the rule for a request to this method. Undefined if the rule is `open` or `inside`,
 * which need no check in advance. Throws for unknown methods.
 */
export function accessRule(path: string): ((request: unknown) => AccessRule) | undefined {
  const rule = Object.hasOwn(rules, path) ? rules[path] : undefined;
  if (rule === undefined) throw new Error(`${path} has no access rule: see access-rules.ts`);
  if (rule === 'inside' || rule === 'open') return undefined;
  return typeof rule === 'function' ? rule : () => rule;
}
