import type { GrpcServerName } from './grpc-server-choice.ts';
import type { Log } from '../../../base/log.ts';
import type { ConnectionLimits } from '../../../wire/grpc/server.ts';
import type { TlsSettings } from '../../../wire/grpc/tls.ts';
import type { TlsFiles } from '../../../raft/runtime/types.ts';
import type { AuthOptions } from './auth-options.ts';
import { clusterIdOf, memberIdOf } from './member-ids.ts';
import type { MemberRecord } from './member-record.ts';

/** etcd's --auto-compaction-mode and --auto-compaction-retention. */
export type AutoCompaction =
  | { readonly mode: 'periodic'; readonly periodMs: number }
  | { readonly mode: 'revision'; readonly revisions: number };

export interface CorruptionCheckTimes {
  /** the interval between comparisons of the members' data; 0 for never */
  readonly everyMs: number;
  /** how often the leader looks for a new compaction; if it finds one, the members compare their data. 0 for never */
  readonly afterCompactionEveryMs: number;
}

/** Restricts HTTP requests other than gRPC. A list that is empty or contains `*` allows everything. */
export interface HttpPolicy {
  /** allowed names in the Host header of unencrypted requests */
  readonly hosts: readonly string[];
  /** the origins that CORS allows */
  readonly origins: readonly string[];
}

/** A member's settings. Most are flags of etcd. See `memberDefaults` for defaults that are not stated here. */
export interface EtcdMemberOptions {
  readonly name: string;
  readonly dataDir: string;
  readonly listenClientUrls: readonly string[];
  /** default: the listening URLs */
  readonly advertiseClientUrls?: readonly string[];
  readonly listenPeerUrls: readonly string[];
  readonly initialAdvertisePeerUrls: readonly string[];
  /** name → peer URLs */
  readonly initialCluster: Readonly<Record<string, readonly string[]>>;
  /**
   * 'vacant' is like 'existing', but `initialCluster` may name more members than exist. The member finds itself in the
   * cluster's member list by its peer URLs
   */
  readonly initialClusterState?: 'new' | 'existing' | 'vacant';
  /** the founding members in `initialCluster`, which determine the cluster id; default all. The others join later */
  readonly founders?: readonly string[];
  readonly initialClusterToken?: string;
  readonly heartbeatMs?: number;
  readonly electionMs?: number;
  readonly snapshotCount?: number;
  /** the number of entries that stay in the Raft log after a snapshot, so that slow followers can catch up */
  readonly catchUpEntries?: number;
  /** how often the database is synced to disk, which allows the Raft log to be truncated; default 5 s */
  readonly storeSyncMs?: number;
  /** how many keys a member deletes, or reads for watchers, in one turn of the event loop. Only tests set it */
  readonly stepKeys?: number | undefined;
  /** 0 means 2 GiB; negative means no quota */
  readonly quotaBackendBytes?: number;
  readonly maxRequestBytes?: number;
  readonly maxTxnOps?: number;
  readonly watchProgressMs?: number;
  /** refuses membership changes that endanger the quorum; default true */
  readonly strictReconfigCheck?: boolean;
  readonly maxLearners?: number;
  /** how long a member must be connected to count as healthy; default 5 s */
  readonly healthyAfterMs?: number;
  /** turns this member's data into a cluster of one; see docs/guides/recovery.md */
  readonly forceNewCluster?: boolean;
  /** returns why a member with these stored IDs must not start; undefined if it may */
  readonly refusalOf?: (ids: Pick<Bootstrap, 'memberId' | 'clusterId'>) => string | undefined;
  /** if it has a `ca`, clients must present a certificate */
  readonly clientTls?: TlsSettings;
  readonly peerTls?: TlsFiles;
  readonly auth?: AuthOptions;
  /** the gRPC implementation that serves the client port; the default, 'lean', is our own */
  readonly grpcServer?: GrpcServerName;
  /** if absent, history is kept until a client compacts it */
  readonly autoCompaction?: AutoCompaction | undefined;
  /**
   * the schedule on which members compare their data. With `initial`, a member also compares before it serves clients.
   * By default, all these checks are enabled
   */
  readonly corruptionCheck?: CorruptionCheckTimes & { readonly initial: boolean };
  /** limits of a client's connection */
  readonly connections?: ConnectionLimits;
  /** the member warns if serving a request, or applying a log entry, takes longer than this; 0 for no warnings */
  readonly slowRequestMs?: number;
  readonly slowApplyMs?: number;
  /** serves etcd's JSON gateway, POST /v3/…; default true */
  readonly enableGrpcGateway?: boolean;
  /** separate URLs for HTTP requests other than gRPC; if set, the client URLs serve only gRPC. Default none */
  readonly listenClientHttpUrls?: readonly string[];
  /** additional URLs for /metrics and health endpoints; default none */
  readonly listenMetricsUrls?: readonly string[];
  /** the allowed hosts and origins of HTTP requests other than gRPC */
  readonly httpPolicy?: HttpPolicy;
  /** writes the log without fsync, so a crash loses acknowledged data */
  readonly unsafeNoFsync?: boolean;
  readonly log: Log;
}

