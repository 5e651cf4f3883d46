import { proxyUrlOf } from '../base/net/environment-proxy.ts';
import { shownUrl } from '../base/http/shown-url.ts';
import { dirname, isAbsolute, join } from 'node:path';
import { lookupTable } from '../base/lookup-table.ts';
import { decodeShape, type Decoded } from '../base/json-shape.ts';
import { JsonSyntaxError } from '../api/codec/json-scanner.ts';
import { parseYaml } from '../api/codec/yaml.ts';
import type { ClientPem } from '../base/crypto/client-pem.ts';
import { checkPair } from '../base/crypto/key-pair.ts';
import { lastValidContent } from '../base/files/last-valid-content.ts';
import { mebibyte, readText } from '../base/files/read-text.ts';
import { execCredential, type ExecSpec } from './exec-credential.ts';
import { oidcCredential } from './oidc-credential.ts';
import type { OidcSettings } from './oidc-refresh.ts';
import type { ClientConfig } from './types.ts';

const clusterShape = {
  server: 'string',
  'certificate-authority': 'string',
  'certificate-authority-data': 'string',
  'tls-server-name': 'string',
  'insecure-skip-tls-verify': 'boolean',
  'proxy-url': 'string',
  'disable-compression': 'boolean',
  extensions: { '[]': { name: 'string', extension: true } },
} as const;
type Cluster = Decoded<typeof clusterShape>;

interface AuthProvider {
  name?: string;
  config?: OidcSettings;
  /** the kubeconfig file that defines this provider, if several files were merged */
  file?: string;
}

const userShape = {
  'client-certificate': 'string',
  'client-certificate-data': 'string',
  'client-key': 'string',
  'client-key-data': 'string',
  token: 'string',
  tokenFile: 'string',
  as: 'string',
  'as-uid': 'string',
  'as-groups': { '[]': 'string' },
  'as-user-extra': { '*': { '[]': 'string' } },
  exec: {
    apiVersion: 'string',
    command: 'string',
    args: { '[]': 'string' },
    env: { '[]': { name: 'string', value: 'string' } },
    installHint: 'string',
    interactiveMode: 'string',
    provideClusterInfo: 'boolean',
  },
  'auth-provider': { name: 'string', config: { '*': 'string' } },
  username: 'string',
  password: 'string',
} as const;
type User = Omit<Decoded<typeof userShape>, 'exec' | 'auth-provider'> & {
  exec?: ExecSpec;
  'auth-provider'?: AuthProvider;
};

const kubeconfigShape = {
  'current-context': 'string',
  clusters: { '[]': { name: 'string', cluster: clusterShape } },
  contexts: { '[]': { name: 'string', context: { cluster: 'string', user: 'string', namespace: 'string' } } },
  users: { '[]': { name: 'string', user: userShape } },
} as const;

export interface Kubeconfig {
  'current-context'?: string;
  clusters?: { name: string; cluster?: Cluster }[];
  contexts?: { name: string; context: { cluster?: string; user?: string; namespace?: string } }[];
  users?: { name: string; user?: User }[];
}

const fileBytesMax = 16 * mebibyte;

export class KubeconfigError extends Error {
  override name = 'KubeconfigError';
}

/**
 * Reads the connection settings of a kubeconfig's current context. Relative paths are resolved from the kubeconfig's
 * folder, as in kubectl. Throws KubeconfigError naming the file and what is missing in it.
 */
export function loadKubeconfig(path: string): ClientConfig {
  return parseKubeconfig(textOf(path), path);
}

function textOf(path: string): string {
  try {
    return readText(path, fileBytesMax);
  } catch (error) {
    throw new KubeconfigError(`kubeconfig ${path} cannot be read: ${(error as Error).message}`, { cause: error });
  }
}

