/** The non-Raft requests that members send to each other on the peer port. Messages are JSON. */
import { GrpcError, grpcCode, type GrpcCode, type Method } from '../../../wire/grpc/server.ts';
import { promoteHere, isNotLeader } from '../services/cluster-service.ts';
import { type HashAnswer, answerHash, hashPath, hashScheme } from '../corruption/peer-hash.ts';
import {
  type LeaseTimeAnswer,
  type LeaseTimeRequest,
  type CallPeer,
  type AskPeer,
  callAnyUrl,
  jsonCodec,
} from '../driver/ask-peer.ts';
import { etcdError, throwGrpcError } from '../state-machine/errors.ts';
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
  const common = { kind: 'unary', request: jsonCodec, response: jsonCodec } as const;
  /** Defines a method that serves only members of this cluster. */
  const forMembers = (path: string, answer: (context: MemberContext, request: never) => Promise<object>): Method => ({
    ...common,
    path,
    async handle(request: { readonly clusterId: string }) {
      const found = ready();
      if (request.clusterId !== idToHex(found.clusterId)) throw etcdError('cluster-id-mismatch');
      return answer(found, request as never).catch(throwGrpcError);
    },
  });
  return [
    { ...common, path: membersPath, handle: () => clusterInfo(ready()) },
    forMembers(hashPath, answerHash),
    forMembers(leaseTimePath, answerLeaseTime),
    forMembers(promotePath, (found, { id }: PromoteRequest) => promoteHere(found, id).then(() => ({}))),
  ];
}

const retryableCodes: ReadonlySet<GrpcCode> = new Set([
  grpcCode.unavailable,
  grpcCode.deadlineExceeded,
  grpcCode.cancelled,
]);

export function askPeerThrough(call: CallPeer | undefined, context: () => MemberContext, timeoutMs: number): AskPeer {
  const urlsOf = (id: string): readonly string[] => context().stateMachine.state.members.get(id)?.peerUrls ?? [];
  /** undefined if the peer does not answer; the caller then asks again later, or asks a new leader */
  const ask = async <Answer>(id: string, path: string, request: object): Promise<Answer | undefined> =>
    call && callAnyUrl<Answer>(call, urlsOf(id), path, request, timeoutMs).catch(() => undefined);
  return {
    canAsk: call !== undefined,
    async hash(id, request) {
      const answer = await ask<HashAnswer>(id, hashPath, request);
      return answer?.scheme === hashScheme ? answer : undefined;
    },
    leaseTime(leader, id) {
      const request: LeaseTimeRequest = { clusterId: idToHex(context().clusterId), id: idToHex(id) };
      return ask<LeaseTimeAnswer>(leader, leaseTimePath, request);
    },
    async promote(leader, id) {
      const { clusterId } = context();
      if (call === undefined) return false;
      for (const url of urlsOf(leader)) {
        try {
          await call(url, promotePath, { clusterId: idToHex(clusterId), id } satisfies PromoteRequest, timeoutMs);
          return true;
        } catch (error) {
          const final = error instanceof GrpcError && !retryableCodes.has(error.code);
          if (final && !isNotLeader(error)) throw error;
        }
      }
      return false;
    },
  };
}