export const memberDefaults = {
  initialClusterState: 'new',
  initialClusterToken: 'etcd-cluster',
  heartbeatMs: 100,
  electionMs: 1000,
  snapshotCount: 10_000,
  catchUpEntries: 5000,
  quotaBackendBytes: 2 * 1024 * 1024 * 1024,
  maxRequestBytes: 1.5 * 1024 * 1024,
  maxTxnOps: 128,
  watchProgressMs: 10 * 60 * 1000,
  maxLearners: 1,
  healthyAfterMs: 5000,
  corruptionCheck: { initial: true, everyMs: 60_000, afterCompactionEveryMs: 60_000 },
  httpPolicy: { hosts: [], origins: [] },
} as const;

export interface Bootstrap {
  readonly memberId: string;
  readonly clusterId: string;
  readonly members: ReadonlyMap<string, MemberRecord>;
}

/** The flags that identify the members. */
export type BootstrapOptions = Pick<
  EtcdMemberOptions,
  'name' | 'initialCluster' | 'founders' | 'initialClusterToken' | 'initialAdvertisePeerUrls'
>;

/** Joins URLs in sorted order, so that lists can be compared. */
export const urlsText = (urls: readonly string[]): string => [...urls].sort().join();

/**
 * Computes the ids of a new cluster and its members; every member gets the same result. Throws if flags contradict each
 * other.
 */
export function bootstrapOf(options: BootstrapOptions): Bootstrap {
  const { name, initialCluster, initialAdvertisePeerUrls } = options;
  const token = options.initialClusterToken ?? memberDefaults.initialClusterToken;
  const own = initialCluster[name];
  if (own === undefined) {
    const known = Object.keys(initialCluster).join(', ');
    throw new Error(`couldn't find local name "${name}" in the initial cluster configuration, which has: ${known}`);
  }
  if (urlsText(own) !== urlsText(initialAdvertisePeerUrls)) {
    throw new Error(
      `--initial-cluster has ${name}=${urlsText(own)} but --initial-advertise-peer-urls is ${urlsText(initialAdvertisePeerUrls)}: they must be the same`,
    );
  }
  const members = new Map<string, MemberRecord>();
  for (const [peer, peerUrls] of Object.entries(initialCluster)) {
    if (options.founders?.includes(peer) === false) continue;
    const id = memberIdOf(peerUrls, token);
    if (members.has(id))
      throw new Error(`the initial cluster has two members with the peer URLs ${urlsText(peerUrls)}`);
    members.set(id, { name: peer, peerUrls, clientUrls: [] });
  }
  return { memberId: memberIdOf(own, token), clusterId: clusterIdOf([...members.keys()]), members };
}
