import { isIP } from 'node:net';
import { gatePattern } from '../../../api/schema/features.ts';
import { IpBlock } from '../../../base/net/ip-block.ts';
import { ownDurationMs } from '../../../base/time/go-duration.ts';
import { flagMap } from './component-flags.ts';
import type { Machines } from './machine-table.ts';
import { nodeGroups } from './node-groups.ts';
import type { Rule } from './rule.ts';
import { shownUrl } from '../../../base/http/shown-url.ts';

/** The keys of cluster.yaml, each with a rule. A rule parses the key's value, or says why it is invalid. */

function show(value: string | readonly string[]): string {
  if (typeof value !== 'string') return JSON.stringify(value.map(shownUrl));
  return /^[-+.\d]+$/.test(value) ? value : JSON.stringify(shownUrl(value));
}

/** Returns undefined if the value is not an integer. */
function wholeNumber(value: string | readonly string[]): number | undefined {
  const number = typeof value === 'string' && value.trim() !== '' ? Number(value) : NaN;
  return Number.isInteger(number) ? number : undefined;
}

export function integer(fallback: number, min: number, max: number): Rule<number> {
  return {
    fallback,
    read(value) {
      const number = wholeNumber(value);
      return number !== undefined && number >= min && number <= max
        ? { value: number }
        : { problem: `must be a whole number from ${min} to ${max}, not ${show(value)}` };
    },
  };
}

export function oneOf(fallback: number, allowed: readonly number[], why: string): Rule<number> {
  return {
    fallback,
    read(value) {
      const number = wholeNumber(value);
      return number !== undefined && allowed.includes(number)
        ? { value: number }
        : { problem: `must be one of ${allowed.join(', ')} (${why}), not ${show(value)}` };
    },
  };
}

export function text(fallback: string, pattern: RegExp, what: string): Rule<string> {
  return {
    fallback,
    read: (value) =>
      typeof value === 'string' && pattern.test(value) ? { value } : { problem: `must be ${what}, not ${show(value)}` },
  };
}

/** A rule for one of the allowed words, in any letter case. */
export function word(fallback: string, allowed: readonly string[]): Rule<string> {
  return {
    fallback,
    read(value) {
      const found = typeof value === 'string' ? allowed.find((each) => each === value.toLowerCase()) : undefined;
      return found === undefined
        ? { problem: `must be ${allowed.join(' or ')}, not ${show(value)}` }
        : { value: found };
    },
  };
}

/** A rule for `true` and `false`, which also accepts yes, no, on and off from YAML 1.1. */
export function yesOrNo(fallback: boolean): Rule<boolean> {
  return {
    fallback,
    read(value) {
      const found = typeof value === 'string' ? /^(?:(true|yes|on)|false|no|off)$/i.exec(value) : null;
      return found === null
        ? { problem: `must be true or false, not ${show(value)}` }
        : { value: found[1] !== undefined };
    },
  };
}

/** A rule for durations such as `100ms`, `5s` or `1m30s`, which become milliseconds. */
export function duration(fallbackMs: number, minMs: number, maxMs: number): Rule<number> {
  return {
    fallback: fallbackMs,
    read(value) {
      const ms = typeof value === 'string' ? ownDurationMs(value) : undefined;
      if (ms === undefined) return { problem: `must be a duration such as 100ms, 5s or 2m, not ${show(value)}` };
      return ms >= minMs && ms <= maxMs
        ? { value: ms }
        : { problem: `must be from ${minMs}ms to ${maxMs}ms, not ${show(value)}` };
    },
  };
}

export function textList(pattern: RegExp, what: string, { isSecret = false } = {}): Rule<readonly string[]> {
  return {
    fallback: [],
    read(value) {
      const items = typeof value === 'string' ? [value] : value;
      return items.every((item) => pattern.test(item))
        ? { value: items }
        : { problem: `must be a list of ${what}${isSecret ? '' : `, not ${show(value)}`}` };
    },
  };
}

/** A rule for a subset of the allowed words, as a list or comma-separated. */
export function words(fallback: readonly string[], allowed: readonly string[]): Rule<readonly string[]> {
  return {
    fallback,
    read(value) {
      const items = (typeof value === 'string' ? value.split(',') : value).map((item) => item.trim().toLowerCase());
      return items.every((item) => allowed.includes(item))
        ? { value: allowed.filter((each) => items.includes(each)) }
        : { problem: `must be one or more of ${allowed.join(', ')}, not ${show(value)}` };
    },
  };
}

