import { choice, count, file, list, time, toggle, type FlagGroup } from '../flags/flag-table.ts';
import type { Flag } from '../flags/flags.ts';

const generic: readonly Flag[] = [
  file(
    'advertise-address',
    'IP address at which pods reach this server, published as an endpoint of the "kubernetes" Service (default --bind-address)',
  ),
  file('external-hostname', 'host name of this server in discovery documents'),
  list(
    'strict-transport-security-directives',
    'Strict-Transport-Security header of every response: max-age=SECONDS, includeSubDomains, preload',
  ),
  file(
    'egress-selector-config-file',
    'EgressSelectorConfiguration file, which names the HTTP proxies through which the server reaches the cluster, the control plane and the store',
  ),
  list(
    'feature-gates',
    'Name=true|false,...: features to turn on or off, such as GenericWorkload=true; the log lists gates that have no effect',
  ),
  list(
    'runtime-config',
    'APIs to turn on or off: api/all, api/ga, api/beta, api/alpha, GROUP/VERSION or GROUP/VERSION/RESOURCE=true|false,...',
  ),
  list('emulated-version', 'Kubernetes version whose features to emulate: 1.36 or 1.37 (default 1.37)'),
];

const admission: readonly Flag[] = [
  list('enable-admission-plugins', 'admission plugins to turn on in addition to the defaults'),
  list('disable-admission-plugins', 'admission plugins to turn off'),
  list('admission-control', 'complete list of admission plugins (deprecated: use the two flags above)'),
  file(
    'admission-control-config-file',
    'AdmissionConfiguration file, which configures PodSecurity and names the folders of policy and webhook manifests',
  ),
  count('default-not-ready-toleration-seconds', 300, 'seconds that pods stay on a node that is not ready'),
  count('default-unreachable-toleration-seconds', 300, 'seconds that pods stay on a node that is unreachable'),
];

const load: readonly Flag[] = [
  toggle('enable-priority-and-fairness', 'queue requests by FlowSchemas and PriorityLevelConfigurations', true),
  count(
    'max-requests-inflight',
    400,
    'maximum number of concurrent read requests; with priority and fairness, all requests share the sum of this limit and the write limit',
  ),
  count('max-mutating-requests-inflight', 200, 'maximum number of concurrent write requests'),
  time('request-timeout', '1m', 'time limit for requests other than watches and streams'),
  count(
    'min-request-timeout',
    1800,
    'minimum lifetime of a watch in seconds; each watch lasts a random time between this and twice this; 0 means no limit',
  ),
  {
    name: 'goaway-chance',
    type: 'text',
    fallback: '0',
    text: 'probability, up to 0.02, that a request makes an HTTP/2 client reconnect, perhaps to another server',
  },
  time('shutdown-delay-duration', '0s', 'time to keep serving after a stop signal, while /readyz already fails'),
];

const etcd: readonly Flag[] = [
  { name: 'etcd-servers', type: 'list', required: true, text: 'client URLs of the store' },
  file('etcd-cafile', "CA certificate that signed the store's certificates"),
  file('etcd-certfile', 'client certificate for the store'),
  file('etcd-keyfile', 'private key of that certificate'),
  { name: 'etcd-prefix', type: 'text', fallback: '/registry', text: 'prefix of every key in the store' },
  file(
    'encryption-provider-config',
    'EncryptionConfiguration file, which says which resources are encrypted in the store, and how',
  ),
  toggle('encryption-provider-config-automatic-reload', 'reload that file when it changes'),
  time('event-ttl', '1h', 'how long to keep events; 0 keeps them forever'),
];

const serving: readonly Flag[] = [
  { name: 'bind-address', type: 'text', fallback: '127.0.0.1', text: 'IP address to listen on' },
  count('secure-port', 6443, 'HTTPS port; 0 picks a free one'),
  file(
    'tls-cert-file',
    'certificate of the server, followed by any intermediate certificates (default a self-signed one)',
  ),
  file('tls-private-key-file', 'private key of that certificate'),
  {
    name: 'cert-dir',
    type: 'text',
    fallback: '/var/run/kubernetes',
    text: 'directory for the self-signed certificate: apiserver.crt and apiserver.key',
  },
  list(
    'tls-sni-cert-key',
    'additional certificate for other host names: CERT,KEY or CERT,KEY:NAME,...; may be repeated',
  ),
  choice('tls-min-version', ['VersionTLS12', 'VersionTLS13'], 'minimum TLS version'),
  list('tls-cipher-suites', 'allowed TLS 1.2 cipher suites, by their IANA names'),
  count('http2-max-streams-per-connection', 1000, 'maximum number of concurrent requests on one connection'),
];

