import { existsSync, readFileSync } from 'node:fs';
import { hostPort } from '../base/net/host-port.ts';
import type { ClientConfig } from './types.ts';

const folder = '/var/run/secrets/kubernetes.io/serviceaccount';

/** Returns the configuration for programs in a pod, with its service account; undefined outside of pods. */
export function inClusterConfig(environment: NodeJS.ProcessEnv): ClientConfig | undefined {
  const host = environment['KUBERNETES_SERVICE_HOST'];
  const port = environment['KUBERNETES_SERVICE_PORT'] ?? '443';
  const tokenFile = `${folder}/token`;
  if (host === undefined || !existsSync(tokenFile)) return undefined;
  return {
    servers: [`https://${hostPort(host, port)}`],
    ca: readFileSync(`${folder}/ca.crt`, 'utf8'),
    token: readFileSync(tokenFile, 'utf8').trim(),
    tokenFile,
  };
}

/** Returns the namespace of the pod in which this program runs, as kubectl finds it. */
export function inClusterNamespace(environment: NodeJS.ProcessEnv): string {
  const file = `${folder}/namespace`;
  return environment['POD_NAMESPACE'] || (existsSync(file) && readFileSync(file, 'utf8').trim()) || 'default';
}
