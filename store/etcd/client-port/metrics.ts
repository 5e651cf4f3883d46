import { etcdIdText } from '../options/member-ids.ts';
import { type MemberDescription, describe } from '../services/describe.ts';
import { etcdVersion, storageVersion } from '../options/version.ts';
import { callMetrics } from './call-metrics.ts';
import { peerMetrics } from './peer-metrics.ts';
import { histogram, metric } from '../../../base/metrics/metrics-text.ts';
import { processMetrics } from '../../../base/metrics/process-metrics.ts';
import { isLearner } from '../services/service.ts';
import type { MemberContext } from '../driver/member-context.ts';

type Kind = 'gauge' | 'counter';
type Row = readonly [name: string, kind: Kind, help: string, value: (d: MemberDescription) => number];

/** If etcd has the same metric, we use etcd's name for it. */
const rows: readonly Row[] = [
  ['etcd_server_has_leader', 'gauge', 'Whether a leader is known. 1: yes.', (d) => Number(d.leader !== '')],
  ['etcd_server_is_leader', 'gauge', 'Whether this member leads. 1: yes.', (d) => Number(d.role === 'leader')],
  ['etcd_server_leader_changes_seen_total', 'counter', 'Changes of leader seen.', (d) => d.leaderChanges],
  ['etcd_server_proposals_pending', 'gauge', 'Commands waiting for their outcome.', (d) => d.proposalsPending],
  ['etcd_server_proposals_committed_total', 'gauge', 'The commit index.', (d) => d.commitIndex],
  ['etcd_server_proposals_applied_total', 'gauge', 'The applied index.', (d) => d.appliedIndex],
  ['etcd_mvcc_db_total_size_in_bytes', 'gauge', 'Space the store takes on disk.', (d) => d.dbSizeBytes],
  ['etcd_mvcc_db_total_size_in_use_in_bytes', 'gauge', 'Size of the stored data.', (d) => d.dbSizeInUseBytes],
  ['etcd_debugging_mvcc_keys_total', 'gauge', 'Keys.', (d) => d.keys],
  ['etcd_debugging_mvcc_current_revision', 'gauge', 'The newest revision.', (d) => d.revision],
  ['etcd_debugging_mvcc_compact_revision', 'gauge', 'Revision of the last compaction.', (d) => d.compactRevision],
  ['etcd_debugging_mvcc_watcher_total', 'gauge', 'Watchers.', (d) => d.watchers],
  ['etcd_debugging_mvcc_slow_watcher_total', 'gauge', 'Watchers that lag behind.', (d) => d.watchersLagging],
  ['etcd_debugging_auth_revision', 'gauge', 'Revision of users and roles.', (d) => d.auth.revision],
  ['kuorum_store_durable_index', 'gauge', 'Last Raft index persisted in the store.', (d) => d.durableIndex],
  ['kuorum_raft_term', 'gauge', 'Raft term.', (d) => d.term],
  ['kuorum_raft_wal_bytes', 'gauge', 'Size of the write-ahead log.', (d) => d.walBytes],
  [
    'kuorum_raft_heartbeat_gap_max_seconds',
    'gauge',
    'Longest time between two heartbeats of one leader.',
    (d) => d.heartbeatGapMaxMs / 1000,
  ],
  [
    'kuorum_raft_tick_late_max_seconds',
    'gauge',
    'Longest delay of the Raft tick timer.',
    (d) => d.tickLateMaxMs / 1000,
  ],
  ['kuorum_raft_fsync_last_seconds', 'gauge', 'Time the last fsync of the log took.', (d) => d.fsyncLastMs / 1000],
  ['kuorum_raft_fsync_max_seconds', 'gauge', 'Longest fsync of the log since start.', (d) => d.fsyncMaxMs / 1000],
  ['kuorum_leases', 'gauge', 'Leases.', (d) => d.leases],
];

/** Returns the metrics that need more data than the MemberDescription has. */
function more(
  context: MemberContext,
  { leaderChangesByReason, id }: Pick<MemberDescription, 'leaderChangesByReason' | 'id'>,
): string {
  const { proposer, limits, counts, stateMachine, node } = context;
  const { receivedBytes, sentBytes } = counts.traffic();
  const [major, minor] = storageVersion.split('.');
  const changes = Object.entries(leaderChangesByReason).map(([reason, n]) => [{ reason }, n] as const);
  return [
    metric('kuorum_raft_leader_changes_total', 'counter', 'Times this member became leader, by reason.', changes),
    ...(['put', 'delete', 'range', 'txn'] as const).map((kind) =>
      metric(`etcd_mvcc_${kind}_total`, 'counter', `Number of ${kind} operations.`, [
        [{}, stateMachine.operations[kind]],
      ]),
    ),
    metric('etcd_server_version', 'gauge', 'Version of the API served.', [[{ server_version: etcdVersion }, 1]]),
    metric('etcd_cluster_version', 'gauge', 'Version of the cluster.', [[{ cluster_version: `${major}.${minor}` }, 1]]),
    metric('etcd_server_id', 'gauge', "This member's id.", [[{ server_id: etcdIdText(id) }, 1]]),
    metric('etcd_server_is_learner', 'gauge', 'Whether this member has no vote. 1: yes.', [
      [{}, Number(isLearner(context))],
    ]),
    metric('etcd_server_proposals_failed_total', 'counter', 'Commands that this member gave up on.', [
      [{}, proposer.failedCommands],
    ]),
    metric('etcd_server_quota_backend_bytes', 'gauge', 'Size limit of the store.', [[{}, limits.quotaBackendBytes]]),
    metric('etcd_network_client_grpc_received_bytes_total', 'counter', 'Bytes received on the client port.', [
      [{}, receivedBytes],
    ]),
    metric('etcd_network_client_grpc_sent_bytes_total', 'counter', 'Bytes sent on the client port.', [[{}, sentBytes]]),
    histogram(
      'etcd_disk_wal_fsync_duration_seconds',
      'Time that fsyncs of the log took.',
      node.status().fsyncDurations,
    ),
    histogram(
      'etcd_disk_backend_commit_duration_seconds',
      'Time taken to write a batch of changes to the store.',
      stateMachine.writeDurations,
    ),
  ].join('');
}

/** Returns all metrics of the member, in Prometheus' text format. */
export function metricsOf(context: MemberContext): string {
  const description = describe(context);
  const lines = rows.map(([name, kind, help, value]) => metric(name, kind, help, [[{}, value(description)]]));
  return [
    ...lines,
    more(context, description),
    callMetrics(context.counts),
    peerMetrics(context),
    processMetrics(),
  ].join('');
}
