import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { lookupTable } from '../../../base/lookup-table.ts';
import { undefinedIfMissing } from '../../../base/files/is-missing.ts';
import { messageOf } from '../../../base/message-of.ts';
import { decodeShape, type Decoded } from '../../../base/json-shape.ts';
import { timeoutSignal } from '../../../base/time/timeout.ts';
import { spawn } from '../../../base/system/spawn.ts';
import type { PullAuth } from './settings.ts';

/** The credentials in Docker's configuration. Podman uses the same format. */
const dockerConfig = {
  auths: {
    '*': { auth: 'string', username: 'string', password: 'string', identitytoken: 'string', registrytoken: 'string' },
  },
  /** the helper program for each registry */
  credHelpers: { '*': 'string' },
  /** the helper program for registries that are not in `credHelpers` */
  credsStore: 'string',
} as const;
type DockerConfig = Decoded<typeof dockerConfig>;

export interface UserLogin {
  /** added to the error if a pull is denied: the login's source, or which login files and helpers failed */
  readonly note: string;
  readonly auth: PullAuth | undefined;
}

/** The key under which Docker stores the login for Docker Hub, whichever host name an image uses. */
const dockerHubKey = 'https://index.docker.io/v1/';
/** Long enough for helpers that ask the user for a password. */
const helperTimeoutMs = 60_000;
/** A helper prints this if it has no login for a registry. */
const noLoginAnswer = 'credentials not found in native keychain';

/** The error for invalid JSON does not quote the text, which has passwords. */
function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text.trim() || '{}'); // `trim` also removes a byte order mark
  } catch {
    throw new Error('it is not JSON');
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
    const { auth, username, password = '', identitytoken: identityToken, registrytoken: registryToken } = login;
    if (auth || username || identityToken || registryToken) {
      return {
        ...(auth ? { auth } : username && { username, password }),
        ...(identityToken && { identityToken }),
        ...(registryToken && { registryToken }),
      };
    }
  }
  return undefined;
}

/** Gets a login from a credential helper. Returns undefined if it has none, and throws if it fails. */
async function askHelper(program: string, key: string): Promise<PullAuth | undefined> {
  const child = spawn(program, ['get'], {
    stdio: ['pipe', 'pipe', 'ignore'],
    signal: timeoutSignal(helperTimeoutMs),
  });
  child.stdin.on('error', () => {});
  child.stdin.end(key);
  const [output, [code]] = await Promise.all([text(child.stdout), once(child, 'close')]);
  if (output.trim() === noLoginAnswer) return undefined;
  if (code !== 0) throw new Error(`exit code ${code}`);
  const { Username = '', Secret = '' } = decodeShape(jsonOf(output), { Username: 'string', Secret: 'string' });
  return Username === '<token>' ? { identityToken: Secret } : { username: Username, password: Secret };
}

/** Adds to `problems` if a helper fails, and then uses the file's own login. */
async function loginFrom(
  config: DockerConfig,
  registry: string,
  repository: string,
  problems: string[],
): Promise<PullAuth | undefined> {
  const key = registry === 'docker.io' ? dockerHubKey : registry;
  const helpers = lookupTable(config.credHelpers ?? {});
  const helper = helpers[key] ?? helpers[registry] ?? config.credsStore;
  const program = `docker-credential-${helper}`;
  const report = (error: unknown): undefined => void problems.push(`${program} failed: ${messageOf(error)}`);
  const login = helper ? await askHelper(program, key).catch(report) : undefined;
  return login ?? loginIn(config, `${registry}/${repository}`);
}

/**
 * Returns the credentials that `docker login` or `podman login` has stored for a repository. An invalid or
 * unreadable file is skipped, because the pull may succeed without a login.
 */
export async function userLogin(
  registry: string,
  repository: string,
  environment: NodeJS.ProcessEnv = process.env,
): Promise<UserLogin | undefined> {
  const variable = 'DOCKER_AUTH_CONFIG';
  const { DOCKER_CONFIG, REGISTRY_AUTH_FILE, XDG_RUNTIME_DIR, HOME = homedir() } = environment;
  const files = [
    join(DOCKER_CONFIG || join(HOME, '.docker'), 'config.json'),
    REGISTRY_AUTH_FILE || (XDG_RUNTIME_DIR ? join(XDG_RUNTIME_DIR, 'containers/auth.json') : ''),
    join(HOME, '.config/containers/auth.json'),
  ];
  const problems: string[] = [];
  for (const source of [variable, ...files]) {
    try {
      const text =
        source === variable ? environment[variable] : await readFile(source, 'utf8').catch(undefinedIfMissing);
      const config = decodeShape(jsonOf(text ?? ''), dockerConfig);
      const auth =
        source === variable
          ? loginIn(config, `${registry}/${repository}`)
          : await loginFrom(config, registry, repository, problems);
      if (auth !== undefined) return { note: `with the login in ${source}`, auth };
    } catch (error) {
      problems.push(`${source} is ignored: ${messageOf(error)}`);
    }
  }
  return problems.length === 0 ? undefined : { note: problems.join('; '), auth: undefined };
}
