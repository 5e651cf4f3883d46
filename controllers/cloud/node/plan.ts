/**
 * Plans the changes that make a Node match the cloud provider's metadata. Example (input → result):
 *
 *     taint uninitialized, metadata {example://vm-7, zone a}  →  providerID, label topology.kubernetes.io/zone=a, no taint
 */
import type { Node, NodeAddress, NodeSpec } from '../../../api/types/core-v1.ts';
import { isDeepStrictEqual } from 'node:util';
import { hasTaint } from '../../../api/pods/tolerations.ts';
import type { InstanceMetadata } from '../provider.ts';

export const uninitializedTaint = 'node.cloudprovider.kubernetes.io/uninitialized';

export const isUninitialized = (node: Node): boolean => hasTaint(node, uninitializedTaint);

/** True while the node has the uninitialized taint or no providerID. */
export const needsMetadata = (node: Node): boolean => isUninitialized(node) || !node.spec?.providerID;

/** Returns the labels to set on the Node, including the deprecated beta labels that older programs still read. */
function labelsOf({ instanceType, zone, region, labels }: InstanceMetadata): Record<string, string> {
  return {
    ...labels,
    ...(instanceType && {
      'node.kubernetes.io/instance-type': instanceType,
      'beta.kubernetes.io/instance-type': instanceType,
    }),
    ...(zone && { 'topology.kubernetes.io/zone': zone, 'failure-domain.beta.kubernetes.io/zone': zone }),
    ...(region && { 'topology.kubernetes.io/region': region, 'failure-domain.beta.kubernetes.io/region': region }),
  };
}

function addressesOf({ status }: Node, { addresses }: InstanceMetadata): NodeAddress[] {
  const own = (status?.addresses ?? []).filter(({ type }) => !addresses.some((given) => given.type === type));
  return [...addresses, ...own];
}

const asText = (addresses: readonly NodeAddress[]): string[] =>
  addresses.map(({ type, address }) => `${type} ${address}`).toSorted();

export interface NodeChange {
  /** `object` and `status` are merge patches. Each is undefined if there is nothing to change */
  readonly object?: { readonly metadata?: Node['metadata']; readonly spec?: NodeSpec };
  readonly status?: { readonly addresses: readonly NodeAddress[] };
}

export function planNode(node: Node, metadata: InstanceMetadata): NodeChange {
  const has = node.metadata?.labels ?? {};
  const labels = Object.fromEntries(Object.entries(labelsOf(metadata)).filter(([key, value]) => has[key] !== value));
  const { taints = [], providerID } = node.spec ?? {};
  const spec: NodeSpec = {
    ...(!providerID && { providerID: metadata.providerId }),
    ...(isUninitialized(node) && { taints: taints.filter(({ key }) => key !== uninitializedTaint) }),
  };
  const addresses = addressesOf(node, metadata);
  const isSame = isDeepStrictEqual(asText(addresses), asText(node.status?.addresses ?? []));
  // the patch replaces all taints, so include the resource version: the patch then fails if another client has added a
  // taint
  const { resourceVersion } = node.metadata ?? {};
  const object = {
    metadata: { ...(spec.taints && { resourceVersion }), ...(Object.keys(labels).length > 0 && { labels }) },
    spec,
  };
  const isChanged = Object.keys(labels).length + Object.keys(spec).length > 0;
  return { ...(isChanged && { object }), ...(!isSame && { status: { addresses } }) };
}
