import { hash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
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

/** Hashes of the files' contents, by path. */
export type FileHashes = Readonly<Record<string, string>>;

function hashEntry(path: string): [string, string][] {
  try {
    // reading a pipe would use up its content
    return statSync(path).isFile() ? [[path, hash('sha256', readFileSync(path))]] : [];
  } catch {
    return []; // the replica reports a file that it cannot read
  }
}

/** Returns the hashes of the files that cluster.yaml names and that a replica reads only at its start. */
export function startFileHashes({ flags, otlp, schedulerConfig, cloud }: ClusterConfig): FileHashes {
  const apiServer = flags['kube-apiserver'];
  const reloadsKeys = goBoolean(String(apiServer['encryption-provider-config-automatic-reload']));
  const names = reloadsKeys ? apiServerFlags : [...apiServerFlags, 'encryption-provider-config'];
  const ofFlags = [...names.map((name) => apiServer[name]), flags['kube-scheduler']['config']];
  const paths = [...ofFlags.flatMap((value) => value ?? []), otlp.auditPolicy, schedulerConfig, cloud];
  return Object.fromEntries(paths.filter(isAbsolute).flatMap(hashEntry));
}
