/** The non-Raft requests that members send to each other on the peer port. Messages are JSON. */
import { GrpcError, grpcCode, type GrpcCode, type Method } from '../../../wire/grpc/server.ts';
import { promoteHere } from '../services/cluster-service.ts';
import { type HashAnswer, answerHash, hashPath, hashScheme } from '../corruption/peer-hash.ts';
import type { LeaseTimeAnswer, LeaseTimeRequest, HashRequest, CallPeer, AskPeer } from '../driver/ask-peer.ts';
import { etcdError, toGrpcError } from '../state-machine/errors.ts';
import { idToHex } from '../options/member-ids.ts';
import { answerLeaseTime, leaseTimePath } from '../services/lease-time.ts';
import type { MemberContext } from '../driver/member-context.ts';
import type { MemberRecord } from '../options/member-record.ts';

export const membersPath = '/kuorum.store.v1.Peer/Members';
const promotePath = '/kuorum.store.v1.Peer/Promote';

/** The response of `Members`, for a joining member. */
export interface ClusterInfo {
  readonly clusterId: string;
  /** only in a restored cluster: the cluster id computed from the flags. The restore assigned a new `clusterId` */
  readonly restoredFor?: string;
  readonly members: readonly (MemberRecord & { readonly id: string })[];
  readonly removed: readonly string[];
}
interface PromoteRequest {
  readonly clusterId: string;
  readonly id: string;
}

const jsonCodec = {
  encode: (value: unknown): Uint8Array => Buffer.from(JSON.stringify(value)),
  decode: (bytes: Uint8Array): unknown => JSON.parse(Buffer.from(bytes).toString() || '{}'),
};

function clusterInfo({ clusterId, restoredFor, stateMachine }: MemberContext): ClusterInfo {
  const { members, removed } = stateMachine.state;
  return {
    clusterId: idToHex(clusterId),
    ...(restoredFor && { restoredFor }),
    members: [...members].map(([id, record]) => ({ id, ...record })),
    removed: [...removed],
  };
}

/** `context` returns undefined while the member is starting. */
export function peerMethods(context: () => MemberContext | undefined): Method[] {
  const ready = (): MemberContext => {
    const found = context();
    if (found === undefined) throw new GrpcError(grpcCode.unavailable, 'this member is starting');
    return found;
  };
  const codecs = { request: jsonCodec, response: jsonCodec };
  return [
    { kind: 'unary', path: membersPath, ...codecs, handle: () => clusterInfo(ready()) },
    {
      kind: 'unary',
      path: hashPath,
      ...codecs,
      async handle(request: HashRequest) {
        try {
          return await answerHash(ready(), request);
        } catch (error) {
          throw toGrpcError(error);
        }
      },
    },
    {
      kind: 'unary',
      path: leaseTimePath,
      ...codecs,
      handle: (request: LeaseTimeRequest) => answerLeaseTime(ready(), request),
    },
    {
      kind: 'unary',
      path: promotePath,
      ...codecs,
      async handle({ clusterId, id }: PromoteRequest) {
        const found = ready();
        if (clusterId !== idToHex(found.clusterId)) throw etcdError('cluster-id-mismatch');
        try {
          await promoteHere(found, id);
          return {};
        } catch (error) {
          throw toGrpcError(error);
        }
      },
    },
  ];
}

const retryableCodes: ReadonlySet<GrpcCode> = new Set([
  grpcCode.unavailable,
  grpcCode.deadlineExceeded,
  grpcCode.cancelled,
]);

export function askPeerThrough(call: CallPeer | undefined, context: () => MemberContext, timeoutMs: number): AskPeer {
  return {
    canAsk: call !== undefined,
    async hash(id, request) {
      for (const url of context().stateMachine.state.members.get(id)?.peerUrls ?? []) {
        try {
          const answer = (await call?.(url, hashPath, request, timeoutMs)) as HashAnswer | undefined;
          return answer?.scheme === hashScheme ? answer : undefined;
        } catch {
          // try the peer's next URL; the next corruption check asks again
        }
      }
      return undefined;
    },
    async leaseTime(leader, id) {
      const { stateMachine, clusterId } = context();
      const request: LeaseTimeRequest = { clusterId: idToHex(clusterId), id: idToHex(id) };
      for (const url of stateMachine.state.members.get(leader)?.peerUrls ?? []) {
        try {
          return (await call?.(url, leaseTimePath, request, timeoutMs)) as LeaseTimeAnswer | undefined;
        } catch {
          // try the leader's next URL; after the last one, the caller may ask a new leader
        }
      }
      return undefined;
    },
    async promote(leader, id) {
      const { stateMachine, clusterId } = context();
      if (call === undefined) return false;
      for (const url of stateMachine.state.members.get(leader)?.peerUrls ?? []) {
        try {
          await call(url, promotePath, { clusterId: idToHex(clusterId), id } satisfies PromoteRequest, timeoutMs);
          return true;
        } catch (error) {
          const final = error instanceof GrpcError && !retryableCodes.has(error.code);
          if (final && error.message !== etcdError('not-leader').message) throw error;
        }
      }
      return false;
    },
  };
}