/** Reads a kubeconfig and makes its file paths absolute, so that it can be merged with others. */
export function readKubeconfig(path: string): Kubeconfig {
  const config = kubeconfigIn(textOf(path), path);
  const full = (file: string | undefined): string | undefined => (file ? resolveFromKubeconfig(file, path) : file);
  return {
    ...config,
    clusters: config.clusters?.map(({ name, cluster }) => ({
      name,
      cluster: { ...cluster, 'certificate-authority': full(cluster?.['certificate-authority']) },
    })),
    users: config.users?.map(({ name, user }) => ({
      name,
      user: {
        ...user,
        'client-certificate': full(user?.['client-certificate']),
        'client-key': full(user?.['client-key']),
        tokenFile: full(user?.tokenFile),
        ...(user?.['auth-provider'] && { 'auth-provider': { ...user['auth-provider'], file: path } }),
        ...(user?.exec?.command && { exec: { ...user.exec, command: resolveCommand(user.exec.command, path) } }),
      },
    })),
  };
}

/** As in kubectl, a command without a slash is searched in PATH. */
const resolveCommand = (command: string, path: string): string =>
  command.includes('/') ? resolveFromKubeconfig(command, path) : command;

function kubeconfigIn(text: string, path: string): Kubeconfig {
  try {
    return decodeShape(parseYaml(text).value, kubeconfigShape) as Kubeconfig;
  } catch (error) {
    const what = error instanceof JsonSyntaxError ? 'not YAML: ' : '';
    throw new KubeconfigError(`kubeconfig ${path}: ${what}${(error as Error).message}`, { cause: error });
  }
}

/** `path` is used only in error messages and to resolve relative file names. */
export function parseKubeconfig(text: string, path: string, contextName?: string): ClientConfig {
  return connectionOf(kubeconfigIn(text, path), path, contextName);
}

/** Returns a context's connection settings. Refuses exec and auth-provider unless `allowsPrograms`. */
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
  const { exec, username, password, 'auth-provider': provider } = user;
  const failUser = (what: string): never => fail(`user "${context.user ?? ''}": ${what}`);
  if (!allowsPrograms && (exec || provider))
    failUser('this command cannot log in by exec or auth-provider; use a client certificate or a token');
  if (exec && !exec.command) failUser('exec needs a command');
  if (exec && provider) failUser('exec and auth-provider are mutually exclusive');
  const ca = pemOf(cluster['certificate-authority-data'], cluster['certificate-authority'], path);
  const pair = clientPairOf(user, path, ca);
  // as in kubectl, static credentials take precedence over credential plugins
  const hasSecret = Boolean(user.token || user.tokenFile || username);
  const address = cluster.server ?? fail(`cluster "${context.cluster ?? ''}" has no server`);
  // kubectl accepts a missing scheme, and then sends no credentials without TLS
  const hasCredentials = Object.values(user).some(Boolean);
  const scheme = hasCredentials || ca !== undefined || cluster['insecure-skip-tls-verify'] ? 'https' : 'http';
  const server = address.includes('://') ? address : `${scheme}://${address}`;
  const failCluster = (what: string): never => fail(`cluster "${context.cluster ?? ''}": ${what}`);
  if (!URL.canParse(server)) failCluster(`the server "${address}" is not a URL`);
  return {
    servers: [server],
    ca,
    ...pair,
    ...tokenOf(user, path),
    ...impersonationOf(user, failUser),
    ...proxyOf(cluster, failCluster),
    tlsServerName: cluster['tls-server-name'],
    insecureSkipTlsVerify: cluster['insecure-skip-tls-verify'],
    ...(exec && !hasSecret && !pair.cert && programOf(exec, cluster, ca)),
    ...(provider && !hasSecret && providerOf({ file: path, ...provider }, context.user ?? '', failUser)),
    ...(username !== undefined && { basic: { username, password: password ?? '' } }),
  };
}

