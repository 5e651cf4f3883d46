import { autoscalingFlags } from '../components/autoscaling.ts';
import { count, file, list, time, toggle } from '../flags/flag-table.ts';
import type { Flag } from '../flags/flags.ts';

const kubeconfigFlag: Flag = {
  name: 'kubeconfig',
  type: 'text',
  required: true,
  text: 'file with the address and credentials of the API server',
};

/** Flags of every standalone component. */
export const loggingFlags: readonly Flag[] = [
  { name: 'log-level', type: 'text', fallback: 'info', text: 'debug, info, warn or error' },
  { name: 'logging-format', type: 'text', text: 'json or text (default text on a terminal, else json)' },
];

const electionFlags: readonly Flag[] = [
  toggle('leader-elect', 'work only while this process holds the leader Lease', true),
  time('leader-elect-lease-duration', '15s', 'how long other candidates wait before they take over an unrenewed Lease'),
  time('leader-elect-renew-deadline', '10s', 'how long the leader tries to renew the Lease before it stops leading'),
  time('leader-elect-retry-period', '2s', 'time between attempts to get or renew the Lease'),
  ...loggingFlags,
];

const controllersFlag: Flag = {
  name: 'controllers',
  accumulates: true,
  type: 'list',
  fallback: '*',
  text: 'controllers to run: * for all, foo to add one, -foo to leave one out',
};

/** Flags of `node-ipam-controller`. */
const nodeRangeFlags: readonly Flag[] = [
  toggle('allocate-node-cidrs', 'give each new node a part of --cluster-cidr for its pods'),
  {
    name: 'cidr-allocator-type',
    type: 'text',
    fallback: 'RangeAllocator',
    text: 'RangeAllocator divides --cluster-cidr; CloudAllocator uses the ranges that the cloud provider assigns',
  },
  list('service-cluster-ip-range', 'IP ranges of Services, which are never assigned to nodes'),
  { name: 'node-cidr-mask-size', type: 'number', text: "prefix length of a node's range (default 24, or 64 for IPv6)" },
  { name: 'node-cidr-mask-size-ipv4', type: 'number', text: 'IPv4 prefix length for nodes in a dual-stack cluster' },
  { name: 'node-cidr-mask-size-ipv6', type: 'number', text: 'IPv6 prefix length for nodes in a dual-stack cluster' },
];

/** https://kubernetes.io/docs/reference/command-line-tools-reference/kube-controller-manager/ */
export const controllerManagerFlags: readonly Flag[] = [
  kubeconfigFlag,
  controllersFlag,
  file('root-ca-file', "CA certificate that pods use to verify the API server (default the kubeconfig's)"),
  file('service-account-private-key-file', 'private key that signs service account tokens in Secrets'),
  file('cluster-signing-cert-file', 'CA certificate that signs CertificateSigningRequests'),
  file('cluster-signing-key-file', 'private key of that CA'),
  time('cluster-signing-duration', '8760h0m0s', 'maximum lifetime of signed certificates'),
  time('node-monitor-grace-period', '40s', 'how long a node may miss heartbeats before it is marked as not ready', 1),
  time('node-monitor-period', '5s', 'time between checks of the nodes', 1),
  time(
    'legacy-service-account-token-clean-up-period',
    '8760h0m0s',
    'how long an automatically created service account token may stay unused before it is invalidated, and then deleted',
  ),
  {
    name: 'terminated-pod-gc-threshold',
    type: 'number',
    fallback: '12500',
    text: 'number of finished pods to keep',
  },
  list('cluster-cidr', 'IP range of pods, or one IPv4 and one IPv6 range'),
  ...nodeRangeFlags,
  ...autoscalingFlags,
  ...electionFlags,
];

/** Like cloud-controller-manager's flags, but --cloud-provider names a module to load. */
export const cloudControllerManagerFlags: readonly Flag[] = [
  { ...kubeconfigFlag, required: false },
  { name: 'cloud-provider', type: 'text', required: true, text: 'module of the provider, such as ./my-provider.ts' },
  toggle('check-provider', 'run the conformance checks against the provider and exit; needs no cluster'),
  controllersFlag,
  { name: 'cluster-name', type: 'text', fallback: 'kubernetes', text: 'name of the cluster, which providers can use' },
  list('cluster-cidr', 'IP ranges of pods; routes are made only if this is set'),
  ...nodeRangeFlags,
  toggle('configure-cloud-routes', 'make a route to the pods of each node', true),
  time('node-status-update-frequency', '5m0s', 'how often to ask the provider for the addresses of nodes', 1),
  time('node-monitor-period', '5s', 'how often to ask the provider about the machine of a node that is not ready', 1),
  time('route-reconciliation-period', '10s', 'time between checks of routes', 1),
  {
    name: 'leader-elect-resource-name',
    type: 'text',
    fallback: 'cloud-controller-manager',
    text: 'name of the leader Lease',
  },
  ...electionFlags,
];

