import { GrpcError, grpcCode, type CallContext, type MessageCodec } from '../../../wire/grpc/server.ts';
import type { Message, MessageType, NodeId } from '../../core/types.ts';

/** Raft messages flow only from the member that opened the stream. The peer accepts it with one empty message. */
export const messagesPath = '/kuorum.raft.v1.Peer/Messages';
export const snapshotPath = '/kuorum.raft.v1.Peer/Snapshot';

/** Each lane has its own connection, so that a heartbeat never waits behind a large append. */
export type Lane = 'urgent' | 'bulk';

const bulkTypes: ReadonlySet<MessageType> = new Set<MessageType>(['app', 'prop']);
export const laneOf = (message: Message): Lane => (bulkTypes.has(message.type) ? 'bulk' : 'urgent');

/** The size limit of a response. It is small, because responses are empty. */
export const answerBytesMax = 1024;
/**
 * The size limit of a frame, which is a list of Raft messages. We send one message per frame; older versions send
 * several.
 */
export const frameBytesMax = 64 * 1024 * 1024;

const protocolVersion = '1';

export interface Identity {
  readonly clusterId: string;
  readonly id: NodeId;
  /** this member's peer URLs, if it knows them */
  readonly urls?: readonly string[] | undefined;
}

const names = {
  version: 'kuorum-protocol',
  cluster: 'kuorum-cluster-id',
  from: 'kuorum-from',
  to: 'kuorum-to',
  urls: 'kuorum-urls',
} as const;

/** The caller's identity as request metadata. */
export const identityFields = (own: Identity, to: NodeId, lane: Lane | 'snapshot'): Record<string, string> => ({
  [names.version]: protocolVersion,
  [names.cluster]: own.clusterId,
  [names.from]: own.id,
  [names.to]: to,
  'kuorum-lane': lane,
  ...(own.urls !== undefined && own.urls.length > 0 && { [names.urls]: own.urls.join(',') }),
});

/**
 * Returns the caller's id.
 * Throws GrpcError if the caller belongs to another cluster, addresses another member, or uses another protocol.
 */
export function checkCaller(own: Identity, call: CallContext): NodeId {
  const version = call.metadata(names.version);
  const cluster = call.metadata(names.cluster);
  const to = call.metadata(names.to);
  const from = call.metadata(names.from);
  if (version !== protocolVersion) {
    throw refusal(
      `peer protocol ${version ?? 'unknown'} is not supported; this member uses protocol ${protocolVersion}`,
    );
  }
  if (cluster !== own.clusterId) {
    throw refusal(
      `cluster ID mismatch: the caller belongs to cluster ${cluster}, but member ${own.id} to ${own.clusterId}`,
    );
  }
  if (to !== own.id) throw refusal(`member ID mismatch: the caller expects member ${to}, but this is member ${own.id}`);
  if (from === undefined || from === own.id) throw refusal(`member ${from} cannot be a peer of member ${own.id}`);
  return from;
}

/** The peer URLs that the caller advertises for itself. Members of older versions send none. */
export const callerUrls = (call: CallContext): readonly string[] =>
  (call.metadata(names.urls) ?? '').split(',').filter((url) => /^https?:\/\//.test(url));

const refusal = (message: string): GrpcError => new GrpcError(grpcCode.failedPrecondition, message);

/**
 * The error for a removed member. We send it only to callers with our cluster id, and no other error uses its gRPC
 * code, so a caller that gets this code can be sure that it was removed.
 */
export const removedRefusal = (id: NodeId): GrpcError =>
  new GrpcError(grpcCode.permissionDenied, `member ${id} has been permanently removed from the cluster`);

export const bytesCodec: MessageCodec<Uint8Array> = { decode: (bytes) => bytes, encode: (bytes) => bytes };