const batching = (backend: 'log' | 'webhook', mode: readonly string[]): Flag[] => {
  const prefix = `audit-${backend}`;
  const max = backend === 'log' ? 1 : 400;
  return [
    choice(
      `${prefix}-mode`,
      mode,
      'blocking: record events while handling the request; batch: record them in the background',
    ),
    count(
      `${prefix}-batch-buffer-size`,
      10_000,
      'maximum number of buffered events; beyond that or 128 MiB, new events are lost',
      1,
    ),
    count(`${prefix}-batch-max-size`, max, 'maximum number of events in a batch', 1),
    time(
      `${prefix}-batch-max-wait`,
      backend === 'log' ? '1s' : '30s',
      'maximum time before a batch is sent, even if it is not full',
      1,
    ),
    toggle(`${prefix}-batch-throttle-enable`, 'limit the rate of batches', backend === 'webhook'),
    {
      name: `${prefix}-batch-throttle-qps`,
      type: 'text',
      fallback: backend === 'log' ? '0' : '10',
      text: 'maximum number of batches per second',
    },
    count(
      `${prefix}-batch-throttle-burst`,
      backend === 'log' ? 0 : 15,
      'number of batches that may exceed the rate in a burst',
    ),
    toggle(`${prefix}-truncate-enabled`, 'remove the request and response bodies from events that are too large'),
    count(`${prefix}-truncate-max-event-size`, 102_400, 'maximum size of one event in bytes', 1),
  ];
};

const auditing: readonly Flag[] = [
  file('audit-policy-file', 'Policy file (audit.k8s.io/v1), which says which requests to record, and at what level'),
  file('audit-log-path', 'file for the audit log, one JSON line for each event; - for standard output'),
  count('audit-log-maxage', 0, 'number of days to keep rotated files; 0 keeps them forever'),
  count('audit-log-maxbackup', 0, 'number of rotated files to keep; 0 keeps all'),
  count('audit-log-maxsize', 0, 'size in megabytes at which the file is rotated; 0 means 100'),
  toggle('audit-log-compress', 'compress rotated files'),
  choice('audit-log-format', ['json'], 'format of the lines'),
  choice('audit-log-version', ['audit.k8s.io/v1'], 'API version of the events'),
  ...batching('log', ['blocking', 'batch', 'blocking-strict']),
  file('audit-webhook-config-file', 'kubeconfig of a webhook that receives the events'),
  time('audit-webhook-initial-backoff', '10s', 'time before a failed batch is sent again', 1),
  choice('audit-webhook-version', ['audit.k8s.io/v1'], 'API version of the events'),
  ...batching('webhook', ['batch', 'blocking', 'blocking-strict']),
];

const authentication: readonly Flag[] = [
  toggle(
    'anonymous-auth',
    'accept requests without credentials, as the user system:anonymous. Unless you set this flag explicitly, they can reach only the health and version endpoints',
    true,
  ),
  file('client-ca-file', 'CA for client certificates; the common name in a client certificate is the user name'),
  list('api-audiences', 'accepted audiences of service account tokens (default the issuers)'),
  file(
    'authentication-config',
    'AuthenticationConfiguration file with token issuers and the rules for anonymous requests; reloaded when it changes',
  ),
  file('oidc-issuer-url', 'URL of the OpenID Connect issuer (https://...)'),
  file('oidc-client-id', "client ID, which must be in the token's audience"),
  file('oidc-ca-file', "CA certificate that signed the issuer's certificate (default the public CAs)"),
  { ...file('oidc-username-claim', 'claim with the user name'), fallback: 'sub' },
  file('oidc-username-prefix', 'prefix for user names (default ISSUER_URL#); "-" for no prefix'),
  file('oidc-groups-claim', "claim with the user's groups"),
  file('oidc-groups-prefix', 'prefix for group names'),
  list('oidc-signing-algs', 'accepted signing algorithms', 'RS256'),
  list('oidc-required-claim', 'claim that tokens must have, as claim=value; may be repeated'),
  toggle(
    'enable-bootstrap-token-auth',
    'accept the bootstrap tokens that new nodes use to join; they are stored as Secrets in kube-system',
  ),
  file('authentication-token-webhook-config-file', 'kubeconfig of a webhook that verifies tokens'),
  choice('authentication-token-webhook-version', ['v1beta1', 'v1'], 'API version of TokenReview requests'),
  time('authentication-token-webhook-cache-ttl', '2m', 'how long to cache the responses of that webhook'),
  file('requestheader-client-ca-file', 'CA for authenticating proxies, which pass the user name and groups in headers'),
  list('requestheader-allowed-names', 'accepted common names of proxy certificates (default all)'),
  list('requestheader-username-headers', 'headers with the user name', 'X-Remote-User'),
  list('requestheader-uid-headers', "headers with the user's UID"),
  list('requestheader-group-headers', "headers with the user's groups", 'X-Remote-Group'),
  list('requestheader-extra-headers-prefix', 'prefix of headers with other user attributes', 'X-Remote-Extra-'),
  file(
    'proxy-client-cert-file',
    'client certificate that this server presents to extension API servers, so that they trust its user headers',
  ),
  file('proxy-client-key-file', 'private key of that certificate'),
  toggle('aggregator-reject-forwarding-redirect', 'answer 502 if an extension API server redirects a request', true),
  file('token-auth-file', 'CSV file of static tokens: token,user,uid,"group,..."'),
  list('service-account-key-file', 'public keys that verify service account tokens; may be repeated'),
  file('service-account-signing-key-file', 'private key that signs service account tokens'),
  list(
    'service-account-issuer',
    'issuer of new service account tokens; repeat the flag to accept tokens of other issuers, too',
    'https://kubernetes.default.svc.cluster.local',
  ),
  file('service-account-jwks-uri', "URL of the issuer's public keys (default ISSUER/openid/v1/jwks)"),
  time('service-account-max-token-expiration', '0s', 'maximum lifetime of service account tokens; 0 means no limit'),
  toggle(
    'service-account-extend-token-expiration',
    'keep the tokens of pods valid for up to a year, for programs that do not reload them',
    true,
  ),
  toggle('service-account-lookup', 'refuse tokens whose service account was deleted', true),
];

