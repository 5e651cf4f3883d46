/** A set of tests that need real containers, and the reason. */
export interface Obstacle {
  /** matched against the full test name, including its `[sig-…]` prefix */
  readonly tests: RegExp;
  readonly why: string;
}

const output = 'reads what a container prints or writes';
const exec = 'runs a command in a container';
const network = 'talks to containers over the pod network';
const program = 'depends on the behaviour of the program in the image';
const probes = 'needs probes against a real container';
const webhook = 'the API server calls a container';

/**
 * The conformance tests that need real containers. On simulated nodes, most would wait for minutes, and some would pass
 * without testing anything, because a simulated probe always succeeds.
 */
const obstacles: readonly Obstacle[] = [
  { tests: /^\[sig-api-machinery\] AdmissionWebhook /, why: webhook },
  { tests: /^\[sig-api-machinery\] CustomResourceConversionWebhook /, why: webhook },
  { tests: /^\[sig-api-machinery\] CustomResourceFieldSelectors /, why: webhook },
  { tests: /^\[sig-api-machinery\] Aggregator .*Sample API Server/, why: webhook },

  { tests: /^\[sig-apps\] (ReplicaSet|ReplicationController) should serve a basic image/, why: network },
  {
    tests: /^\[sig-apps\] (Deployment .*proportional scaling|Daemon set should rollback without)/,
    why: 'needs an image that cannot be pulled',
  },
  { tests: /^\[sig-apps\] StatefulSet .*(halt if any stateful pod is unhealthy|even with unhealthy pods)/, why: exec },
  { tests: /^\[sig-apps\] StatefulSet .*rolling updates and roll backs/, why: exec },
  { tests: /^\[sig-apps\] Job .*(on exit code to fail the job early|sometimes fail and are locally)/, why: program },
  {
    tests: /^\[sig-apps\] Job .*(failure matching on DisruptionTarget|backoffLimitPerIndex|FailIndex action)/,
    why: program,
  },
  { tests: /^\[sig-apps\] Job with successPolicy succeeded(Count|Indexes) rule/, why: program },

  { tests: /^\[sig-auth\] ServiceAccounts .*(mount an API token|mount projected|OIDC discovery)/, why: output },

  {
    tests: /^\[sig-auth\] .*(ClusterTrustBundleProjection\] should|PodCertificate .*should (allow|honor|issue))/,
    why: output,
  },

  { tests: /^\[sig-cli\] Kubectl client (Guestbook|Update Demo) /, why: network },
  { tests: /^\[sig-cli\] Kubectl (logs|client Kubectl expose) /, why: output },

  { tests: /^\[sig-network\] (DNS|HostPort|Networking|Proxy) /, why: network },
  { tests: /^\[sig-network\] EndpointSlice should support a Service with multiple /, why: network },
  { tests: /^\[sig-network\] Services should (be able to|have session affinity|serve) /, why: network },

  { tests: /^\[sig-node\] (ConfigMap|Secrets) should be consumable /, why: output },
  { tests: /^\[sig-node\] Containers /, why: output },
  { tests: /^\[sig-node\] Downward API /, why: output },
  { tests: /^\[sig-node\] Variable Expansion should (allow|succeed)/, why: output },
  { tests: /^\[sig-node\] Variable Expansion should (fail|verify)/, why: program },
  { tests: /^\[sig-node\] Container Runtime blackbox test /, why: output },
  { tests: /^\[sig-node\] Container Lifecycle Hook /, why: network },
  { tests: /^\[sig-node\] Ephemeral Containers /, why: exec },
  { tests: /^\[sig-node\] Kubelet when scheduling .*(print the output|root filesystem|etc.hosts)/, why: output },
  { tests: /^\[sig-node\] ImageVolume /, why: output },
  { tests: /^\[sig-node\] KubeletManagedEtcHosts /, why: exec },
  { tests: /^\[sig-node\] Pod InPlace Resize /, why: exec },
  { tests: /^\[sig-node\] Pods should support (remote command|retrieving logs)/, why: exec },
  { tests: /^\[sig-node\] Pods should contain environment variables/, why: output },
  { tests: /^\[sig-node\] Pods should run through the lifecycle/, why: 'needs a container that takes time to stop' },
  { tests: /^\[sig-node\] PreStop /, why: network },
  { tests: /^\[sig-node\] Probing container /, why: probes },
  { tests: /^\[sig-node\] Security Context /, why: output },
  { tests: /^\[sig-node\] Sysctls .*should support sysctls/, why: output },

  { tests: /^\[sig-storage\] ConfigMap (binary|optional|updates|should be consumable)/, why: output },
  { tests: /^\[sig-storage\] Secrets (optional|should be (able to mount|consumable))/, why: output },
  { tests: /^\[sig-storage\] (Downward API volume|EmptyDir volumes|Projected [a-zA-Z]+|Subpath) /, why: output },
];

/** Returns why simulated nodes cannot run this test, or undefined. */
export const obstacleOf = (name: string): Obstacle | undefined => obstacles.find(({ tests }) => tests.test(name));
