import { formatQuantity } from '../../../api/meta/quantity.ts';
import type { Node, NodeSelector, NodeSelectorRequirement, NodeSelectorTerm } from '../../../api/types/core-v1.ts';
import type {
  AllocationResult,
  DeviceAllocationConfiguration,
  DeviceRequestAllocationResult,
  ResourceClaim,
} from '../../../api/types/resource-v1.ts';
import type { Choice } from './device-search.ts';
import type { RequestAlternative } from './device-requests.ts';

/**
 * Returns the device configurations from the DeviceClasses and from the claim. If a configuration applies to all
 * requests, its `requests` field is omitted.
 */
function configOf(claim: ResourceClaim, wishes: readonly RequestAlternative[]): DeviceAllocationConfiguration[] {
  const found: DeviceAllocationConfiguration[] = [];
  for (const deviceClass of new Set(wishes.map((wish) => wish.deviceClass))) {
    const requests = wishes.filter((wish) => wish.deviceClass === deviceClass).map(({ name }) => name);
    for (const config of deviceClass.spec?.config ?? []) found.push({ source: 'FromClass', requests, ...config });
  }
  const used = new Set(wishes.flatMap(({ names }) => names));
  for (const { requests = [], ...config } of claim.spec?.devices?.config ?? []) {
    if (requests.length === 0 || requests.some((name) => used.has(name))) {
      found.push({ source: 'FromClaim', requests, ...config });
    }
  }
  return found.map(({ requests = [], ...config }) => {
    const isForAll = wishes.every(({ names }) => names.some((name) => requests.includes(name)));
    return requests.length === 0 || isForAll ? config : { ...config, requests };
  });
}

const textOf = ({ key, operator, values }: NodeSelectorRequirement): string =>
  JSON.stringify([key, operator, [...(values ?? [])].sort()]);
const unique = (requirements: readonly NodeSelectorRequirement[]): NodeSelectorRequirement[] => [
  ...new Map(requirements.map((requirement) => [textOf(requirement), requirement])).values(),
];

/** Returns a selector for the nodes that can use all these devices; undefined if all nodes can. */
function nodesOf(choices: readonly Choice[], node: Node): NodeSelector | undefined {
  const terms: NodeSelectorTerm[] = [];
  for (const { device } of choices) {
    const place = device.slice.spec.perDeviceNodeSelection ? device.device : device.slice.spec;
    if (place.nodeName !== undefined || device.device.bindsToNode) {
      const name = { key: 'metadata.name', operator: 'In', values: [node.metadata?.name ?? ''] };
      return { nodeSelectorTerms: [{ matchFields: [name] }] };
    }
    terms.push(...(place.nodeSelector?.nodeSelectorTerms ?? []));
  }
  const matchFields = unique(terms.flatMap((term) => term.matchFields ?? []));
  const matchExpressions = unique(terms.flatMap((term) => term.matchExpressions ?? []));
  if (matchFields.length + matchExpressions.length === 0) return undefined;
  return {
    nodeSelectorTerms: [
      { ...(matchFields.length > 0 && { matchFields }), ...(matchExpressions.length > 0 && { matchExpressions }) },
    ],
  };
}

const resultOf = ({ wish, device, takes }: Choice, newId: () => string): DeviceRequestAllocationResult => {
  const { adminAccess, tolerations } = wish.spec;
  const { name, bindingConditions, bindingFailureConditions } = device.device;
  return {
    request: wish.name,
    driver: device.slice.spec.driver,
    pool: device.slice.spec.pool.name,
    device: name,
    ...(adminAccess && { adminAccess }),
    ...(tolerations && { tolerations }),
    ...(bindingConditions && { bindingConditions }),
    ...(bindingFailureConditions && { bindingFailureConditions }),
    ...(takes && { shareID: newId() }),
    ...(takes?.size && {
      consumedCapacity: Object.fromEntries([...takes].map(([name, amount]) => [name, formatQuantity(amount)])),
    }),
  };
};

/** Converts the chosen devices to the allocation for the claim's status. */
export function allocationOf(
  claim: ResourceClaim,
  choices: readonly Choice[],
  node: Node,
  newId: () => string,
): AllocationResult {
  const config = configOf(claim, [...new Set(choices.map(({ wish }) => wish))]);
  const nodeSelector = nodesOf(choices, node);
  return {
    devices: { results: choices.map((choice) => resultOf(choice, newId)), ...(config.length > 0 && { config }) },
    ...(nodeSelector && { nodeSelector }),
  };
}
