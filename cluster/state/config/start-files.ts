import { existsSync, statSync } from 'node:fs';
import { isAbsolute } from 'node:path';
import { goBoolean } from '../../../base/text/go-flag-values.ts';
import type { ClusterConfig } from './config-schema.ts';

const apiServerFlags = [
  'admission-control-config-file',
  'audit-policy-file',
  'audit-webhook-config-file',
  'authentication-token-webhook-config-file',
  'authorization-webhook-config-file',
  'egress-selector-config-file',
  'oidc-ca-file',
  'service-account-key-file',
  'service-account-signing-key-file',
  'token-auth-file',
];

/** Modification times in ms, by path. */
export type FileTimes = Readonly<Record<string, number>>;

/** Returns the times of the files that cluster.yaml names and that a replica reads only at its start. */
export function startFileTimes({ flags, otlp, schedulerConfig, cloud }: ClusterConfig): FileTimes {
  const apiServer = flags['kube-apiserver'];
  const reloadsKeys = goBoolean(String(apiServer['encryption-provider-config-automatic-reload']));
  const names = reloadsKeys ? apiServerFlags : [...apiServerFlags, 'encryption-provider-config'];
  const ofFlags = [...names.map((name) => apiServer[name]), flags['kube-scheduler']['config']];
  const paths = [...ofFlags.flatMap((value) => value ?? []), otlp.auditPolicy, schedulerConfig, cloud];
  const existing = paths.filter((path) => isAbsolute(path) && existsSync(path));
  return Object.fromEntries(existing.map((path) => [path, statSync(path).mtimeMs]));
}
