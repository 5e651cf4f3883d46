import { isObject } from '../../../base/json-object.ts';
import { goDurationMs } from '../../../base/time/go-duration.ts';
import { readFile, readdir } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { TomlError, parse } from 'smol-toml';
import { messageOf } from '../../../base/message-of.ts';
import { ImageError } from '../image-error.ts';

/** One server in a `hosts.toml` (containerd's docs/hosts.md). */
export interface HostSettings {
  /** the base URL of the server's API, with a trailing `/`; undefined to use the registry's own address */
  readonly base: URL | undefined;
  /** False for a mirror that we may ask only for digests, not to resolve tags. */
  readonly resolvesTags: boolean;
  /** additional CA certificates as PEM */
  readonly ca: readonly string[];
  readonly clientCertificates: readonly { readonly cert: string; readonly key: string }[];
  readonly skipsVerification: boolean;
  readonly headers: Readonly<Record<string, string>>;
  readonly connectTimeoutMs: number | undefined;
}

export interface RegistryHosts {
  /** servers to try first, in this order */
  readonly mirrors: readonly HostSettings[];
  readonly server: HostSettings;
}

const plainServer: HostSettings = {
  base: undefined,
  resolvesTags: true,
  ca: [],
  clientCertificates: [],
  skipsVerification: false,
  headers: {},
  connectTimeoutMs: undefined,
};

type Table = Readonly<Record<string, unknown>>;
const listOf = (value: unknown): unknown[] => (value === undefined ? [] : Array.isArray(value) ? value : [value]);

function durationMs(text: string): number {
  const ms = goDurationMs(text);
  if (ms === undefined) throw new Error(`dial_timeout must be like "5s", not "${text}"`);
  return ms;
}

function baseOf(server: string, hasOwnPath: boolean): URL {
  const text = /^https?:\/\//.test(server) ? server : `https://${server}`;
  if (!URL.canParse(text)) throw new Error(`"${server}" is not an address`);
  const url = new URL(text);
  if (url.hostname === 'docker.io') url.hostname = 'registry-1.docker.io';
  const path = url.pathname.replace(/\/+$/, '');
  url.pathname = hasOwnPath || path.endsWith('/v2') ? `${path}/` : `${path}/v2/`;
  return url;
}

/** Reads a server's settings. File paths in them are relative to `folder`. */
async function settingsIn(table: Table, server: unknown, folder: string): Promise<HostSettings> {
  const read = (path: unknown): Promise<string> => readFile(resolve(folder, String(path)), 'utf8');
  const readPair = async (item: unknown): Promise<{ cert: string; key: string }> => {
    const [cert, key] = listOf(item);
    return { cert: await read(cert), key: await read(key || cert) };
  };
  const capabilities = listOf(table['capabilities']).map((name) => String(name).toLowerCase());
  const timeout = table['dial_timeout'];
  const headers = isObject(table['header']) ? table['header'] : {};
  return {
    base: typeof server === 'string' && server !== '' ? baseOf(server, table['override_path'] === true) : undefined,
    resolvesTags: capabilities.length === 0 || capabilities.includes('resolve'),
    ca: await Promise.all(listOf(table['ca']).map(read)),
    clientCertificates: await Promise.all(listOf(table['client']).map(readPair)),
    skipsVerification: table['skip_verify'] === true,
    headers: Object.fromEntries(Object.entries(headers).map(([name, value]) => [name, listOf(value).join(', ')])),
    connectTimeoutMs: typeof timeout === 'string' ? durationMs(timeout) : undefined,
  };
}

async function parseHosts(text: string, folder: string): Promise<RegistryHosts> {
  const file: Table = parse(text);
  const hosts = isObject(file['host']) ? Object.entries(file['host']) : [];
  return {
    mirrors: await Promise.all(hosts.map(([url, table]) => settingsIn(isObject(table) ? table : {}, url, folder))),
    server: await settingsIn(file, file['server'], folder),
  };
}

/** Reads the certificates in a folder that has no `hosts.toml`. Their file names follow Docker's convention. */
async function certificatesIn(folder: string, names: readonly string[]): Promise<RegistryHosts> {
  const ending = (end: string): string[] => names.filter((name) => name.endsWith(end)).sort();
  const client = ending('.cert').map((cert) => [cert, cert.replace(/cert$/, 'key')]);
  return { mirrors: [], server: await settingsIn({ ca: ending('.crt'), client }, undefined, folder) };
}

/** Returns the `certs.d` folders of containerd and Docker, first the user's and then the machine's. */
export function hostsFolders(home = process.env['HOME'] || homedir()): string[] {
  const programs = ['containerd', 'docker'];
  return [join(home, '.config'), '/etc'].flatMap((folder) => programs.map((name) => join(folder, name, 'certs.d')));
}

/**
 * Returns the settings for a registry such as `docker.io` or `example.com:5000`, from the first folder that has any.
 */
export async function hostsFor(registry: string, folders: readonly string[]): Promise<RegistryHosts> {
  const own = [registry.replace(/:(\d+)$/, '_$1_'), registry].flatMap((name) => folders.map((f) => join(f, name)));
  for (const folder of [...own, ...folders.map((f) => join(f, '_default'))]) {
    const names = await readdir(folder).catch((error: NodeJS.ErrnoException) => {
      // on many machines, only root may read /etc/docker
      if (['ENOENT', 'ENOTDIR', 'EACCES', 'EPERM'].includes(error.code ?? '')) return undefined;
      throw new ImageError('invalid', messageOf(error), { cause: error });
    });
    if (names === undefined) continue;
    const path = join(folder, 'hosts.toml');
    try {
      if (!names.includes('hosts.toml')) return await certificatesIn(folder, names);
      return await parseHosts(await readFile(path, 'utf8'), folder);
    } catch (error) {
      // omit the lines that the parser quotes: they may contain passwords, and this message appears in pod events
      if (error instanceof TomlError)
        throw new ImageError('invalid', `${path}: ${error.message.split('\n')[0]} in line ${error.line}`);
      throw new ImageError('invalid', `${path}: ${messageOf(error)}`, { cause: error });
    }
  }
  return { mirrors: [], server: plainServer };
}
