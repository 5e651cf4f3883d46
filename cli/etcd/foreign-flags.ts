import { type ForeignFlag, withoutEffect } from '../flags/foreign-flag.ts';

const noBbolt = 'the store is not a bbolt file';
const accepted: readonly ForeignFlag[] = [
  { name: 'max-wals', type: 'number', why: 'old WAL entries are deleted automatically' },
  { name: 'max-snapshots', type: 'number', why: 'a member keeps one snapshot' },
  { name: 'initial-election-tick-advance', type: 'boolean', why: 'a starting member learns of the leader immediately' },
  { name: 'backend-batch-interval', type: 'duration', why: noBbolt },
  { name: 'backend-batch-limit', type: 'number', why: noBbolt },
  { name: 'backend-bbolt-freelist-type', type: 'text', why: noBbolt },
  ...withoutEffect('the store reuses space without defragmentation', 'number', 'bootstrap-defrag-threshold-megabytes'),
  ...withoutEffect('compactions delete old revisions in small steps automatically', 'number', 'compaction-batch-limit'),
  ...withoutEffect(
    'compactions delete old revisions in small steps automatically',
    'duration',
    'compaction-sleep-interval',
  ),
  { name: 'downgrade-check-time', type: 'duration', why: 'downgrades are not supported' },
  { name: 'socket-reuse-address', type: 'boolean', why: 'ports in TIME_WAIT are always reused' },
  { name: 'grpc-keepalive-min-time', type: 'duration', why: 'clients may ping up to 1,000 times a second' },
  { name: 'raft-read-timeout', type: 'duration', why: 'connections between members detect failures with keep-alives' },
  { name: 'raft-write-timeout', type: 'duration', why: 'connections between members detect failures with keep-alives' },
  ...withoutEffect(
    "members never verify the addresses in peers' certificates",
    'boolean',
    'peer-skip-client-san-verification',
  ),
  ...withoutEffect('members do not rotate their logs; use logrotate or journald', 'text', 'log-rotation-config-json'),
  ...withoutEffect('a member never connects to its own client port', 'text', 'client-cert-file', 'client-key-file'),
  { name: 'distributed-tracing-address', type: 'text', why: 'there is no tracing' },
  { name: 'distributed-tracing-service-name', type: 'text', why: 'there is no tracing' },
  { name: 'distributed-tracing-instance-id', type: 'text', why: 'there is no tracing' },
  { name: 'distributed-tracing-sampling-rate', type: 'number', why: 'there is no tracing' },
  { name: 'v2-deprecation', type: 'text', why: 'there is no v2 store' },
  ...withoutEffect('there is no v2 proxy', 'number', 'proxy-failure-wait', 'proxy-refresh-interval'),
  ...withoutEffect('there is no v2 proxy', 'number', 'proxy-dial-timeout', 'proxy-write-timeout', 'proxy-read-timeout'),
];

const off = ['false'];
const empty = [''];
const noDiscovery = 'list the members in --initial-cluster instead';
const refused: readonly ForeignFlag[] = [
  { name: 'pre-vote', type: 'boolean', only: ['true'], why: 'elections always start with a pre-vote' },
  { name: 'memory-mlock', type: 'boolean', only: off, why: 'Node.js cannot lock its memory' },
  {
    name: 'socket-reuse-port',
    type: 'boolean',
    only: off,
    why: 'two processes on one port would split the clients between them',
  },
  { name: 'enable-pprof', type: 'boolean', only: off, why: 'pprof needs Go; use `node --inspect` or `--cpu-prof`' },
  { name: 'enable-distributed-tracing', type: 'boolean', only: off, why: 'there is no tracing' },
  { name: 'enable-log-rotation', type: 'boolean', only: off, why: 'use logrotate or journald' },
  { name: 'logger', type: 'text', only: ['zap'], why: 'the old log format is gone' },
  { name: 'log-package-levels', type: 'text', only: empty, why: '--log-level applies to all packages' },
  { name: 'metrics', type: 'text', only: ['basic', 'extensive'], why: 'all metrics are always served' },
  { name: 'enable-v2', type: 'boolean', only: off, why: 'there is no v2 API' },
  { name: 'experimental-enable-v2v3', type: 'text', only: empty, why: 'there is no v2 API' },
  { name: 'proxy', type: 'text', only: ['off', ''], why: 'there is no v2 proxy' },
  { name: 'discovery-fallback', type: 'text', only: ['', 'exit', 'proxy'], why: noDiscovery },
  { name: 'discovery-dial-timeout', type: 'duration', why: noDiscovery },
  { name: 'discovery-request-timeout', type: 'duration', why: noDiscovery },
  { name: 'discovery-keepalive-time', type: 'duration', why: noDiscovery },
  { name: 'discovery-keepalive-timeout', type: 'duration', why: noDiscovery },
  { name: 'discovery-insecure-transport', type: 'boolean', why: noDiscovery },
  { name: 'discovery-insecure-skip-tls-verify', type: 'boolean', why: noDiscovery },
  ...['', '-token', '-endpoints', '-proxy', '-srv', '-srv-name', '-cert', '-key', '-cacert', '-user', '-password'].map(
    (part): ForeignFlag => ({ name: `discovery${part}`, type: 'text', only: empty, why: noDiscovery }),
  ),
];

/** Flags that etcd accepts and ignores. */
const ignored: readonly ForeignFlag[] = (
  'cluster-active-size cluster-remove-delay cluster-sync-interval config force max-result-buffer max-retry-attempts ' +
  'peer-heartbeat-interval peer-election-timeout retry-interval snapshot v vv'
)
  .split(' ')
  .map((name) => ({ name, type: 'text', why: 'etcd itself ignores it' }));

export const foreignFlags: readonly ForeignFlag[] = [...accepted, ...refused, ...ignored];

/** The known feature gates. If `only` is set, Kuorum refuses the other value, with `why` as the reason. */
export const featureGates: Readonly<Record<string, { readonly only?: boolean; readonly why: string }>> = {
  InitialCorruptCheck: { why: '' },
  CompactHashCheck: { why: '' },
  StopGRPCServiceOnDefrag: { why: 'defragmentation does not interrupt requests' },
  TxnModeWriteWithSharedBuffer: { why: 'the store does not use bbolt' },
  FastLeaseKeepAlive: { why: 'a leader always renews leases without writing to the log' },
  PriorityRequest: { only: false, why: 'requests have no priorities' },
  LeaseCheckpoint: { only: false, why: 'a new leader restarts every lease with its full TTL' },
  LeaseCheckpointPersist: { only: false, why: 'a new leader restarts every lease with its full TTL' },
  SetMemberLocalAddr: { only: false, why: 'the operating system chooses the local address' },
};
