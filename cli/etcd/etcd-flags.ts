import { grpcServers } from '../../store/etcd/options/grpc-server-choice.ts';
import { choice, count, file, list, time, toggle, type FlagGroup } from '../flags/flag-table.ts';
import type { Flag } from '../flags/flags.ts';

const member: readonly Flag[] = [
  { name: 'name', type: 'text', fallback: 'default', text: 'name of this member' },
  file('data-dir', 'directory for the data (default <name>.etcd)'),
  file('wal-dir', 'separate directory for the write-ahead log (default inside the data directory)'),
  count('snapshot-count', 10_000, 'number of new log entries after which the member deletes old ones', 1),
  count('snapshot-catchup-entries', 5000, 'number of log entries to keep for slow followers'),
  { name: 'heartbeat-interval', type: 'ms', fallback: '100', text: 'milliseconds between heartbeats' },
  { name: 'election-timeout', type: 'ms', fallback: '1000', text: 'milliseconds without a leader before an election' },
  list('listen-peer-urls', 'URLs on which this member listens for other members', 'http://localhost:2380'),
  list('listen-client-urls', 'URLs on which this member listens for clients', 'http://localhost:2379'),
  {
    ...count(
      'quota-backend-bytes',
      0,
      'maximum size of the store in bytes; above it, writes fail with NOSPACE. 0 means 2 GiB; negative means no limit',
    ),
    atLeast: -Infinity,
  },
  count('max-txn-ops', 128, 'maximum number of operations in one transaction'),
  count('max-request-bytes', 1_572_864, 'maximum size of a request in bytes; at most 63 MiB'),
  count('max-concurrent-streams', 4_294_967_295, 'maximum number of concurrent calls on one connection'),
  time(
    'grpc-keepalive-interval',
    '2h',
    'time without activity after which the server pings a client; 0 disables pings',
  ),
  time('grpc-keepalive-timeout', '20s', 'time to wait for the reply to a ping before closing the connection'),
  toggle('enable-grpc-gateway', 'serve the JSON gateway: POST /v3/kv/range and so on', true),
  list('listen-client-http-urls', 'URLs for the JSON gateway, health and metrics; client URLs then serve only gRPC'),
  list('listen-metrics-urls', 'additional URLs for /metrics and /health'),
  choice('grpc-server', grpcServers, 'gRPC implementation of the client port (not a flag of etcd)'),
];

const clustering: readonly Flag[] = [
  list('initial-advertise-peer-urls', 'URLs at which the other members reach this one', 'http://localhost:2380'),
  file('initial-cluster', 'name=peerURL,... of all members (default only this member)'),
  choice('initial-cluster-state', ['new', 'existing'], 'new: create a cluster; existing: join one'),
  {
    name: 'initial-cluster-token',
    type: 'text',
    fallback: 'etcd-cluster',
    text: 'token that distinguishes this cluster from others',
  },
  list('advertise-client-urls', 'URLs at which clients reach this member', 'http://localhost:2379'),
  toggle('strict-reconfig-check', 'refuse membership changes that would lose the quorum', true),
  count('max-learners', 1, 'maximum number of learners'),
  choice('auto-compaction-mode', ['periodic', 'revision'], 'unit of the retention: time or revisions'),
  {
    name: 'auto-compaction-retention',
    type: 'text',
    fallback: '0',
    text: 'history to keep: a time such as 30m (a bare number means hours), or a number of revisions; 0 keeps all',
  },
];

const security: readonly Flag[] = [
  file('cert-file', 'certificate of the client port'),
  file('key-file', 'private key of the client port'),
  toggle('client-cert-auth', 'refuse clients without a certificate'),
  file('client-crl-file', 'list of revoked client certificates (CRL)'),
  list('client-cert-allowed-hostname', 'accept only client certificates that are valid for one of these host names'),
  file('trusted-ca-file', 'CA that must have signed the client certificates'),
  toggle('auto-tls', 'use a self-signed certificate for the client port'),
  file('peer-cert-file', 'certificate of the peer port'),
  file('peer-key-file', 'private key of the peer port'),
  toggle('peer-client-cert-auth', 'refuse peers without a certificate'),
  file(
    'peer-client-cert-file',
    'certificate for connections to other members (default the certificate of the peer port)',
  ),
  file('peer-client-key-file', 'private key for --peer-client-cert-file'),
  file('peer-trusted-ca-file', "CA that must have signed the peers' certificates"),
  list('peer-cert-allowed-cn', 'accept only peer certificates with one of these common names'),
  list('peer-cert-allowed-hostname', 'accept only peer certificates that are valid for one of these host names'),
  toggle('peer-auto-tls', 'use a self-signed certificate for the peer port'),
  count('self-signed-cert-validity', 1, 'lifetime of self-signed certificates in years', 1),
  file('peer-crl-file', 'list of revoked peer certificates (CRL)'),
  list('cipher-suites', 'allowed TLS 1.2 cipher suites, by their IANA names'),
  list('host-whitelist', 'host names that plain HTTP requests may use', '*'),
  list('cors', 'origins that may send cross-origin requests (CORS)', '*'),
  choice('tls-min-version', ['TLS1.2', 'TLS1.3'], 'minimum TLS version'),
  choice('tls-max-version', ['', 'TLS1.2', 'TLS1.3'], 'maximum TLS version'),
];

