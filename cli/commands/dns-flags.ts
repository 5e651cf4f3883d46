import { loggingFlags } from '../components/component-flags.ts';
import type { Flag } from '../flags/flags.ts';

export const dnsFlags: readonly Flag[] = [
  {
    name: 'kubeconfig',
    type: 'text',
    text: "file with the address and credentials of the API server (default: the pod's service account)",
  },
  {
    name: 'bind',
    type: 'list',
    fallback: '127.0.0.1:53',
    text: 'addresses to listen on, for UDP and TCP; the default port is 53',
  },
  { name: 'cluster-domain', type: 'text', fallback: 'cluster.local', text: 'domain of Services and pods' },
  {
    name: 'upstream',
    type: 'list',
    text: 'IP addresses of the nameservers for names outside the cluster (default: follows /etc/resolv.conf)',
  },
  {
    name: 'status-bind-address',
    type: 'list',
    fallback: '127.0.0.1:9153',
    text: 'IP addresses and ports on which to serve /health, /ready and /metrics; "" for none',
  },
  ...loggingFlags,
];
