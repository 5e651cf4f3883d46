import { lookupTable } from '../../../base/lookup-table.ts';
import type { ImageReference } from '../reference.ts';
import type { HostSettings, RegistryHosts } from './hosts-file.ts';

/** The credentials of a pull, as in CRI's AuthConfig. */
export interface PullAuth {
  readonly username?: string;
  readonly password?: string;
  /** `username:password` in base64, as in Docker's configuration */
  readonly auth?: string;
  /** a refresh token, which is exchanged for an access token */
  readonly identityToken?: string;
  /** an access token */
  readonly registryToken?: string;
}

export interface Endpoint {
  /** the root URL of the registry's API; it ends with a slash, usually with `/v2/` */
  readonly base: URL;
  readonly auth: PullAuth | undefined;
  /** the `note` of the user's saved login, for error messages */
  readonly loginNote?: string;
  readonly allowsPlainHttp: boolean;
  readonly connection: Omit<HostSettings, 'base' | 'resolvesTags'>;
  readonly isMirror: boolean;
  /** for a mirror: the name of the registry that it mirrors, which requests pass in the parameter `ns` */
  readonly namespace: string | undefined;
}

/** Docker Hub's API host differs from its name in image references. */
const hosts = lookupTable({ 'docker.io': 'registry-1.docker.io' });

export const isLoopback = ({ hostname }: URL): boolean =>
  hostname === 'localhost' ||
  hostname.endsWith('.localhost') ||
  hostname === '[::1]' ||
  /^127\.\d+\.\d+\.\d+$/.test(hostname);

/** Returns the endpoints to try for an image, mirrors first. Mirrors do not get the pull's credentials. */
export function endpointsOf(
  { registry, digest }: Pick<ImageReference, 'registry' | 'digest'>,
  { mirrors, server }: RegistryHosts,
  auth?: PullAuth,
): Endpoint[] {
  const configured = (base: URL, connection: HostSettings, isMirror: boolean): Endpoint => ({
    base,
    auth: isMirror ? undefined : auth,
    allowsPlainHttp: base.protocol === 'http:' || isLoopback(base),
    connection,
    isMirror,
    namespace: base.host === (hosts[registry] ?? registry) ? undefined : registry,
  });
  const asked = mirrors.filter(({ resolvesTags }) => resolvesTags || digest !== undefined);
  const first = asked.flatMap((mirror) => (mirror.base === undefined ? [] : [configured(mirror.base, mirror, true)]));
  if (server.base !== undefined) return [...first, configured(server.base, server, false)];
  const secure = new URL(`https://${hosts[registry] ?? registry}/v2/`);
  if (!isLoopback(secure)) return [...first, configured(secure, server, false)];
  // most registries on loopback use plain HTTP, so try that first.
  // For HTTPS, skip certificate verification, because such registries rarely have a trusted certificate
  const plain = new URL(secure.href.replace('https:', 'http:'));
  const unverified = { ...server, skipsVerification: true };
  return [...first, configured(plain, server, false), configured(secure, unverified, false)];
}
