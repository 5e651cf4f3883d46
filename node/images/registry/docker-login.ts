import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { decodeShape, type Decoded } from '../../../base/json-shape.ts';
import { timeoutSignal } from '../../../base/time/timeout.ts';
import type { PullAuth } from './settings.ts';

/** The credentials in Docker's configuration. Podman uses the same format. */
const dockerConfig = {
  auths: { '*': { auth: 'string', identitytoken: 'string', registrytoken: 'string' } },
  /** the helper program for each registry */
  credHelpers: { '*': 'string' },
  /** the helper program for registries that are not in `credHelpers` */
  credsStore: 'string',
} as const;
type DockerConfig = Decoded<typeof dockerConfig>;

export interface UserLogin {
  /** the file or environment variable that has the login, for messages */
  readonly source: string;
  readonly auth: PullAuth;
}

/** The key under which Docker stores the login for Docker Hub, whichever host name an image uses. */
const dockerHubKey = 'https://index.docker.io/v1/';
/** Long enough for helpers that ask the user for a password. */
const helperTimeoutMs = 60_000;

/** Reads the configuration. Errors are ignored, because a pull may succeed without a login. */
function parsed(text: string): DockerConfig {
  try {
    return decodeShape(JSON.parse(text), dockerConfig);
  } catch {
    return {};
  }
}

/** Turns a key of `auths` into a prefix of image names: `https://ghcr.io/v2/` → `ghcr.io`. */
const repositoryOf = (key: string): string =>
  key
    .replace(/^https?:\/\//, '')
    .replace(/\/(v[12]\/?)?$/, '')
    .replace(/^(index|registry-1)\.docker\.io$/, 'docker.io');

function loginIn({ auths = {} }: DockerConfig, repository: string): PullAuth | undefined {
  const matches = Object.entries(auths)
    .map(([key, login]) => ({ prefix: repositoryOf(key), login }))
    .filter(({ prefix }) => `${repository}/`.startsWith(`${prefix}/`))
    .sort((a, b) => b.prefix.length - a.prefix.length);
  for (const { login } of matches) {
    const { auth, identitytoken: identityToken, registrytoken: registryToken } = login;
    if (auth || identityToken || registryToken) {
      return {
        ...(auth && { auth }),
        ...(identityToken && { identityToken }),
        ...(registryToken && { registryToken }),
      };
    }
  }
  return undefined;
}

/** Gets a login from the credential helper `docker-credential-NAME`. Undefined if the helper fails or has none. */
async function askHelper(name: string, key: string): Promise<PullAuth | undefined> {
  const child = spawn(`docker-credential-${name}`, ['get'], {
    stdio: ['pipe', 'pipe', 'ignore'],
    signal: timeoutSignal(helperTimeoutMs),
  });
  child.stdin.on('error', () => {});
  child.stdin.end(key);
  try {
    const [output, [code]] = await Promise.all([text(child.stdout), once(child, 'close')]);
    if (code !== 0) return undefined;
    const { Username = '', Secret = '' } = decodeShape(JSON.parse(output), { Username: 'string', Secret: 'string' });
    return Username === '<token>' ? { identityToken: Secret } : { username: Username, password: Secret };
  } catch {
    return undefined;
  }
}

async function loginFrom(config: DockerConfig, registry: string, repository: string): Promise<PullAuth | undefined> {
  const key = registry === 'docker.io' ? dockerHubKey : registry;
  const helper = config.credHelpers?.[key] ?? config.credHelpers?.[registry] ?? config.credsStore;
  const login = helper ? await askHelper(helper, key) : undefined;
  return login ?? loginIn(config, `${registry}/${repository}`);
}

/** Returns the credentials that `docker login` or `podman login` has stored for a repository. */
export async function userLogin(
  registry: string,
  repository: string,
  environment: NodeJS.ProcessEnv = process.env,
): Promise<UserLogin | undefined> {
  const { DOCKER_AUTH_CONFIG, DOCKER_CONFIG, REGISTRY_AUTH_FILE, XDG_RUNTIME_DIR, HOME = homedir() } = environment;
  const fromVariable = loginIn(parsed(DOCKER_AUTH_CONFIG || '{}'), `${registry}/${repository}`);
  if (fromVariable !== undefined) return { source: 'DOCKER_AUTH_CONFIG', auth: fromVariable };
  const files = [
    join(DOCKER_CONFIG || join(HOME, '.docker'), 'config.json'),
    REGISTRY_AUTH_FILE || (XDG_RUNTIME_DIR ? join(XDG_RUNTIME_DIR, 'containers/auth.json') : ''),
    join(HOME, '.config/containers/auth.json'),
  ];
  for (const source of files) {
    const text = source === '' ? undefined : await readFile(source, 'utf8').catch(() => undefined);
    const auth = text === undefined ? undefined : await loginFrom(parsed(text), registry, repository);
    if (auth !== undefined) return { source, auth };
  }
  return undefined;
}
