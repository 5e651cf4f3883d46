import { readFileSync } from 'node:fs';
import { dirname, isAbsolute, join } from 'node:path';
import { parseYamlDocuments } from '../api/codec/yaml.ts';
import { yamlText } from '../base/text/yaml-text.ts';
import { execCredential } from './exec-credential.ts';
import type { ExecSpec } from './exec-credential.ts';
import type { ClientConfig } from './types.ts';

interface Cluster {
  server?: string;
  'certificate-authority'?: string;
  'certificate-authority-data'?: string;
  'tls-server-name'?: string;
  'insecure-skip-tls-verify'?: boolean;
  'proxy-url'?: string;
}

interface User {
  'client-certificate'?: string;
  'client-certificate-data'?: string;
  'client-key'?: string;
  'client-key-data'?: string;
  token?: string;
  tokenFile?: string;
  as?: string;
  'as-uid'?: string;
  'as-groups'?: string[];
  'as-user-extra'?: Record<string, string[]>;
  exec?: ExecSpec;
  'auth-provider'?: unknown;
  username?: string;
  password?: string;
}

export interface Kubeconfig {
  'current-context'?: string;
  clusters?: { name: string; cluster: Cluster }[];
  contexts?: { name: string; context: { cluster?: string; user?: string; namespace?: string } }[];
  users?: { name: string; user: User }[];
}

export class KubeconfigError extends Error {
  override name = 'KubeconfigError';
}

/**
 * Reads the connection of a kubeconfig's current context (or of `contextName`). Relative file names are relative to the file, as in kubectl.
 * Throws KubeconfigError naming the file and what is missing in it.
 */
export function loadKubeconfig(path: string, contextName?: string): ClientConfig {
  return parseKubeconfig(readText(path), path, contextName);
}

function readText(path: string): string {
  try {
    return yamlText(readFileSync(path));
  } catch (error) {
    throw new KubeconfigError(`kubeconfig ${path} cannot be read: ${(error as Error).message}`, { cause: error });
  }
}

/** Reads a kubeconfig whose file names are absolute afterwards, so that it can be merged with others. */
export function readKubeconfig(path: string): Kubeconfig {
  const config = parseYaml(readText(path), path);
  const full = (file: string | undefined): string | undefined => (file ? besideKubeconfig(file, path) : file);
  return {
    ...config,
    clusters: config.clusters?.map(({ name, cluster }) => ({
      name,
      cluster: { ...cluster, 'certificate-authority': full(cluster['certificate-authority']) },
    })),
    users: config.users?.map(({ name, user }) => ({
      name,
      user: {
        ...user,
        'client-certificate': full(user['client-certificate']),
        'client-key': full(user['client-key']),
        tokenFile: full(user.tokenFile),
        ...(user.exec && { exec: { ...user.exec, command: commandBeside(user.exec.command, path) } }),
      },
    })),
  };
}

/** As in kubectl, a command without a slash is searched in PATH. */
const commandBeside = (command: string, path: string): string =>
  command.includes('/') ? besideKubeconfig(command, path) : command;

function parseYaml(text: string, path: string): Kubeconfig {
  try {
    return parseYamlDocuments(text)[0]?.value ?? {};
  } catch (error) {
    throw new KubeconfigError(`kubeconfig ${path}: not YAML: ${(error as Error).message}`, { cause: error });
  }
}

/** `path` is for messages and relative file names. */
export function parseKubeconfig(text: string, path: string, contextName?: string): ClientConfig {
  return connectionOf(parseYaml(text, path), path, contextName);
}

