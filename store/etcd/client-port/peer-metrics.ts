import { histograms, metric } from '../../../base/metrics/metrics-text.ts';
import type { MemberContext } from '../driver/member-context.ts';
import { etcdIdText } from '../options/member-ids.ts';

/** Returns the metrics of the traffic between members, with etcd's metric names and labels. */
export function peerMetrics({ node, stateMachine }: MemberContext): string {
  const Local = etcdIdText(node.id);
  const peers = [...node.peerTraffic].map(([id, traffic]) => ({ id, label: etcdIdText(id), traffic }));
  const counter = (
    name: string,
    help: string,
    key: string,
    count: 'sentBytes' | 'receivedBytes' | 'failures',
  ): string =>
    metric(
      name,
      'counter',
      help,
      peers.map(({ label, traffic }) => [{ [key]: label }, traffic[count]]),
    );
  return [
    counter('etcd_network_peer_sent_bytes_total', 'Bytes sent to each peer.', 'To', 'sentBytes'),
    counter('etcd_network_peer_received_bytes_total', 'Bytes received from each peer.', 'From', 'receivedBytes'),
    counter('etcd_network_peer_sent_failures_total', 'Messages to each peer that were dropped.', 'To', 'failures'),
    histograms(
      'etcd_network_peer_round_trip_time_seconds',
      "Time from this leader's heartbeats to their answers.",
      peers.map(({ label, traffic }) => [{ To: label }, traffic.roundTrips]),
    ),
    metric(
      'etcd_network_active_peers',
      'gauge',
      'Whether a peer is connected. 1: yes.',
      peers.map(({ id, label }) => [{ Local, Remote: label }, Number(node.connectedMs(id) !== undefined)]),
    ),
    metric(
      'etcd_network_known_peers',
      'gauge',
      'The members of the cluster.',
      [...stateMachine.state.members.keys()].map((id) => [{ Local, Remote: etcdIdText(id) }, 1]),
    ),
  ].join('');
}