const authorization: readonly Flag[] = [
  list('authorization-mode', 'authorizers, tried in order: Node, RBAC, Webhook, AlwaysAllow, AlwaysDeny', 'Node,RBAC'),
  file(
    'authorization-config',
    'AuthorizationConfiguration file, instead of the flags --authorization-mode and --authorization-webhook-*; reloaded when it changes',
  ),
  file('authorization-webhook-config-file', 'kubeconfig of the webhook for the mode Webhook'),
  choice('authorization-webhook-version', ['v1beta1', 'v1'], 'API version of SubjectAccessReview requests'),
  time('authorization-webhook-cache-authorized-ttl', '5m', 'how long to cache "allowed" responses of the webhook'),
  time('authorization-webhook-cache-unauthorized-ttl', '30s', 'how long to cache "denied" responses of the webhook'),
];

const kubelets: readonly Flag[] = [
  file('kubelet-client-certificate', 'client certificate for kubelets, used for logs, exec and port-forward'),
  file('kubelet-client-key', 'private key of that certificate'),
  file('kubelet-certificate-authority', "CA for verifying the kubelets' certificates (default no verification)"),
  list(
    'kubelet-preferred-address-types',
    'order in which to choose among the addresses of a node',
    'Hostname,InternalDNS,InternalIP,ExternalDNS,ExternalIP',
  ),
  count('kubelet-port', 10250, 'kubelet port of nodes that do not report one', 1),
  time('kubelet-timeout', '5s', 'time limit for connecting to a kubelet', 1),
];

const misc: readonly Flag[] = [
  {
    name: 'service-cluster-ip-range',
    type: 'text',
    fallback: '10.96.0.0/16',
    text: 'IP range of Services, or one for each IP family with a comma between them',
  },
  { name: 'service-node-port-range', type: 'text', fallback: '30000-32767', text: 'port range of NodePort Services' },
];

const logs: readonly Flag[] = [
  choice(
    'log-level',
    ['info', 'debug', 'warn', 'error'],
    'minimum level of log messages (not a flag of kube-apiserver)',
  ),
  choice('logging-format', ['', 'json', 'text'], 'format of log lines (default text on a terminal, else json)'),
  count('v', 0, 'verbosity; 4 and more is the same as --log-level=debug'),
];

/** https://kubernetes.io/docs/reference/command-line-tools-reference/kube-apiserver/ */
export const apiserverFlagGroups: readonly FlagGroup[] = [
  { title: 'Generic', flags: generic },
  { title: 'Load', flags: load },
  { title: 'Etcd', flags: etcd },
  { title: 'Secure serving', flags: serving },
  { title: 'Auditing', flags: auditing },
  { title: 'Authentication', flags: authentication },
  { title: 'Authorization', flags: authorization },
  { title: 'Admission', flags: admission },
  { title: 'Kubelets', flags: kubelets },
  { title: 'Misc', flags: misc },
  { title: 'Logs', flags: logs },
];

export const apiserverFlags: readonly Flag[] = apiserverFlagGroups.flatMap(({ flags }) => flags);

/** List flags whose items may contain commas. Each occurrence of the flag is one item. */
export const repeatedFlags: ReadonlySet<string> = new Set([
  'service-account-key-file',
  'service-account-issuer',
  'tls-sni-cert-key',
  'oidc-required-claim',
]);