/** Returns the connection of a context. `allowsPrograms` also accepts users that log in with a program or a password. */
export function connectionOf(
  config: Kubeconfig,
  path: string,
  contextName?: string,
  allowsPrograms = false,
): ClientConfig {
  const fail = (what: string): never => {
    throw new KubeconfigError(`kubeconfig ${path}: ${what}`);
  };
  const name = contextName ?? (config['current-context'] || fail('no current-context'));
  const context = config.contexts?.find((c) => c.name === name)?.context ?? fail(`no context "${name}"`);
  const cluster =
    config.clusters?.find((c) => c.name === context.cluster)?.cluster ?? fail(`no cluster "${context.cluster ?? ''}"`);
  const user = config.users?.find((u) => u.name === context.user)?.user ?? {};
  const { exec, username, password } = user;
  if (user['auth-provider'] !== undefined || (!allowsPrograms && (exec ?? username) !== undefined)) {
    return fail(
      `user "${context.user ?? ''}": exec, auth-provider and password logins are not supported; use a client certificate or a token`,
    );
  }
  const pem = (data: string | undefined, file: string | undefined): string | undefined => {
    if (data !== undefined && data !== '') return Buffer.from(data, 'base64').toString('utf8');
    return file === undefined || file === '' ? undefined : readReferenced(file, path);
  };
  const ca = pem(cluster['certificate-authority-data'], cluster['certificate-authority']);
  return {
    servers: [cluster.server ?? fail(`cluster "${context.cluster ?? ''}" has no server`)],
    ca,
    cert: pem(user['client-certificate-data'], user['client-certificate']),
    key: pem(user['client-key-data'], user['client-key']),
    ...tokenOf(user, path),
    ...impersonationOf(user, (what) => fail(`user "${context.user ?? ''}": ${what}`)),
    ...proxyOf(cluster, (what) => fail(`cluster "${context.cluster ?? ''}": ${what}`)),
    tlsServerName: cluster['tls-server-name'],
    insecureSkipTlsVerify: cluster['insecure-skip-tls-verify'],
    ...(exec && programOf(exec, cluster, ca)),
    ...(username !== undefined && { basic: { username, password: password ?? '' } }),
  };
}

function programOf(
  exec: ExecSpec,
  cluster: Cluster,
  ca: string | undefined,
): Pick<ClientConfig, 'credentials' | 'current'> {
  // the cluster as `spec.cluster` of an ExecCredential shows it
  const credentials = execCredential(exec, {
    server: cluster.server,
    'tls-server-name': cluster['tls-server-name'],
    'insecure-skip-tls-verify': cluster['insecure-skip-tls-verify'],
    'certificate-authority-data': ca && Buffer.from(ca).toString('base64'),
    'proxy-url': cluster['proxy-url'],
  });
  return { credentials, current: () => credentials.pem(ca) };
}

/** Like kubectl, an unreadable token file is an error only if there is no other token. */
function tokenOf({ token, tokenFile }: User, path: string): Pick<ClientConfig, 'token' | 'tokenFile'> {
  if (!tokenFile) return token ? { token } : {};
  return { token: token || readReferenced(tokenFile, path).trim(), tokenFile: besideKubeconfig(tokenFile, path) };
}

function impersonationOf(user: User, fail: (what: string) => never): Pick<ClientConfig, 'impersonate'> {
  const { as, 'as-uid': uid, 'as-groups': groups, 'as-user-extra': extra } = user;
  const more = { ...(uid && { uid }), ...(groups?.length && { groups }), ...(extra && { extra }) };
  if (as) return { impersonate: { user: as, ...more } };
  return Object.keys(more).length > 0
    ? fail('as-uid, as-groups and as-user-extra need "as", a user to impersonate')
    : {};
}

const proxyProtocols: readonly string[] = ['http:', 'https:', 'socks5:'];

function proxyOf(cluster: Cluster, fail: (what: string) => never): Pick<ClientConfig, 'proxyUrl'> {
  const proxyUrl = cluster['proxy-url'];
  if (!proxyUrl) return {};
  if (!URL.canParse(proxyUrl) || !proxyProtocols.includes(new URL(proxyUrl).protocol)) {
    return fail(`proxy-url must be a URL that begins with http://, https:// or socks5://, not "${proxyUrl}"`);
  }
  return { proxyUrl };
}

const besideKubeconfig = (file: string, kubeconfigPath: string): string =>
  isAbsolute(file) ? file : join(dirname(kubeconfigPath), file);

function readReferenced(file: string, kubeconfigPath: string): string {
  const full = besideKubeconfig(file, kubeconfigPath);
  try {
    return readFileSync(full, 'utf8');
  } catch (error) {
    throw new KubeconfigError(`kubeconfig ${kubeconfigPath}: ${full} cannot be read: ${(error as Error).message}`, {
      cause: error,
    });
  }
}
