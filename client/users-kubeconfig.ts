import { existsSync } from 'node:fs';
import { messageOf } from '../base/message-of.ts';
import { environmentProxy } from '../base/net/environment-proxy.ts';
import { inClusterConfig, inClusterNamespace } from './in-cluster-config.ts';
import { connectionOf, KubeconfigError, readKubeconfig, type Kubeconfig } from './kubeconfig.ts';
import type { ClientConfig } from './types.ts';

export interface UsersCluster {
  readonly config: ClientConfig;
  /** the context's namespace */
  readonly namespace: string;
  /** the context's name; `in-cluster` for a pod's service account */
  readonly context: string;
}

const byName = <T extends { name: string }>(lists: readonly (readonly T[] | null | undefined)[]): T[] => {
  const merged = new Map<string, T>();
  for (const entry of lists.flatMap((list) => list ?? [])) if (!merged.has(entry.name)) merged.set(entry.name, entry);
  return [...merged.values()];
};

/** Merges kubeconfigs like kubectl: for each named entry, and for the current context, the first file wins. */
const mergeKubeconfigs = (configs: readonly Kubeconfig[]): Kubeconfig => ({
  'current-context': configs.map((config) => config['current-context']).find((name) => name),
  clusters: byName(configs.map(({ clusters }) => clusters)),
  contexts: byName(configs.map(({ contexts }) => contexts)),
  users: byName(configs.map(({ users }) => users)),
});

/** Without a `proxy-url`, the proxy comes from the environment. */
function withProxy(config: ClientConfig, environment: NodeJS.ProcessEnv): ClientConfig {
  const [server = ''] = config.servers;
  if (config.proxyUrl !== undefined || !URL.canParse(server)) return config;
  try {
    const proxyUrl = environmentProxy(new URL(server), environment);
    return proxyUrl === undefined ? config : { ...config, proxyUrl };
  } catch (error) {
    throw new KubeconfigError(messageOf(error), { cause: error });
  }
}

/**
 * Returns the cluster that kubectl would use with these files ($KUBECONFIG or ~/.kube/config), even if its credentials
 * come from an exec plugin. In a pod without a kubeconfig, returns the pod's own cluster. Errors are KubeconfigErrors.
 */
export function loadUsersCluster(
  paths: readonly string[],
  context?: string,
  environment: NodeJS.ProcessEnv = process.env,
): UsersCluster {
  const existing = paths.filter((path) => existsSync(path));
  const source = paths.join(', ');
  if (existing.length === 0) {
    const config = context === undefined ? inClusterConfig(environment) : undefined;
    if (config)
      return {
        config: withProxy(config, environment),
        namespace: inClusterNamespace(environment),
        context: 'in-cluster',
      };
    throw new KubeconfigError(`there is no kubeconfig: ${source} does not exist`);
  }
  const merged = mergeKubeconfigs(existing.map(readKubeconfig));
  const config = withProxy(connectionOf(merged, source, context, true), environment);
  const name = context ?? merged['current-context'] ?? '';
  const namespace = merged.contexts?.find((entry) => entry.name === name)?.context.namespace || 'default';
  return { config, namespace, context: name };
}
