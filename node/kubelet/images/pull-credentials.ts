/** Finds the credentials for an image in a pod's pull secrets, by the rules of Docker's configuration file. */
import { splitImageName } from '../../../base/text/image-name.ts';
import { compareText } from '../../../api/meta/go-text.ts';
import { decodeShape, type Decoded, type Shape } from '../../../base/json-shape.ts';
import type { Secret } from '../../../api/types/core-v1.ts';
import type { AuthConfig } from '../../cri/types.ts';
import { secretData } from '../sources/pod-sources.ts';

/** `auth` is `username:password` in base64, and overrides the other two. */
const loginShape = { username: 'string', password: 'string', auth: 'string' } as const;
type Login = Decoded<typeof loginShape>;
type Logins = Readonly<Record<string, Login>>;

/** Returns the full name without a tag: `docker.io/library/nginx` for `nginx:1`. */
export function repositoryOf(image: string): string {
  const [named = ''] = image.split('@');
  const { registry, repository } = splitImageName(named.replace(/:[^/:]*$/, ''));
  return `${registry}/${repository}`;
}

/** Reads the logins from `.dockerconfigjson` or the legacy `.dockercfg`. Errors never include the secret's data. */
function loginsOf(secret: Secret): Logins {
  const data = secretData(secret);
  const parse = <const S extends Shape>(key: string, shape: S): Decoded<S> => {
    try {
      return decodeShape(JSON.parse(data.get(key)?.toString() || '{}'), shape);
    } catch (error) {
      const problem = error instanceof SyntaxError ? 'is not valid JSON' : 'has a value of the wrong type';
      // oxlint-disable-next-line preserve-caught-error -- the cause may quote the secret
      throw new Error(`pull secret "${secret.metadata?.name}": ${key} ${problem}`);
    }
  };
  const logins = { '*': loginShape };
  return parse('.dockerconfigjson', { auths: logins }).auths ?? parse('.dockercfg', logins);
}

interface Server {
  /** the dot-separated parts of the host name; each may contain wildcards */
  readonly names: readonly string[];
  readonly port: string;
  readonly path: string;
}

/**
 * Returns `index.docker.io` for `https://index.docker.io/v1/`, because a registry's API version is not part of an image
 * path.
 */
const keyOf = (server: string): string =>
  server
    .replace(/^https?:\/\//, '')
    .replace(/^([^/]*)\/v[12](?=\/)/, '$1')
    .replace(/^([^/]*)\/$/, '$1');

function parts(key: string): Server {
  const slash = key.indexOf('/');
  const host = slash < 0 ? key : key.slice(0, slash);
  const port = /:(\d+)$/.exec(host)?.[1] ?? '';
  return {
    names: host.slice(0, host.length - (port === '' ? 0 : port.length + 1)).split('.'),
    port,
    path: slash < 0 ? '' : key.slice(slash),
  };
}

/** `*` matches any string and `?` any character. Backtracks only to the last `*`, to avoid exponential time. */
export function matchesWildcards(pattern: string, text: string): boolean {
  let at = 0;
  let i = 0;
  let star = -1;
  let starAt = 0;
  while (i < text.length) {
    if (pattern[at] === '*') {
      star = at++;
      starAt = i;
    } else if (pattern[at] === '?' || pattern[at] === text[i]) {
      at++;
      i++;
    } else if (star >= 0) {
      at = star + 1;
      i = ++starAt;
    } else return false;
  }
  return /^\**$/.test(pattern.slice(at));
}

function isFor(key: string, repository: string): boolean {
  const server = parts(key);
  const image = parts(repository);
  return (
    server.port === image.port &&
    server.names.length === image.names.length &&
    image.path.startsWith(server.path) &&
    server.names.every((name, i) => matchesWildcards(name, image.names[i] ?? ''))
  );
}

function authOf({ username, password, auth }: Login): AuthConfig {
  if (!auth) return { username, password };
  const text = Buffer.from(auth, 'base64').toString();
  const colon = text.indexOf(':');
  if (colon < 0) throw new Error('unable to parse auth field, must be formatted as base64(username:password)');
  return { username: text.slice(0, colon), password: text.slice(colon + 1).replace(/(?<!\0)\0+$/, '') };
}

/**
 * Returns the credentials for an image, most specific first. Returns all matches, as some logins may be outdated. Omits
 * `serverAddress`, because runtimes require it to equal the registry's host, and Docker Hub logins use another host.
 */
export function credentialsFor(image: string, secrets: readonly Secret[]): AuthConfig[] {
  const logins = secrets.flatMap((secret) =>
    Object.entries(loginsOf(secret)).map(([server, login]) => ({ key: keyOf(server), login })),
  );
  const repository = repositoryOf(image);
  const found = logins.filter(({ key }) => isFor(key, repository)).sort((a, b) => compareText(b.key, a.key));
  const isDockerHub = repository.startsWith('docker.io/');
  const all = found.length > 0 || !isDockerHub ? found : logins.filter(({ key }) => key === 'index.docker.io');
  return all.map(({ login }) => authOf(login));
}
