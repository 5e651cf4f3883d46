/**
 * Durations come from the monotonic clock (docs/internals/time.md). Any file may read the wall clock for a timestamp.
 * Other uses are allowed only in the files and folders listed here.
 */

/** These files only store or display the time, or use it in a name. */
const stamps = [
  'apiserver/audit/audit-record.ts',
  'apiserver/create-',
  'apiserver/dispatch.ts',
  'apiserver/endpoints/',
  'apiserver/flowcontrol/dangling-schemas.ts',
  'apiserver/health/',
  'apiserver/objects/',
  'apiserver/transport/',
  'apiserver/usage/',
  'base/metrics/',
  'client/events.ts',
  'cli/commands/why.ts',
  'cli/logs/',
  'cli/recording/',
  'cluster/components/log-export/',
  'dashboard/',
  'diagnosis/',
  'library/testkit/object-server.ts',
  'node/fleet/fleet.ts',
  'node/fleet/served-node.ts',
  'node/kubelet/history/',
  'node/kubelet/housekeeping/log-rotation.ts',
  'node/kubelet/kubelet-reports.ts',
  'node/kubelet/node-kubelet.ts',
  'node/kubelet/server/',
  'node/kubelet/stats/',
  'node/proxy/service-proxy.ts',
  'node/runtime/container/containers.ts',
  'node/runtime/oci-container-runtime.ts',
  'node/runtime/pod/sandboxes.ts',
  'raft/runtime/leadership/leader-history.ts',
  'store/etcd/services/cluster-service.ts',
];

/**
 * These files compare the wall clock with dates: for schedules, for the validity of tokens and certificates, and for
 * clean-ups by age, where a delay does no harm.
 */
const dates = [
  'apiserver/audit/file-sink.ts',
  'apiserver/election/',
  'apiserver/registry/service-addresses/',
  'apiserver/server.ts',
  'apiserver/storage-versions/',
  'base/crypto/certificate.ts',
  'cli/components/kubelet-identity.ts',
  'cli/doctor/',
  'client/exec-credential.ts',
  'client/oidc-credential.ts',
  'cluster/link/',
  'cluster/machines/',
  'cluster/members/changes/',
  'cluster/members/status/',
  'cluster/state/pki/',
  'controllers/manager/bootstrap-signer/',
  'controllers/manager/cronjob/',
  'controllers/manager/csr-',
  'controllers/manager/legacy-token-cleaner/',
  'controllers/manager/pod-certificate-cleaner/',
  'controllers/manager/pool-status/',
  'controllers/manager/resourcequota/quota-usage.ts',
  'controllers/manager/storage-version-migration/',
  'controllers/manager/token-cleaner/',
  'controllers/scheduler/devices/',
  'controllers/scheduler/note-decision.ts',
  'node/images/image-records.ts',
  'node/images/lease.ts',
  'node/images/leftovers.ts',
  'node/kubelet/certificates/',
  'node/kubelet/sources/',
  'store/etcd/auth/jwt-tokens.ts',
  'wire/grpc/tls-files.ts',
];

/**
 * These files compare the wall clock with stored times. When the clock jumps, StoredTimes or the file's own code
 * adjusts those times.
 */
const corrected = [
  'base/time/stored-times.ts',
  'cluster/plan/objects/drain-nodes.ts',
  'controllers/manager/daemonset/controller.ts',
  'controllers/manager/deployment/controller.ts',
  'controllers/manager/device-taint-eviction/controller.ts',
  'controllers/manager/disruption-budget/',
  'controllers/manager/horizontal-pod-autoscaling/controller.ts',
  'controllers/manager/job/controller.ts',
  'controllers/manager/replicaset/controller.ts',
  'controllers/manager/service-cidr/controller.ts',
  'controllers/manager/statefulset/controller.ts',
  'controllers/manager/taint-eviction/controller.ts',
  'controllers/manager/ttl-after-finished/controller.ts',
  'node/fleet/fleet-pods.ts',
  'node/kubelet/deleted-logs/deleted-logs.ts',
  'node/kubelet/pods/pod-observer.ts',
  'node/kubelet/pods/pod-workers.ts',
  'node/kubelet/pods/status-reporter.ts',
  'node/kubelet/probes/probe-manager.ts',
  'node/simulator/container-times.ts',
];

/** These files align periodic work across processes. A clock jump delays that work by about one period at most. */
const phases = ['client/lease-witness.ts', 'node/kubelet/node/node-agent.ts'];

/** These files may add a duration to the wall clock, to get a date for a schedule, other code or another process. */
const makeDates = [
  'base/time/wall-clock-shift.ts',
  'cli/backup/backup-schedule.ts',
  'cluster/machines/',
  'store/etcd/auth/jwt-tokens.ts',
  'wire/grpc/tls-files.ts',
  'store/etcd/client/etcd-calls.ts',
  'wire/grpc/grpc-js-client.ts',
];

const readers = [...stamps, ...dates, ...corrected, ...phases, ...makeDates];
const isAmong = (prefixes: readonly string[], file: string): boolean =>
  prefixes.some((prefix) => file.startsWith(prefix));

const reading = String.raw`(?:[\w.#]*[cC]locks?\.nowMs\(\)|machineTimeMs\([\w.#]+\)|Date\.now\(\))`;
const timestamp = new RegExp(String.raw`(?:rfc3339(?:Micro)?|new Date)\(${reading}\)`, 'g');
const anyReading = new RegExp(String.raw`${reading}|[cC]lock\.nowMs\b|\{[^}]*\bnowMs\b[^}]*\} = [\w.#]*[cC]lock;`);
/**
 * Matches code that measures a duration with the wall clock: it adds a delay to the time, or assigns the time to a
 * variable such as `start` or `deadline`.
 */
const duration = new RegExp(
  String.raw`${reading} \+ |\+ ${reading}|\b(?:const|let) (?:began|begin|start|started|since|deadline|due|until|retryAt)(?:Ms)? = ${reading}`,
);

/** Returns the problem if a line of shipped code misuses the wall clock; otherwise undefined. */
export function wallClockProblem(file: string, line: string): string | undefined {
  const rest = line.replace(timestamp, '');
  if (file === 'base/clock.ts' || !anyReading.test(rest)) return undefined;
  if (duration.test(rest) && !isAmong(makeDates, file))
    return 'measures a duration with the wall clock; use monotonicMs or elapsedMs';
  if (isAmong(readers, file)) return undefined;
  return 'reads the wall clock, which may jump; use monotonicMs, elapsedMs or StoredTimes, or list the file in tools/wall-clock-uses.ts';
}
