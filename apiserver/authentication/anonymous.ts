/** Requests without credentials run as `system:anonymous` if that is allowed, and are refused otherwise. */
export interface AnonymousSettings {
  readonly enabled: boolean;
  /** the exact paths that allow anonymous requests; if omitted, all paths. Authorization still applies */
  readonly paths?: readonly string[];
}

/** Without `AnonymousSettings`, anonymous requests may read these paths and all paths below them. */
const openRoots: readonly string[] = ['/livez', '/readyz', '/healthz', '/version'];

/**
 * A node that joins with a bootstrap token reads this ConfigMap anonymously, to verify the server before it sends the
 * token.
 */
const clusterInfoPath = '/api/v1/namespaces/kube-public/configmaps/cluster-info';

export type AllowsAnonymous = (path: string) => boolean;

/**
 * Without `settings`, anonymous requests can read only health and version. If bootstrap tokens are enabled, they can
 * also read the cluster-info ConfigMap.
 */
export function anonymousPolicy(settings: AnonymousSettings | undefined, bootstrapTokens = false): AllowsAnonymous {
  const roots = bootstrapTokens ? [...openRoots, clusterInfoPath] : openRoots;
  if (settings === undefined) return (path) => roots.some((root) => path === root || path.startsWith(`${root}/`));
  if (!settings.enabled) return () => false;
  const { paths } = settings;
  return paths === undefined ? () => true : (path) => paths.includes(path);
}
