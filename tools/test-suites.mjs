// Sorts test files into the suites `quick` (npm test), `long`, `slow` and `peers` (npm run test:long, and so on).
// CI runs all but `peers`, whose tests need programs that CI does not install.
// `quick` must end within five minutes on two cores, and tests one realistic use of every feature.

/** End-to-end tests belong to the suite `long`, except these. */
export const quickEndToEnd = [
  'chaos/short.e2e',
  'e2e/api/streams',
  'e2e/api/zero-values',
  'e2e/cli/help',
  'e2e/cli/manual',
  'e2e/cli/up',
  'e2e/dashboard/dashboard',
  'e2e/etcd/etcd3-client',
  'e2e/etcd/gateway-curl',
  'e2e/library/snapshots',
  'e2e/node/pods-and-api',
  'e2e/security/security',
];

/**
 * Tests that are not end-to-end belong to `quick`, except these files and folders: randomized tests, tests with
 * misbehaving clients or servers, and variants of a quick test.
 */
export const longUnits = [
  'api/cel/checking/checker',
  'apiserver/admission/webhook/connections',
  'apiserver/authentication/client-certificates',
  'apiserver/authorization/outside-authorities',
  'apiserver/authorization/recorded-verdicts',
  'apiserver/clients',
  'apiserver/egress/',
  'apiserver/endpoints/verbs/long-lists',
  'apiserver/exchanges',
  'apiserver/hostile-input',
  'apiserver/openapi/custom-openapi',
  'apiserver/storage/etcd-channel',
  'apiserver/storage/etcd-client',
  'apiserver/storage/etcd-endpoints',
  'apiserver/storage/external-store',
  'apiserver/storage/shared-leases',
  'apiserver/storage/store-limits',
  'apiserver/testing/',
  'apiserver/transport/',
  'cluster/balancer/balancer',
  'cluster/plan/model',
  'controllers/manager/clock-jumps',
  'controllers/manager/daemonset/promises',
  'controllers/manager/deployment/promises',
  'controllers/manager/job/promises',
  'controllers/manager/replicaset/promises',
  'controllers/manager/statefulset/promises',
  'controllers/scheduler/indexed-decisions',
  'node/kubelet/clock-jumps',
  'node/kubelet/containers/user-namespace-oci',
  'node/kubelet/node/node-care-oci',
  'node/kubelet/runtime/oci-in-process',
  'node/kubelet/volumes/block-volume-oci',
  'node/kubelet/volumes/csi/csi-calls',
  'node/proxy/follows-api',
  'node/proxy/random-changes',
  'node/runtime/server',
  'node/runtime/user-namespace',
  'raft/core/random-group',
  'raft/runtime/node-faults',
  'sim/bugs/',
  'sim/run/',
  'sim/simulator/auth',
  'sim/simulator/wal-on-sim-disk',
  'store/backend/level-space',
  'store/etcd/auth/',
  'store/etcd/backup/backup',
  'store/etcd/client-port/',
  'store/etcd/gateway/',
  'store/etcd/member/kill',
  'store/etcd/member/member-removal',
  'store/etcd/verify/verify-directory',
  'store/mvcc/model',
  'tools/new-kind',
  'wire/grpc/frames/grpc-server',
];

/** These files wait for most of a minute or longer. They start early, so that no CPU is idle at the end of a run. */
export const waitingTests = [
  'e2e/security/certificate-renewal',
  'node/kubelet/node/node-care-oci',
  'node/kubelet/runtime/oci-in-process',
  'node/runtime/user-namespace',
];

/** These files run only on Linux. They unpack images with GNU tar, or read the mounts from /proc. */
export const linuxOnly = [
  'cli/images/image-actions',
  'node/images/damaged-store',
  'node/images/hello/hello-image',
  'node/images/image-pull',
  'node/images/image-store',
  'node/images/lower-links',
  'node/images/pull-socket',
  'node/images/registry/proxy',
  'node/images/registry/registry-client',
  'node/images/unpack',
  'node/runtime/container/image-folders',
  'node/runtime/hiding/guard-mounts',
];

/** True for tests that start whole clusters from `dist/`. */
export const isEndToEnd = (file) => file.startsWith('e2e/') || file.endsWith('.e2e.test.ts');

/** Whether an entry of the lists above names `file` or one of its folders. */
export const names = (entry, file) => (entry.endsWith('/') ? file.startsWith(entry) : file === `${entry}.test.ts`);

export const waitsLong = (file) => waitingTests.some((entry) => names(entry, file));

export const needsLinux = (file) => linuxOnly.some((entry) => names(entry, file));

/** @param file a path from the project's root */
export function suiteOf(file) {
  if (file.endsWith('.peers.test.ts')) return 'peers';
  if (file.endsWith('.slow.test.ts')) return 'slow';
  if (isEndToEnd(file)) return quickEndToEnd.some((entry) => names(entry, file)) ? 'quick' : 'long';
  return longUnits.some((entry) => names(entry, file)) ? 'long' : 'quick';
}
