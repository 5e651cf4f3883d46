import { isHugePages } from '../../../api/validation/resource-names.ts';
import { containerNamed } from '../../../api/pods/containers.ts';
import { lookupTable } from '../../../base/lookup-table.ts';
import { goQuote } from '../../../api/meta/go-text.ts';
import { formatQuantity, parseQuantity } from '../../../api/meta/quantity.ts';
import type { Container, NodeSelector, Pod, ResourceFieldSelector } from '../../../api/types/core-v1.ts';

export interface NodeFacts {
  readonly name: string;
  readonly ips: readonly string[];
  readonly allocatable: Readonly<Record<string, string>>;
  readonly matches?: (selector: NodeSelector) => Promise<boolean>;
}

const mapLines = (map: Record<string, string> | undefined): string =>
  Object.entries(map ?? {})
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([key, value]) => `${key}=${goQuote(value)}`)
    .join('\n');

/** Returns a field of the downward API as text. Throws for an unknown field. */
export function fieldValue(fieldPath: string, pod: Pod, node: NodeFacts, podIps: readonly string[]): string {
  const { metadata, spec } = pod;
  const subscript = /^metadata\.(annotations|labels)\['(.+)'\]$/.exec(fieldPath);
  if (subscript) {
    const map = subscript[1] === 'labels' ? metadata?.labels : metadata?.annotations;
    return lookupTable(map ?? {})[subscript[2] ?? ''] ?? '';
  }
  const values: Record<string, () => string> = {
    'metadata.name': () => metadata?.name ?? '',
    'metadata.namespace': () => metadata?.namespace ?? '',
    'metadata.uid': () => metadata?.uid ?? '',
    'metadata.labels': () => mapLines(metadata?.labels),
    'metadata.annotations': () => mapLines(metadata?.annotations),
    'spec.nodeName': () => node.name,
    'spec.host': () => node.name,
    'spec.serviceAccountName': () => spec?.serviceAccountName ?? 'default',
    'status.hostIP': () => node.ips[0] ?? '',
    'status.hostIPs': () => node.ips.join(','),
    'status.podIP': () => podIps[0] ?? '',
    'status.podIPs': () => podIps.join(','),
  };
  const read = Object.hasOwn(values, fieldPath) ? values[fieldPath] : undefined;
  if (read === undefined) throw new Error(`unsupported fieldPath: ${fieldPath}`);
  return read();
}

const divideUp = (a: bigint, b: bigint): bigint => (a + b - 1n) / b;

/**
 * Returns a container's request or limit in units of the divisor, rounded up.
 * A missing limit defaults to the pod's limit, or else the node's allocatable amount.
 */
export function resourceValue(
  selector: ResourceFieldSelector,
  pod: Pod,
  self: Container | undefined,
  node: NodeFacts,
): string {
  const container = selector.containerName ? containerNamed(pod, selector.containerName) : self;
  const match = /^(requests|limits)\.(.+)$/.exec(selector.resource);
  if (!container) throw new Error(`container ${selector.containerName} not found`);
  if (!match) throw new Error(`unsupported container resource: ${selector.resource}`);
  const [, kind, name = ''] = match;
  const resources = container.resources ?? {};
  const ofNode = isHugePages(name) ? {} : node.allocatable;
  const limits = [resources.limits, pod.spec?.resources?.limits, ofNode].map((list) => list?.[name] ?? '0');
  const amount =
    kind === 'limits'
      ? (limits.find((limit) => parseQuantity(limit).nano > 0n) ?? '0')
      : (resources.requests?.[name] ?? resources.limits?.[name] ?? '0');
  const divisor = selector.divisor && selector.divisor !== '0' ? parseQuantity(selector.divisor).nano : 1_000_000_000n;
  const units = divideUp(parseQuantity(amount).nano, divisor);
  return formatQuantity({ nano: units * 1_000_000_000n, format: 'DecimalSI', text: String(units) });
}
