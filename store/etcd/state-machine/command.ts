/**
 * The commands in the Raft log. An entry batches all commands of one event loop turn. Each entry is identified by its
 * session (one run of one member) and sequence number, so an entry that is proposed twice is applied only once.
 */
import { etcdProto } from '../../../wire/proto/etcd.ts';
import type {
  AlarmRequest,
  CompactionRequest,
  DeleteRangeRequest,
  LeaseGrantRequest,
  PutRequest,
  TxnRequest,
} from '../../../wire/proto/etcd-types.ts';
import { type Loose, loadProto } from '../../../wire/proto/load.ts';
import { type AuthCommand, authCommandProto } from './auth-command.ts';

const storeProto = `
syntax = "proto3";
package kuorum;

message Entry {
  uint64 session = 1;
  uint64 sequence = 2 [jstype = JS_NUMBER];
  repeated bytes commands = 3;
  uint64 proposal = 4 [jstype = JS_NUMBER];
}
message Command {
  oneof command {
    etcdserverpb.PutRequest put = 1;
    etcdserverpb.DeleteRangeRequest delete_range = 2;
    etcdserverpb.TxnRequest txn = 3;
    etcdserverpb.CompactionRequest compact = 4;
    etcdserverpb.LeaseGrantRequest lease_grant = 5;
    LeaseRevoke lease_revoke = 6;
    LeaseRenew lease_renew = 7;
    etcdserverpb.AlarmRequest alarm = 8;
    Publish publish = 9;
    AuthCommand auth = 15;
  }
  string user = 30;
  uint64 auth_revision = 31 [jstype = JS_NUMBER];
}
message LeaseRevoke {
  int64 id = 1;
  Expiry expiry = 2;
}
message Expiry {
  uint64 term = 1 [jstype = JS_NUMBER];
  uint64 renewals = 2 [jstype = JS_NUMBER];
}
message LeaseRenew { int64 id = 1; }
message Publish {
  string id = 1;
  string name = 2;
  repeated string peer_urls = 3;
  repeated string client_urls = 4;
}
`;

export const etcd = loadProto([...etcdProto, authCommandProto, storeProto]);

export interface Entry {
  session: bigint;
  sequence: number;
  commands: Uint8Array[];
  /**
   * the number of this proposal in its session. A retried entry keeps its `sequence`, but gets a new proposal number
   */
  proposal: number;
}
export interface LeaseRevoke {
  id: bigint;
  /**
   * Set if the leader revokes an expired lease. The command takes effect only if its entry was appended in that
   * leader's term and the lease was not renewed meanwhile. So a deposed leader cannot revoke leases (etcd PR 17425).
   */
  expiry: { term: number; renewals: number } | undefined;
}
export interface Publish {
  id: string;
  name: string;
  peerUrls: readonly string[];
  clientUrls: readonly string[];
}
export interface Command {
  put: PutRequest | undefined;
  deleteRange: DeleteRangeRequest | undefined;
  txn: TxnRequest | undefined;
  compact: CompactionRequest | undefined;
  leaseGrant: LeaseGrantRequest | undefined;
  leaseRevoke: LeaseRevoke | undefined;
  leaseRenew: { id: bigint } | undefined;
  alarm: AlarmRequest | undefined;
  publish: Publish | undefined;
  auth: AuthCommand | undefined;
}
/** A command with the user who sent it. `user` and `authRevision` are empty while authentication is disabled. */
export interface SignedCommand extends Command {
  user: string;
  /** the auth store's revision when the user was authenticated */
  authRevision: number;
}
export type LooseCommand = Loose<SignedCommand>;

export const entryCodec = etcd.codec<Entry>('kuorum.Entry');
export const commandCodec = etcd.codec<SignedCommand>('kuorum.Command');

/** The numbers that identify an entry and its proposal within a session; see `Entry`. */
export type EntryIdentity = Pick<Entry, 'sequence' | 'proposal'>;
