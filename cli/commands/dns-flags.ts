import { loggingFlags } from '../components/component-flags.ts';
import { file, list } from '../flags/flag-table.ts';
import type { Flag } from '../flags/flags.ts';

export const dnsFlags: readonly Flag[] = [
  file('kubeconfig', "file with the address and credentials of the API server (default: the pod's service account)"),
  list('bind', 'addresses to listen on, for UDP and TCP; the default port is 53', '127.0.0.1:53'),
  { name: 'cluster-domain', type: 'text', fallback: 'cluster.local', text: 'domain of Services and pods' },
  list('upstream', 'IP addresses of the nameservers for names outside the cluster (default: follows /etc/resolv.conf)'),
  list(
    'status-bind-address',
    'IP addresses and ports on which to serve /health, /ready and /metrics; "" for none',
    '127.0.0.1:9153',
  ),
  ...loggingFlags,
];
