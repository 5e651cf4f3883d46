import { grpcCode } from '../../wire/grpc/server.ts';
import type { KeyValue as WireKeyValue } from '../../wire/proto/etcd-types.ts';
import { etcdWire } from './etcd-channel.ts';
import { EtcdError, type EtcdErrorKind, type KeyValue } from './etcd-client.ts';
import { isCallFailure } from './etcd-transport.ts';

const decoder = new TextDecoder();
/** TextEncoder would allocate new memory for each key; a Buffer comes from a pool. */
export const keyBytes = (key: string): Uint8Array => Buffer.from(key);

export interface WireRangeResponse {
  header: { revision: number } | undefined;
  kvs: WireKeyValue[];
  more: boolean;
  count: number;
}
export interface WireTxnResponse {
  header: { revision: number } | undefined;
  succeeded: boolean;
  responses: { responseRange: WireRangeResponse | undefined }[];
}

export const rangeRequest = etcdWire.codec('etcdserverpb.RangeRequest');
export const rangeResponse = etcdWire.codec<WireRangeResponse>('etcdserverpb.RangeResponse');
export const txnRequest = etcdWire.codec('etcdserverpb.TxnRequest');
export const txnResponse = etcdWire.codec<WireTxnResponse>('etcdserverpb.TxnResponse');
export const compactionRequest = etcdWire.codec('etcdserverpb.CompactionRequest');
export const grantRequest = etcdWire.codec('etcdserverpb.LeaseGrantRequest');
export const grantResponse = etcdWire.codec<{ ID: bigint }>('etcdserverpb.LeaseGrantResponse');
export const revokeRequest = etcdWire.codec('etcdserverpb.LeaseRevokeRequest');
export const keepAliveRequest = etcdWire.codec('etcdserverpb.LeaseKeepAliveRequest');
export const keepAliveResponse = etcdWire.codec<{ TTL: number }>('etcdserverpb.LeaseKeepAliveResponse');

export const keyValueOf = (kv: WireKeyValue): KeyValue => ({
  key: decoder.decode(kv.key),
  value: kv.value,
  createRevision: kv.createRevision,
  modRevision: kv.modRevision,
  version: kv.version,
  lease: String(kv.lease),
});

/** Maps etcd's error messages to error kinds. */
const kinds: readonly (readonly [RegExp, EtcdErrorKind])[] = [
  [/has been compacted/, 'compacted'],
  [/future revision/, 'future-revision'],
  [/requested lease not found/, 'lease-not-found'],
  [/database space exceeded/, 'no-space'],
  [/corrupt cluster/, 'corrupt'],
  [/request is too large|received message larger than max/i, 'too-large'],
  [/permission denied/, 'denied'],
];

/** Errors that guarantee that nothing was written, so we can retry a write. */
const refusals = /no leader|not leader|not supported for learner|too many requests|ECONNREFUSED/;
const transient: ReadonlySet<number> = new Set([
  grpcCode.unavailable,
  grpcCode.deadlineExceeded,
  grpcCode.cancelled,
  grpcCode.internal,
  grpcCode.unknown,
]);

export type Failure =
  /** nothing happened, so we can retry the request, even at another member */
  | 'refused'
  /** the request may or may not have taken effect */
  | 'lost'
  | EtcdError;

export function failureOf(error: unknown): Failure {
  if (!isCallFailure(error)) return new EtcdError('other', String(error), { cause: error });
  const kind = kinds.find(([text]) => text.test(error.message))?.[1];
  if (kind !== undefined) return new EtcdError(kind, error.message, { cause: error });
  if (error.unsent === true || refusals.test(error.message)) return 'refused';
  // `kinds` has a member's own denial. These come from a proxy in front of it, so the other members may still answer
  const isFromProxy = error.code === grpcCode.permissionDenied || error.message.startsWith('HTTP status ');
  if (transient.has(error.code) || isFromProxy) return 'lost';
  return new EtcdError('other', error.message, { cause: error });
}
