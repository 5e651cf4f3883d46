import type { CallContext, Method } from '../../../wire/grpc/server.ts';
import type { LockRequest, LockResponse, UnlockRequest } from '../../../wire/proto/etcd-services-types.ts';
import type { Loose } from '../../../wire/proto/load.ts';
import type { LocalCalls } from './local-calls.ts';
import { unary } from './service.ts';
import type { MemberContext } from '../driver/member-context.ts';
import { enter, waitForTurn } from './lock-queue.ts';

const noValue = new Uint8Array(0);
/** etcd's error text */
const expired = 'mutex: session is expired';

async function lock(
  context: MemberContext,
  calls: LocalCalls,
  { name, lease }: LockRequest,
  call: CallContext,
): Promise<Loose<LockResponse>> {
  const { place } = await enter(calls, { name, lease, value: noValue }, call);
  return { header: await waitForTurn(context, calls, place, expired, call), key: place.key };
}

/** v3lockpb.Lock: the server runs the mutex algorithm of etcd's client library for the caller. */
export const lockMethods = (context: MemberContext, calls: LocalCalls): Method[] => [
  unary(context, '/v3lockpb.Lock/Lock', (request: LockRequest, call) => lock(context, calls, request, call)),
  unary(context, '/v3lockpb.Lock/Unlock', async ({ key }: UnlockRequest, call) => {
    const { header } = await calls.deleteRange({ key }, call);
    return { header };
  }),
];
