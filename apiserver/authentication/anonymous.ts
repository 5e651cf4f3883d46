/** Requests without credentials: from `system:anonymous` if that is allowed, otherwise refused. */
export interface AnonymousSettings {
  readonly enabled: boolean;
  /** the paths that allow anonymous requests, exactly; default: all. Permissions still apply */
  readonly paths?: readonly string[];
}

/** The paths for health and version, including all paths below them. */
const openRoots: readonly string[] = ['/livez', '/readyz', '/healthz', '/version'];

export type AllowsAnonymous = (path: string) => boolean;

/** Without settings, anonymous requests can read only health and version. */
export function anonymousPolicy(settings: AnonymousSettings | undefined): AllowsAnonymous {
  if (settings === undefined) return (path) => openRoots.some((root) => path === root || path.startsWith(`${root}/`));
  if (!settings.enabled) return () => false;
  const { paths } = settings;
  return paths === undefined ? () => true : (path) => paths.includes(path);
}