/** https://kubernetes.io/docs/reference/command-line-tools-reference/kube-scheduler/ */
export const schedulerFlags: readonly Flag[] = [
  { ...kubeconfigFlag, required: false },
  file('config', 'KubeSchedulerConfiguration file; flags on the command line take precedence'),
  {
    name: 'scheduler-name',
    type: 'text',
    fallback: 'default-scheduler',
    text: 'schedule the pods whose spec.schedulerName is this name',
  },
  ...electionFlags,
];

/** https://kubernetes.io/docs/reference/command-line-tools-reference/kubelet/ */
export const kubeletFlags: readonly Flag[] = [
  kubeconfigFlag,
  file('config', 'KubeletConfiguration file; flags on the command line take precedence'),
  file(
    'bootstrap-kubeconfig',
    'kubeconfig for requesting a client certificate; used if the --kubeconfig file is missing or its certificate has expired',
  ),
  file('cert-dir', 'directory for requested certificates (default pki in --root-dir)'),
  {
    name: 'rotate-certificates',
    type: 'boolean',
    text: 'request a new client certificate before the current one expires',
  },
  {
    name: 'rotate-server-certificates',
    type: 'boolean',
    text: "request the kubelet's serving certificate from the cluster, and renew it; somebody has to approve the requests",
  },
  file('pod-manifest-path', 'directory of static pod manifests, or a single manifest'),
  { name: 'hostname-override', type: 'text', text: "name of the node (default the host's name)" },
  {
    name: 'node-ip',
    type: 'text',
    fallback: '127.0.0.1',
    text: 'IP address of the node, or one for each IP family with a comma between them',
  },
  { name: 'address', type: 'text', fallback: '127.0.0.1', text: "address on which the kubelet's HTTPS server listens" },
  count('port', 10_250, 'port of that server, which serves logs, exec and port-forward; 0 picks a free port'),
  file('tls-cert-file', "the server's certificate (default a self-signed one)"),
  file('tls-private-key-file', 'private key of that certificate'),
  file('client-ca-file', 'CA for client certificates; without it the server refuses all clients'),
  {
    name: 'node-labels',
    accumulates: true,
    type: 'list',
    text: 'labels to set when the node registers: key=value,...',
  },
  {
    name: 'cloud-provider',
    type: 'text',
    text: 'if set to external, a new node accepts no pods until a cloud controller manager has initialized it',
  },
  { name: 'root-dir', type: 'text', fallback: '/var/lib/kubelet', text: 'directory for volumes, logs and state' },
  {
    name: 'container-runtime-endpoint',
    type: 'text',
    fallback: 'embedded',
    text: 'socket of a CRI runtime (unix:///…), "oci" to run containers with runc or crun, or "embedded" to simulate them',
  },
  {
    name: 'cluster-dns',
    accumulates: true,
    type: 'list',
    text: "IP addresses of the DNS servers for pods (default the host's servers)",
  },
  { name: 'cluster-domain', type: 'text', fallback: 'cluster.local', text: 'DNS domain of Services' },
  {
    name: 'allowed-unsafe-sysctls',
    accumulates: true,
    type: 'list',
    text: 'unsafe kernel settings that pods may change, such as kernel.msg*',
  },
  {
    name: 'pod-cidr',
    type: 'text',
    text: 'IP range for the pods of this node (default the range that the API server assigns)',
  },
  time('node-status-update-frequency', '10s', "time between checks of the node's status", 1),
  ...loggingFlags,
];

export const criFlags: readonly Flag[] = [
  {
    name: 'listen',
    type: 'text',
    fallback: 'unix:///run/kuorum/cri.sock',
    text: 'socket on which the runtime serves CRI v1',
  },
  {
    name: 'root',
    type: 'text',
    fallback: '/var/lib/kuorum-cri',
    text: 'folder for images, containers and their state',
  },
  {
    name: 'network',
    type: 'text',
    fallback: 'own',
    text: 'network namespace for the pod bridge: "own" creates a new one, "current" uses that of this process',
  },
  {
    name: 'pod-cidr',
    type: 'text',
    fallback: '10.244.0.0/24',
    text: 'IP range for the addresses of pods, or one for each IP family with a comma between them',
  },
  ...loggingFlags,
];
