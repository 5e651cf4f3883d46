import type { Flag } from '../flags/flags.ts';
import type { ForeignFlag } from '../flags/foreign-flag.ts';

const named = (type: Flag['type'], names: string, why: string, only?: readonly string[]): ForeignFlag[] =>
  names.split(' ').map((name) => ({ name, type, why, ...(only && { only }) }));

const off = ['false'];
const empty = [''];

const accepted: readonly ForeignFlag[] = [
  ...named('duration', 'etcd-compaction-interval', 'the server compacts the history automatically'),
  ...named(
    'duration',
    'etcd-count-metric-poll-period etcd-db-metric-poll-interval',
    'metrics are computed when they are read',
  ),
  ...named('duration', 'etcd-healthcheck-timeout etcd-readycheck-timeout', 'health checks time out after 5 s'),
  ...named('number', 'lease-reuse-duration-seconds', 'objects that expire at the same time always share a lease'),
  ...named('number', 'delete-collection-workers', 'the server deletes the objects of a collection one by one'),
  ...named('boolean', 'watch-cache', 'lists and watches are always served from memory'),
  ...named('number', 'default-watch-cache-size', 'the cache always keeps the latest 10,000 changes of each resource'),
  ...named('list', 'watch-cache-sizes', 'the cache always keeps the latest 10,000 changes of each resource'),
  ...named('duration', 'storage-initialization-timeout', 'the server waits for its store without a time limit'),
  ...named(
    'duration',
    'livez-grace-period',
    'the post-start hooks wait only for the store, and /livez fails anyway while the store is unavailable',
  ),
  ...named(
    'duration',
    'shutdown-watch-termination-grace-period',
    'the server ends watches gracefully, so that clients resume them on another server',
  ),
  ...named(
    'boolean',
    'enable-aggregator-routing',
    'the server always connects to the endpoints of extension API servers',
  ),
  ...named('boolean', 'enable-garbage-collector', 'the server always supports the finalizers of the garbage collector'),
  ...named('number', 'apiserver-count', 'the servers find each other through leases'),
  ...named('boolean', 'profiling contention-profiling', 'pprof needs Go; use `node --inspect` or `--cpu-prof`'),
  ...named('list', 'tls-curve-preferences', 'the server uses the default curves of Node.js'),
  ...named('boolean', 'permit-address-sharing', 'ports in TIME_WAIT are always reused'),
  ...named('number', 'max-connection-bytes-per-sec', 'bandwidth is not limited'),
  ...named('duration', 'log-flush-frequency', 'log lines are not buffered'),
  ...named('text', 'log-text-info-buffer-size log-json-info-buffer-size', 'log lines are not buffered'),
  ...named('boolean', 'log-text-split-stream log-json-split-stream', 'the whole log goes to one stream'),
  ...named('text', 'vmodule', '--log-level applies to all modules'),
  ...named('text', 'show-hidden-metrics-for-version', 'there are no hidden metrics'),
  ...named('list', 'disabled-metrics allow-metric-labels', 'all metrics are always served'),
  ...named('text', 'allow-metric-labels-manifest', 'all metrics are always served'),
  ...named(
    'duration',
    'coordinated-leadership-lease-duration coordinated-leadership-renew-deadline coordinated-leadership-retry-period',
    'controllers elect their leader with their own Lease',
  ),
  ...named(
    'number',
    'audit-log-truncate-max-batch-size audit-webhook-truncate-max-batch-size',
    'a batch is limited only by its number of events',
  ),
  ...named('number', 'kubelet-read-only-port', 'the server reads the kubelet port from the Node status'),
];

const refused: readonly ForeignFlag[] = [
  ...named('text', 'storage-backend', 'the store speaks etcd v3', ['', 'etcd3']),
  ...named('text', 'storage-media-type', 'objects are stored as JSON', ['application/json']),
  ...named('list', 'etcd-servers-overrides', 'all objects are in one store', empty),
  ...named('boolean', 'permit-port-sharing', 'two processes on one port would split the clients between them', off),
  ...named('boolean', 'disable-http2-serving', 'clients can choose HTTP/1.1 themselves', off),
  ...named('boolean', 'enable-logs-handler', 'the server does not serve log files of its host', off),
  ...named('text', 'tracing-config-file', 'there is no tracing', empty),
  ...named('text', 'debug-socket-path', 'pprof needs Go; use `node --inspect`', empty),
  ...named('list', 'min-compatibility-version', 'the server cannot emulate other versions', empty),
  ...named(
    'boolean',
    'emulation-forward-compatible runtime-config-emulation-forward-compatible',
    'the server cannot emulate other versions',
    off,
  ),
  ...named(
    'text',
    'peer-ca-file peer-advertise-ip peer-advertise-port',
    'every server serves the whole API itself',
    empty,
  ),
  ...named('text', 'endpoint-reconciler-type', 'the servers maintain the endpoints with leases', ['', 'lease']),
  ...named('number', 'kubernetes-service-node-port', 'the "kubernetes" Service is always of type ClusterIP', ['0']),
  ...named(
    'text',
    'service-account-signing-endpoint',
    'tokens are signed with --service-account-signing-key-file',
    empty,
  ),
  ...named('text', 'authorization-policy-file', 'use RBAC instead', empty),
];

const notYet = 'this is not implemented yet';
/** Features that Kuorum lacks. Except for `allow-privileged`, a flag is accepted only if it turns its feature off. */
const missing: readonly ForeignFlag[] = [
  ...named('list', 'cors-allowed-origins', notYet, empty),
  ...named('boolean', 'shutdown-send-retry-after', notYet, off),
  ...named('boolean', 'allow-privileged', notYet),
];

export const foreignFlags: readonly ForeignFlag[] = [...accepted, ...refused, ...missing];
