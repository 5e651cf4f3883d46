import type { Pod } from '../../../api/types/core-v1.ts';
import { readTextOrEmpty } from '../../../base/system/read-or-empty.ts';
import { isLoopback } from '../../../base/net/ip-address.ts';
import { mergedOptions, parseResolvConf, type Resolver } from '../../../base/net/resolv-conf.ts';

export interface ClusterDns {
  readonly servers: readonly string[];
  readonly domain: string;
}

const serversMax = 3;
const searchesMax = 32;
const searchBytesMax = 2048;
/** Some resolvers fail on longer domain names. */
const domainBytesMax = 253;

const unique = (texts: readonly string[]): string[] => [...new Set(texts)];

const hostFile = '/etc/resolv.conf';
/** The file with systemd-resolved's upstream nameservers. Pods cannot reach the daemon, which listens on loopback. */
const systemdFile = '/run/systemd/resolve/resolv.conf';

/** Reads the machine's resolv.conf. If it has only loopback nameservers, prefers systemd-resolved's upstream file. */
export async function hostResolver(): Promise<Resolver> {
  const read = async (path: string): Promise<Resolver> => parseResolvConf(await readTextOrEmpty(path));
  const own = await read(hostFile);
  if (!own.servers.every(isLoopback)) return own;
  const behind = await read(systemdFile);
  return behind.servers.length > 0 ? behind : own;
}

function policyResolver({ metadata, spec }: Pod, cluster: ClusterDns, host: Resolver): Resolver {
  const policy = spec?.dnsPolicy ?? 'ClusterFirst';
  if (policy === 'None') return { servers: [], searches: [], options: [] };
  const asksCluster = policy === 'ClusterFirstWithHostNet' || (policy === 'ClusterFirst' && !spec?.hostNetwork);
  if (!asksCluster || cluster.servers.length === 0) return host;
  const { servers, domain } = cluster;
  const searches = [`${metadata?.namespace ?? ''}.svc.${domain}`, `svc.${domain}`, domain, ...host.searches];
  return { servers: [...servers], searches, options: ['ndots:5'] };
}

/**
 * Returns a pod's resolver configuration, from its dnsPolicy and dnsConfig. `cut` has a warning for each list that
 * exceeded its limit.
 */
export function dnsConfigOf(pod: Pod, cluster: ClusterDns, host: Resolver): { config: Resolver; cut: string[] } {
  const base = policyResolver(pod, cluster, host);
  const { nameservers = [], searches = [], options = [] } = pod.spec?.dnsConfig ?? {};
  const own = options.map(({ name = '', value }) => (value ? `${name}:${value}` : name));
  const wanted = {
    servers: unique([...base.servers, ...nameservers]),
    searches: unique([...base.searches, ...searches]),
  };
  const config = {
    servers: wanted.servers.slice(0, serversMax),
    searches: wanted.searches.slice(0, searchesMax).filter((domain) => domain.length <= domainBytesMax),
    options: mergedOptions([...base.options, ...own]),
  };
  while (config.searches.join(' ').length > searchBytesMax) config.searches.pop();
  const cut: string[] = [];
  if (config.servers.length < wanted.servers.length) {
    const applied = `the applied nameserver line is: ${config.servers.join(' ')}`;
    cut.push(`Nameserver limits were exceeded, some nameservers have been omitted, ${applied}`);
  }
  if (config.searches.length < wanted.searches.length) {
    const applied = `the applied search line is: ${config.searches.join(' ')}`;
    cut.push(`Search Line limits were exceeded, some search paths have been omitted, ${applied}`);
  }
  return { config, cut };
}
