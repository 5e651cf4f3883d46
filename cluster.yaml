# Configuration of the cluster that `kuorum up` (or `npm start`) starts. All keys are optional; these are the defaults.
# `kuorum up` applies a change, and says if it needs a `kuorum down` first. Paths begin at this file's folder, or at your home with ~.

# Name of the cluster and of its kubeconfig context. Members of clusters with different names refuse each other.
name: kuorum

# Number of control plane replicas: 1, 3, 5 or 7. 3 survive the loss of one, 5 the loss of two.
# Each replica is a process with a store member, an API server, the scheduler and the controllers.
# `kuorum up` adds or removes replicas while the cluster runs (docs/guides/members.md).
replicas: 3

# A replica whose data is damaged or lost joins as a new member, if the others are healthy (docs/guides/recovery.md).
# With false, it stays down until you run `kuorum replace`.
healReplicas: true

# Whether components that crash start again, with a growing delay. auto means: in a cluster of several machines, and under
# `kuorum service install`. Components that you end with `kuorum kill` or `kuorum stop` always stay down.
restartComponents: auto

# Port for kubectl on 127.0.0.1. A proxy, the balancer, spreads connections over the API servers that work.
# Replica n also uses port + 10n (API server), port + 10n + 1 (etcd clients) and port + 10n + 2 (etcd peers).
# Fixed once the cluster has data.
port: 6443

# Folder for all data of the cluster: databases, logs, certificates, kubeconfig. With this default, the data is in
# ~/.local/state/kuorum, and .kuorum has links to it (docs/guides/projects.md).
dataDir: .kuorum

# What gives Services of type LoadBalancer their addresses:
#   local       this machine: each gets an address of its own in 127.0.0.0/8
#   a file      your provider, such as ./my-provider.ts (docs/guides/cloud-providers.md)
#   external    a cloud controller manager that you run yourself
cloud: local

# A file with a KubeSchedulerConfiguration, for profiles, plugin arguments and extenders.
schedulerConfig: ''

apiServer:
  # An address of this machine at which the API also listens, so that stock kubelets can join with kubeadm
  # (docs/guides/kubeadm-nodes.md). It needs nodes.count: 0.
  address: ''
  # Features of Kubernetes that are off by default, as with kube-apiserver's --feature-gates: [GenericWorkload=true] for
  # gangs of pods (docs/guides/gang-scheduling.md).
  featureGates: []
  # API versions to serve beside the stable ones, as with --runtime-config: [scheduling.k8s.io/v1beta1=true].
  runtimeConfig: []

# Flags of the components, without `--`, such as {audit-log-path: audit.log} or {max-pods: 50}. `kuorum apiserver --help`
# lists those of the API server. For the others, `kuorum up` answers an unknown flag with the known ones.
flags:
  kube-apiserver: {}
  kube-controller-manager: {}
  kube-scheduler: {}
  kubelet: {}

nodes:
  # Number of worker nodes, 0 to 5000. More than 50 are simulated, all in one process.
  count: 2
  # Labels and taints for some of the nodes: [{nodes: 2-4, labels: {disk: ssd}, taints: [gpu=true:NoSchedule]}].
  groups: []
  # What runs the pods:
  #   auto       oci where this machine can do that, else simulated; `kuorum up` says why
  #   oci        real containers on every node, by this machine's runc or crun
  #   simulated  simulated containers, which need only Node.js
  #   a socket   any CRI runtime, for example unix:///run/crio/crio.sock
  # containerd and other runtimes behind a socket run the pods of the first node only, because two kubelets cannot share
  # a runtime. The other nodes simulate containers.
  # Clusters made before there was `oci` keep their old `auto`: containerd at /run/containerd/containerd.sock, else simulated.
  runtime: auto
  # What happens to pods whose images cannot be pulled while no registry has ever answered the cluster:
  #   simulate   they are simulated until their images can be pulled or are loaded with `kuorum image load`; Jobs wait
  #   wait       they wait in ImagePullBackOff, as they always do once a registry has answered
  offline: simulate
  # Folders and files of this machine that pods with real containers may write through hostPath volumes, such as [/srv/data].
  # They can read all others, except for the dot entries of your home and Kuorum's own keys, stores and images
  # (docs/reference/security.md). /tmp, /run, /var/log and /var/lib/kubelet are the node's own.
  writablePaths: []
  # Hidden files and folders that pods may read nevertheless, such as [~/.m2].
  readablePaths: []
  # true hides your whole home from pods, except for the paths in these two lists.
  hideHome: false
  # A file with a KubeletConfiguration, for settings such as evictionHard, shutdownGracePeriod and maxPods.
  kubeletConfig: ''

network:
  # Ranges for Services, pods and nodes, which must not overlap. For IPv6 or both families see docs/guides/ipv6.md.
  serviceCidr: 10.96.0.0/16
  podCidr: 10.244.0.0/16
  nodeCidr: 10.95.0.0/24
  # What makes Services answer on nodes with real containers:
  #   builtin    Kuorum's proxy
  #   external   a proxy that you install, such as kube-proxy (docs/guides/kube-proxy-and-coredns.md)
  proxy: builtin
  # TCP ports of this machine's localhost that pods may reach at host.kuorum.internal or host.docker.internal, such as [5432].
  sharedPorts: []
  # Where NodePorts, load balancers and host ports open besides loopback, for anyone who reaches this machine: network
  # interfaces such as [eth0], addresses, or [all].
  openOn: []
  # true lets the kernel carry the packets of pods to other machines, without encryption. Needs root (docs/guides/several-machines.md).
  vxlan: false

timeouts:
  # Raft's heartbeat interval and election timeout, like etcd's --heartbeat-interval and --election-timeout.
  heartbeat: 100ms
  election: 1000ms
  # Time until another replica takes over the scheduler and the controllers of one that hangs. It replaces one whose
  # process has ended after about a second.
  lease: 5s
  # Time until a node that does not report is marked as not ready. Below 40s, nodes report more often.
  nodeGracePeriod: 40s

store:
  # Client URLs of an etcd that you run, such as [https://127.0.0.1:2379]. It replaces Kuorum's own store
  # (docs/guides/standard-parts.md).
  endpoints: []
  # PEM files for that etcd: the authority of its certificates, and a client's certificate and key.
  caFile: ''
  certFile: ''
  keyFile: ''
  # Log entries between two snapshots, like etcd's --snapshot-count.
  snapshotCount: 10000
  # Log entries kept after a snapshot, so that slow replicas can catch up without copying the whole store.
  catchUpEntries: 5000

tls:
  # Lifetime of certificates. They are renewed when a third of it is left.
  certificateDays: 365
  # Names and addresses to add to the API servers' certificates, besides localhost and 127.0.0.1.
  extraNames: []

# Logs can go to an OpenTelemetry Collector, or to any other receiver of OTLP over HTTP (docs/guides/logs.md).
otlp:
  # Its URL, such as http://127.0.0.1:4318. If it is empty, OTEL_EXPORTER_OTLP_ENDPOINT in the environment counts.
  endpoint: ''
  # Headers of the requests, such as ["api-key=secret"]. In a value, write a comma before `name=` as %2C.
  headers: []
  # Which logs.
  logs: [containers, components, events, audit]
  # An audit policy of Kubernetes. Without one, the audit log has all changes and the reads of Secrets.
  auditPolicy: ''