const socketPath = /^(?:unix:\/\/)?(\/.+)$/i;

/** The accepted runtime names. `simulated` is stored as `embedded`, the name that older versions use for it. */
const runtimeWords: ReadonlyMap<string, string> = new Map([
  ['auto', 'auto'],
  ['oci', 'oci'],
  ['simulated', 'embedded'],
  ['embedded', 'embedded'],
]);

/** A rule for one of `runtimeWords` in any letter case, or a socket path with or without `unix://`. */
const runtime: Rule<string> = {
  fallback: 'auto',
  read(value) {
    const word = typeof value === 'string' ? runtimeWords.get(value.toLowerCase()) : undefined;
    if (word !== undefined) return { value: word };
    const path = typeof value === 'string' ? socketPath.exec(value)?.[1] : undefined;
    return path === undefined
      ? {
          problem: `must be auto, oci, simulated or a socket such as unix:///run/containerd/containerd.sock, not ${show(value)}`,
        }
      : { value: `unix://${path}` };
  },
};

/** `local`, `external` or the path of a cloud provider's module. */
const cloud: Rule<string> = {
  fallback: 'local',
  read(value) {
    const word = typeof value === 'string' ? value.toLowerCase() : '';
    if (word === 'local' || word === 'external') return { value: word };
    return typeof value === 'string' && /\.[cm]?[jt]s$/i.test(value)
      ? { value }
      : { problem: `must be local, external or a provider's file such as ./my-provider.ts, not ${show(value)}` };
  },
};

const dnsLabel = /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/;

const hasLeadingZero = /(^|[./])0\d/;

/** A rule for one CIDR, or for an IPv4 and an IPv6 CIDR, given as a list or comma-separated. */
function ranges(v4: string, v6: string): Rule<string> {
  return {
    fallback: '',
    read(value) {
      const items = (typeof value === 'string' ? value.split(',') : value).map((item) => item.trim());
      const blocks = items.map((item) => (hasLeadingZero.test(item) ? undefined : IpBlock.parse(item)));
      const isMapped = blocks.some((block) => block?.at(0).startsWith('::ffff:') === true);
      if (blocks.includes(undefined) || isMapped) {
        return {
          problem: `must be an IPv4 range such as ${v4}, an IPv6 range such as ${v6}, or both with a comma between them, not ${show(value)}`,
        };
      }
      if (items.length > 2) return { problem: `has ${items.length} ranges, not one or two: ${items.join(', ')}` };
      return blocks.length === 2 && blocks[0]?.family === blocks[1]?.family
        ? {
            problem: `has two ${blocks[0]?.family} ranges (${items.join(', ')}): a second one must be of the other family`,
          }
        : { value: items.join(',') };
    },
  };
}

/** This machine's TCP ports that pods may reach. Port 53 is reserved, because the cluster's nameserver uses it. */
const sharedPorts: Rule<readonly number[]> = {
  fallback: [],
  read(value) {
    const ports = (typeof value === 'string' ? value.split(',') : value).map((item) => wholeNumber(item) ?? 0);
    if (ports.includes(53)) return { problem: "cannot have 53, because the cluster's nameserver uses that port" };
    return ports.every((port) => port >= 1 && port <= 65_535)
      ? { value: [...new Set(ports)] }
      : { problem: `must be a list of TCP ports from 1 to 65535, such as [5432], not ${show(value)}` };
  },
};

/** A rule for the client URLs of an external etcd, as a list or comma-separated as in `--etcd-servers`. */
const urlList: Rule<readonly string[]> = {
  fallback: [],
  read(value) {
    const items = [value].flat().flatMap((item) => item.split(',').flatMap((url) => url.trim() || []));
    return items.every((url) => /^https?:\/\/[^\s/@]+:\d+\/?$/i.test(url) && URL.canParse(url))
      ? { value: items.map((url) => url.toLowerCase().replace(/\/$/, '')) }
      : { problem: `must be a list of URLs with ports, such as [https://127.0.0.1:2379], not ${show(value)}` };
  },
};

