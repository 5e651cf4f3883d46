import { commonForeignFlags, withoutEffect, type ForeignFlag } from '../flags/foreign-flag.ts';

const noPort = 'this process does not listen on any port';
const alwaysConcurrent = 'each controller works on several objects at a time';

/**
 * Flags of cloud-controller-manager that `kuorum cloud-controller-manager` accepts without effect, so that manifests
 * written for other cloud controller managers work.
 */
export const foreignCloudFlags: readonly ForeignFlag[] = [
  ...withoutEffect('the provider reads its own settings', 'text', 'cloud-config', 'external-cloud-volume-plugin'),
  ...withoutEffect('the provider decides whether it needs a cluster ID', 'boolean', 'allow-untagged-cloud'),
  ...withoutEffect(alwaysConcurrent, 'number', 'concurrent-node-syncs', 'concurrent-node-status-updates'),
  ...withoutEffect(alwaysConcurrent, 'number', 'concurrent-node-lifecycle-syncs', 'concurrent-service-syncs'),
  ...withoutEffect('controllers react to each change immediately', 'duration', 'node-sync-period', 'min-resync-period'),
  ...withoutEffect('all controllers start at once', 'duration', 'controller-start-interval'),
  ...withoutEffect('all controllers use --kubeconfig', 'boolean', 'use-service-account-credentials'),
  ...withoutEffect('leader migration is not supported', 'boolean', 'enable-leader-migration'),
  ...withoutEffect('leader migration is not supported', 'text', 'leader-migration-config'),
  ...withoutEffect('there is no profiler', 'boolean', 'profiling', 'contention-profiling'),
  ...withoutEffect(
    noPort,
    'text',
    'bind-address',
    'cert-dir',
    'tls-cert-file',
    'tls-private-key-file',
    'client-ca-file',
  ),
  ...withoutEffect(noPort, 'text', 'authentication-kubeconfig', 'authorization-kubeconfig', 'tls-cipher-suites'),
  ...withoutEffect(
    noPort,
    'text',
    'tls-min-version',
    'authorization-always-allow-paths',
    'requestheader-client-ca-file',
  ),
  ...withoutEffect(noPort, 'number', 'secure-port', 'http2-max-streams-per-connection'),
  ...withoutEffect(noPort, 'boolean', 'authentication-skip-lookup', 'authentication-tolerate-lookup-failure'),
  ...withoutEffect('the lock is a Lease in kube-system', 'text', 'leader-elect-resource-lock'),
  ...withoutEffect('the lock is a Lease in kube-system', 'text', 'leader-elect-resource-namespace'),
  ...commonForeignFlags,
];