function programOf(
  exec: ExecSpec,
  cluster: Cluster,
  ca: string | undefined,
): Pick<ClientConfig, 'credentials' | 'current'> {
  // the cluster, in the format of an ExecCredential's `spec.cluster`
  const credentials = execCredential(exec, {
    server: cluster.server,
    'tls-server-name': cluster['tls-server-name'],
    'insecure-skip-tls-verify': cluster['insecure-skip-tls-verify'],
    'certificate-authority-data': ca && Buffer.from(ca).toString('base64'),
    'proxy-url': cluster['proxy-url'],
    'disable-compression': cluster['disable-compression'],
    config: cluster.extensions?.find(({ name }) => name === 'client.authentication.k8s.io/exec')?.extension ?? null,
  });
  return { credentials, current: () => credentials.pem(ca) };
}

/** For each auth provider that was removed from kubectl, the credential plugin that replaces it. */
const successors = lookupTable<string>({ gcp: 'gke-gcloud-auth-plugin', azure: 'kubelogin' });

function providerOf(
  { name = '', config, file = '' }: AuthProvider,
  user: string,
  fail: (what: string) => never,
): Pick<ClientConfig, 'credentials'> {
  if (name !== 'oidc')
    fail(`there is no auth-provider "${name}"; use exec with ${successors[name] ?? 'a credential plugin'}`);
  if (!config?.['idp-issuer-url'] || !config['client-id'])
    fail('the auth-provider oidc needs idp-issuer-url and client-id');
  return { credentials: oidcCredential(config, file, user) };
}

/** As in kubectl, an unreadable `tokenFile` is an error only if `token` is not set. */
function tokenOf({ token, tokenFile }: User, path: string): Pick<ClientConfig, 'token' | 'tokenFile'> {
  if (!tokenFile) return token ? { token } : {};
  return { token: token || readReferenced(tokenFile, path).trim(), tokenFile: resolveFromKubeconfig(tokenFile, path) };
}

function pemOf(data: string | undefined, file: string | undefined, path: string): string | undefined {
  if (data) return Buffer.from(data, 'base64').toString('utf8');
  return file ? readReferenced(file, path) : undefined;
}

/** As in client-go, a certificate and key in files take effect when they are renewed. */
function clientPairOf(
  user: User,
  path: string,
  ca: string | undefined,
): Pick<ClientConfig, 'cert' | 'key' | 'current'> {
  const { 'client-certificate': certFile, 'client-key': keyFile } = user;
  const { 'client-certificate-data': certData, 'client-key-data': keyData } = user;
  if (!certFile || !keyFile || certData || keyData)
    return { cert: pemOf(certData, certFile, path), key: pemOf(keyData, keyFile, path) };
  const load = (isReload: boolean): ClientPem => {
    const pair = { cert: readReferenced(certFile, path), key: readReferenced(keyFile, path) };
    if (isReload) checkPair(pair.cert, pair.key); // a renewal may have written only one of the files so far
    return { ca, ...pair };
  };
  const files = [certFile, keyFile].map((file) => resolveFromKubeconfig(file, path));
  const current = lastValidContent(files, load, () => {});
  return { ...current(), current };
}

function impersonationOf(user: User, fail: (what: string) => never): Pick<ClientConfig, 'impersonate'> {
  const { as, 'as-uid': uid, 'as-groups': groups, 'as-user-extra': extra } = user;
  const more = {
    ...(uid && { uid }),
    ...(groups?.length && { groups }),
    ...(extra && Object.keys(extra).length > 0 && { extra }),
  };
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
    return fail(`proxy-url must be a URL that begins with http://, https:// or socks5://, not "${shownUrl(proxyUrl)}"`);
  }
  return { proxyUrl: proxyUrlOf(proxyUrl) };
}

const resolveFromKubeconfig = (file: string, kubeconfigPath: string): string =>
  isAbsolute(file) ? file : join(dirname(kubeconfigPath), file);

function readReferenced(file: string, kubeconfigPath: string): string {
  const full = resolveFromKubeconfig(file, kubeconfigPath);
  try {
    return readText(full, fileBytesMax);
  } catch (error) {
    throw new KubeconfigError(`kubeconfig ${kubeconfigPath}: ${full} cannot be read: ${(error as Error).message}`, {
      cause: error,
    });
  }
}