/** One IP address, but no wildcard such as 0.0.0.0, because clients must be able to dial it. '' means none. */
const ownAddress: Rule<string> = {
  fallback: '',
  read: (value) =>
    typeof value === 'string' && (value === '' || (isIP(value) !== 0 && !/^[0.:]+$/.test(value)))
      ? { value }
      : { problem: `must be one IP address of this machine, such as 192.168.1.10, not ${show(value)}` },
};

/** '' means none. */
const optionalFile = text('', /^[^\0]*$/, 'the path of a file');

const exportedLogs = ['containers', 'components', 'events', 'audit'];

export const configSchema = {
  name: text('kuorum', dnsLabel, 'a DNS label (lower-case letters, digits and -)'),
  replicas: oneOf(3, [1, 3, 5, 7], 'an even number adds no fault tolerance'),
  healReplicas: yesOrNo(true),
  restartComponents: word('auto', ['auto', 'true', 'false']),
  port: integer(6443, 1024, 65_000),
  dataDir: text('.kuorum', /^[^\0]+$/, 'a folder'),
  cloud,
  schedulerConfig: optionalFile,
  apiServer: {
    address: ownAddress,
    featureGates: textList(gatePattern, 'feature gates that Kuorum supports, such as GenericWorkload=true'),
    runtimeConfig: textList(/^[^=\s]+(=(true|false))?$/, 'API versions such as scheduling.k8s.io/v1beta1=true'),
  },
  flags: { 'kube-apiserver': flagMap, 'kube-controller-manager': flagMap, 'kube-scheduler': flagMap, kubelet: flagMap },
  nodes: {
    count: integer(2, 0, 5000),
    groups: nodeGroups,
    runtime,
    offline: word('simulate', ['simulate', 'wait']),
    writablePaths: textList(/^(?!\/+$)[^\0]+$/, 'folders other than /'),
    readablePaths: textList(/^[^\0]+$/, 'files and folders'),
    hideHome: yesOrNo(false),
    kubeletConfig: optionalFile,
  },
  network: {
    // if a range is not set, network-ranges.ts chooses one
    serviceCidr: ranges('10.96.0.0/16', 'fd00:10:96::/112'),
    podCidr: ranges('10.244.0.0/16', 'fd00:10:244::/56'),
    nodeCidr: ranges('10.95.0.0/24', 'fd00:10:95::/112'),
    proxy: word('builtin', ['builtin', 'external']),
    sharedPorts,
    openOn: textList(/^[\w.:@-]+$/, 'network interfaces or addresses of this machine, or all'),
    vxlan: yesOrNo(false),
  },
  timeouts: {
    heartbeat: duration(100, 10, 5_000),
    election: duration(1000, 50, 50_000),
    lease: duration(5_000, 1_000, 60_000),
    nodeGracePeriod: duration(40_000, 2_000, 600_000),
  },
  store: {
    // without endpoints, the cluster uses its own store
    endpoints: urlList,
    caFile: optionalFile,
    certFile: optionalFile,
    keyFile: optionalFile,
    snapshotCount: integer(10_000, 10, 10_000_000),
    catchUpEntries: integer(5_000, 1, 10_000_000),
  },
  tls: {
    certificateDays: integer(365, 1, 3650),
    extraNames: textList(/^[a-zA-Z0-9.:*-]+$/, 'host names or addresses'),
  },
  otlp: {
    // if empty, the OTEL_EXPORTER_OTLP_* variables give the endpoint; without them, nothing is exported
    endpoint: text('', /^(https?:\/\/[^\s/]\S*)?$/i, 'a URL such as http://127.0.0.1:4318'),
    headers: textList(/^[^=\s]+=/, 'headers such as "api-key=secret"', { isSecret: true }),
    logs: words(exportedLogs, exportedLogs),
    // if empty, the built-in policy applies
    auditPolicy: optionalFile,
  },
} as const;

type ValuesOf<S> = { readonly [K in keyof S]: S[K] extends { readonly fallback: infer T } ? T : ValuesOf<S[K]> };
export type ClusterConfig = ValuesOf<typeof configSchema> & {
  /**
   * the table of machines, which says which replicas and nodes run on this machine. It does not come from cluster.yaml,
   * and is absent in a single-machine cluster
   */
  readonly machines?: Machines | undefined;
};
