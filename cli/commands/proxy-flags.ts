import { loggingFlags } from '../components/component-flags.ts';
import { file, list, toggle } from '../flags/flag-table.ts';
import type { Flag } from '../flags/flags.ts';

/** https://kubernetes.io/docs/reference/command-line-tools-reference/kube-proxy/ */
export const proxyFlags: readonly Flag[] = [
  file('config', 'KubeProxyConfiguration file, which overrides the flags below except --hostname-override'),
  file('kubeconfig', 'file with the address and credentials of the API server'),
  { name: 'hostname-override', type: 'text', text: "the node's name (default the host name)" },
  list('cluster-cidr', 'IP ranges of pods; traffic to Services from other addresses is masqueraded'),
  {
    name: 'nodeport-addresses',
    accumulates: true,
    type: 'list',
    text: 'open NodePorts only on node addresses in these IP ranges (default all but loopback)',
  },
  { name: 'proxy-mode', type: 'text', text: 'nftables or iptables (default nftables, if it is installed)' },
  toggle(
    'masquerade-all',
    'masquerade all traffic to Services, even from pods, so that responses return through this node',
  ),
  {
    name: 'healthz-bind-address',
    type: 'text',
    fallback: '0.0.0.0:10256',
    text: 'IP address and port of /healthz, which load balancers probe; "" for none',
  },
  {
    name: 'metrics-bind-address',
    type: 'text',
    fallback: '127.0.0.1:10249',
    text: 'IP address and port of /metrics, /healthz and /proxyMode; "" for none',
  },
  toggle('init-only', 'exit at once; this proxy has no init steps'),
  toggle('cleanup', 'remove all rules of the proxy and exit'),
  ...loggingFlags,
];