const auth: readonly Flag[] = [
  {
    name: 'auth-token',
    type: 'text',
    fallback: 'simple',
    text: 'type of authentication token: simple, or jwt,sign-method=RS256,pub-key=FILE,priv-key=FILE,ttl=10m',
  },
  count('auth-token-ttl', 300, 'seconds from its last use until a simple token expires'),
  count('bcrypt-cost', 10, 'cost of hashing a password, from 4 to 31; each step doubles the work'),
];

const logging: readonly Flag[] = [
  list('log-outputs', 'stderr, stdout, or files to append to', 'default'),
  choice('log-level', ['info', 'debug', 'warn', 'error', 'dpanic', 'panic', 'fatal'], 'minimum level of log messages'),
  choice('log-format', ['', 'json', 'console'], 'format of log lines (default console on a terminal, else json)'),
  time('warning-unary-request-duration', '300ms', 'log a warning for each request that takes longer'),
  time('warning-apply-duration', '100ms', 'log a warning when applying Raft entries takes longer'),
];

const features: readonly Flag[] = [
  { name: 'feature-gates', type: 'text', text: 'InitialCorruptCheck=true|false,CompactHashCheck=true|false' },
  time('corrupt-check-time', '1m', 'time between checks that all members have the same data; 0 disables them'),
  time(
    'compact-hash-check-time',
    '1m',
    'time between checks that all members had the same data at their last compactions',
    1,
  ),
  time('watch-progress-notify-interval', '10m', 'time between progress notifications to watchers that ask for them', 1),
];

const unsafe: readonly Flag[] = [
  toggle('force-new-cluster', 'start a new cluster with only this member and its data (see docs/guides/recovery.md)'),
  toggle('unsafe-no-fsync', 'acknowledge writes before they are on disk; a crash loses data'),
];

/** https://etcd.io/docs/latest/op-guide/configuration/ */
export const etcdFlagGroups: readonly FlagGroup[] = [
  { title: 'Member', flags: member },
  { title: 'Clustering', flags: clustering },
  { title: 'Security', flags: security },
  { title: 'Auth', flags: auth },
  { title: 'Logging', flags: logging },
  { title: 'Features', flags: features },
  { title: 'Unsafe', flags: unsafe },
];

export const etcdFlags: readonly Flag[] = etcdFlagGroups.flatMap(({ flags }) => flags);

/** Maps flag names of etcd 3.4 and 3.5 to their current names. */
export const olderNames: Readonly<Record<string, string>> = {
  'experimental-corrupt-check-time': 'corrupt-check-time',
  'experimental-compact-hash-check-time': 'compact-hash-check-time',
  'experimental-compaction-batch-limit': 'compaction-batch-limit',
  'experimental-compaction-sleep-interval': 'compaction-sleep-interval',
  'experimental-watch-progress-notify-interval': 'watch-progress-notify-interval',
  'experimental-warning-apply-duration': 'warning-apply-duration',
  'experimental-warning-unary-request-duration': 'warning-unary-request-duration',
  'experimental-bootstrap-defrag-threshold-megabytes': 'bootstrap-defrag-threshold-megabytes',
  'experimental-peer-skip-client-san-verification': 'peer-skip-client-san-verification',
  'experimental-memory-mlock': 'memory-mlock',
  'experimental-snapshot-catchup-entries': 'snapshot-catchup-entries',
  'experimental-snapshot-catch-up-entries': 'snapshot-catchup-entries',
  'experimental-downgrade-check-time': 'downgrade-check-time',
  'experimental-backend-bbolt-freelist-type': 'backend-bbolt-freelist-type',
  'experimental-max-learners': 'max-learners',
  'experimental-enable-distributed-tracing': 'enable-distributed-tracing',
  'experimental-distributed-tracing-address': 'distributed-tracing-address',
  'experimental-distributed-tracing-service-name': 'distributed-tracing-service-name',
  'experimental-distributed-tracing-instance-id': 'distributed-tracing-instance-id',
  'experimental-distributed-tracing-sampling-rate': 'distributed-tracing-sampling-rate',
};

/** Flags of etcd 3.4 and 3.5 that are feature gates now. */
export const olderGates: Readonly<Record<string, string>> = {
  'experimental-initial-corrupt-check': 'InitialCorruptCheck',
  'experimental-compact-hash-check-enabled': 'CompactHashCheck',
  'experimental-stop-grpc-service-on-defrag': 'StopGRPCServiceOnDefrag',
  'experimental-txn-mode-write-with-shared-buffer': 'TxnModeWriteWithSharedBuffer',
  'experimental-enable-lease-checkpoint': 'LeaseCheckpoint',
  'experimental-enable-lease-checkpoint-persist': 'LeaseCheckpointPersist',
};
