import { podRangesOf } from '../../api/pods/pod-ranges.ts';
import type { Node } from '../../api/types/core-v1.ts';
import type { Endpoint } from '../../api/types/discovery-v1.ts';
import { isOfSimulatedRuntime } from '../../api/extensions/simulated-runtime.ts';
import { canonicalIp } from '../../base/net/ip-address.ts';
import { IpBlock } from '../../base/net/ip-block.ts';
import { halvesOf } from '../cri/pod-addresses.ts';

const zoneLabel = 'topology.kubernetes.io/zone';

export const zoneOf = (node: Node | undefined): string => node?.metadata?.labels?.[zoneLabel] ?? '';

export const ipsOf = (node: Node | undefined): string[] =>
  (node?.status?.addresses ?? [])
    .filter(({ type }) => type === 'InternalIP' || type === 'ExternalIP')
    .map(({ address }) => canonicalIp(address));

/**
 * True for our own runtime, which gives simulated pods addresses in the upper half of the node's pod CIDR. With other
 * runtimes, an address does not show whether its pod is simulated.
 */
const isOwnRuntime = (version: string): boolean => version.startsWith('kuorum://');

/** True if the endpoint's pod is simulated on that node, so that no process answers. */
export function isSimulatedOn(node: Node | undefined, { addresses, targetRef }: Endpoint): boolean {
  const version = node?.status?.nodeInfo?.containerRuntimeVersion ?? '';
  if (targetRef !== undefined && targetRef.kind !== 'Pod') return false;
  if (isOfSimulatedRuntime(version)) return true;
  const isSimulatedIn = (cidr: string): boolean => {
    const [real, simulated] = halvesOf(cidr);
    return real !== simulated && IpBlock.parse(simulated)?.offsetOf(addresses[0] ?? '') !== undefined;
  };
  return isOwnRuntime(version) && podRangesOf(node).some(isSimulatedIn);
}

/** Serializes the node's fields that affect Service routing, so that changes to other fields can be ignored. */
export const nodeFacts = (node: Node): string =>
  JSON.stringify([zoneOf(node), ipsOf(node), podRangesOf(node), node.status?.nodeInfo?.containerRuntimeVersion]);
