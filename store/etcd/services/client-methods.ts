import { etcdError } from '../state-machine/errors.ts';
import type { CallContext, Method } from '../../../wire/grpc/server.ts';
import { authMethods } from './auth-service.ts';
import { guarded } from './guard.ts';
import { clusterMethods } from './cluster-service.ts';
import { describeMethods } from './describe.ts';
import { electionMethods } from './election-service.ts';
import { healthMethods } from './health-service.ts';
import { kvMethods } from './kv-service.ts';
import { leaseMethods } from './lease-service.ts';
import { LocalCalls } from './local-calls.ts';
import { lockMethods } from './lock-service.ts';
import { maintenanceMethods } from './maintenance-service.ts';
import { reflectionMethods } from './reflection-service.ts';
import type { MemberContext } from '../driver/member-context.ts';
import { needsLeader } from './service.ts';
import { snapshotMethods } from './snapshot-service.ts';
import { watchMethods } from './watch-service.ts';

const services = [
  kvMethods,
  watchMethods,
  leaseMethods,
  clusterMethods,
  maintenanceMethods,
  snapshotMethods,
  authMethods,
];

/**
 * Delays a call until a newly joined member has received the cluster's data. The call waits before it is authorized,
 * because authorization needs the users and roles in this data.
 */
function afterJoin({ joinTracker, node }: MemberContext, method: Method): Method {
  const handle = method.handle as (first: unknown, call?: CallContext) => unknown;
  const held = (first: unknown, call?: CallContext): unknown => {
    if (joinTracker.isDone) return handle(first, call);
    if (needsLeader(call ?? (first as CallContext)) && node.standing.leader === '') {
      return Promise.reject(etcdError('no-leader'));
    }
    return joinTracker.wait().then(() => handle(first, call));
  };
  return { ...method, handle: held } as Method;
}

/** Everything that is served on the client port. */
export function clientMethods(context: MemberContext): Method[] {
  const basic = guarded(context, services);
  const calls = new LocalCalls(basic);
  const composed = guarded(context, [() => lockMethods(context, calls), () => electionMethods(context, calls)]);
  const withData = [...basic, ...composed].map((method) => afterJoin(context, method));
  const all = [...withData, ...guarded(context, [healthMethods, describeMethods])];
  return context.counts.counting([...all, ...guarded(context, [() => reflectionMethods(all)])]);
}
