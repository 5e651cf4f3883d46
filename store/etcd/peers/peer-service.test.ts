import t from 'tap';
import { GrpcError, grpcCode } from '../../../wire/grpc/server.ts';
import type { CallPeer } from '../driver/ask-peer.ts';
import type { MemberContext } from '../driver/member-context.ts';
import { askPeerThrough } from './peer-service.ts';

void t.test('a follower forwards a promotion to the next URL of the leader if the first is unreachable', async (t) => {
  const members = new Map([['leader', { peerUrls: ['down', 'up'] }]]);
  const context = { clusterId: 1n, stateMachine: { state: { members } } } as unknown as MemberContext;
  const call: CallPeer = (url) =>
    url === 'up' ? Promise.resolve({}) : Promise.reject(new GrpcError(grpcCode.unavailable, 'connection refused'));
  t.equal(await askPeerThrough(call, () => context, 1000).promote('leader', 'learner'), true);
});
