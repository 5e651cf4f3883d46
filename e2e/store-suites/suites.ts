/** A Go test suite of etcd or Kubernetes. `npm run peers` compiles it to a test binary. */
export interface Suite {
  readonly program: string;
  /** the folder of the tests' Go package, in which they run; relative to the parent of the program's `bin` folder */
  readonly folder: string;
  /** matches the names of the Go files whose tests are run */
  readonly files: RegExp;
  /** true if a flag must tell the suite where the `etcd` binary is; otherwise the suite searches PATH */
  readonly takesBinDir: boolean;
  readonly env?: Readonly<Record<string, string>>;
  /** a `NAME=value` that our `etcd` wrapper sets, because etcd's tests do not pass their environment to members */
  readonly memberEnv?: string;
  /** tests that cannot pass; docs/internals/store-suites.md gives the reasons */
  readonly known: readonly string[];
}

export const suites: Readonly<Record<string, Suite>> = {
  common: {
    program: 'etcd-common.test',
    folder: 'etcd-tests/common',
    files: /^(?!integration_|unit_).*_test\.go$/,
    takesBinDir: true,
    env: { E2E_TEST_MINIMAL: 'true' },
    known: ['TestKVGetStream', 'TestVerifyHashKVAfterCompactAndDefrag', 'TestAuthAlarm', 'TestAuthority'],
  },
  ctl: {
    program: 'etcd-e2e.test',
    folder: 'etcd-tests/e2e',
    files: /^ctl_v3.*_test\.go$/,
    takesBinDir: true,
    known: [
      'TestCtlV3SnapshotVersion',
      'TestClusterVersion',
      'TestCtlV3DefragOffline',
      'TestRestoreCompactionRevBump',
      'TestBreakConsistentIndexNewerThanSnapshot',
    ],
  },
  robustness: {
    program: 'etcd-robustness.test',
    folder: 'etcd-tests/robustness',
    files: /^main_test\.go$/,
    takesBinDir: true,
    memberEnv: 'KUORUM_EXPORT_ETCD_WAL=1',
    known: [],
  },
  kubernetes: {
    program: 'kubernetes-storage.test',
    folder: 'apiserver-tests/pkg/storage/etcd3',
    files: /^(store|watcher|compact)_test\.go$/,
    takesBinDir: false,
    known: [],
  },
};
