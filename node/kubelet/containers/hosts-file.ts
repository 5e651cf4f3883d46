import type { Pod } from '../../../api/types/core-v1.ts';
import { readTextOrEmpty } from '../../../base/system/read-or-empty.ts';
import { fqdnOf, hostnameOf } from './sandbox-config.ts';

const ofLoopback = [
  '127.0.0.1\tlocalhost',
  '::1\tlocalhost ip6-localhost ip6-loopback',
  'fe00::0\tip6-localnet',
  'fe00::0\tip6-mcastprefix',
  'fe00::1\tip6-allnodes',
  'fe00::2\tip6-allrouters',
];

function aliasLines({ spec }: Pod): string[] {
  const aliases = spec?.hostAliases ?? [];
  if (aliases.length === 0) return [];
  return [
    '',
    '# Entries added by HostAliases.',
    ...aliases.map(({ ip, hostnames = [] }) => [ip, ...hostnames].join('\t')),
  ];
}

/** Returns the text of a pod's /etc/hosts. Programs read its first line to see that Kubernetes manages the file. */
export async function hostsFile(pod: Pod, podIps: readonly string[], domain: string): Promise<string> {
  if (pod.spec?.hostNetwork) {
    const ofNode = await readTextOrEmpty('/etc/hosts');
    const aliases = aliasLines(pod).map((line) => `${line}\n`);
    return `# Kubernetes-managed hosts file (host network).\n${ofNode}${aliases.join('')}`;
  }
  const names = [fqdnOf(pod, domain) ?? [], hostnameOf(pod)].flat();
  const own = podIps.map((ip) => [ip, ...names].join('\t'));
  return `${['# Kubernetes-managed hosts file.', ...ofLoopback, ...own, ...aliasLines(pod)].join('\n')}\n`;
}
