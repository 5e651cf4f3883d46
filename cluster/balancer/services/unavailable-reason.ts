import { matcherOfSet } from '../../../api/meta/labels.ts';
import type { Service } from '../../../api/types/core-v1.ts';
import type { Endpoint, EndpointSlice } from '../../../api/types/discovery-v1.ts';
import { keyOf } from '../../../client/types.ts';
import { halvesOf } from '../../../node/cri/pod-addresses.ts';
import { addressesIn, type ClusterNode } from '../sockets/cluster-routes.ts';

/** Why a Service does not answer. `waiting` means that the cause may go away by itself. */
export interface UnavailableReason {
  readonly kind: 'waiting' | 'simulated' | 'external';
  readonly text: string;
}

/** True for a simulated pod. On a node with real containers, simulated pods use the upper half of the pod CIDR. */
function isSimulated({ addresses, nodeName }: Endpoint, nodes: readonly ClusterNode[]): boolean {
  const node = nodes.find(({ name }) => name === nodeName);
  // if `nodes` is empty, a single process simulates all nodes and their pods (node/fleet)
  if (node === undefined) return nodes.length === 0;
  if (node.kind !== 'real') return node.kind === 'simulated';
  const [real, simulated] = halvesOf(node.podCidr);
  return real !== simulated && addresses.some(addressesIn(simulated));
}

/** For an ExternalName Service, returns a message that says why it cannot be reached. Undefined for other Services. */
export function aliasText({ metadata, spec }: Service): string | undefined {
  if (spec?.type !== 'ExternalName') return undefined;
  return `Service ${keyOf({ metadata })} is an alias for ${spec.externalName}, and only pods can follow aliases`;
}

/** Returns why a Service cannot answer; undefined if one of its pods is ready and not simulated. */
export function unavailableReasonOf(
  service: Service,
  slices: readonly EndpointSlice[],
  nodes: readonly ClusterNode[],
): UnavailableReason | undefined {
  const alias = aliasText(service);
  if (alias !== undefined) return { kind: 'external', text: alias };
  const { selector } = service.spec ?? {};
  const name = `Service ${keyOf(service)}`;
  const endpoints = slices.flatMap((slice) => slice.endpoints ?? []);
  const ready = endpoints.filter(({ conditions }) => conditions?.ready !== false);
  if (ready.some((endpoint) => !isSimulated(endpoint, nodes))) return undefined;
  if (ready.length > 0) {
    const why = 'so no program answers. `kuorum status` tells why';
    return { kind: 'simulated', text: `the pods of ${name} are simulated, ${why}` };
  }
  if (endpoints.length > 0) return { kind: 'waiting', text: `no pod of ${name} is ready yet` };
  const missing =
    selector === undefined
      ? 'it has no selector and no endpoints'
      : `no running pod has the labels ${matcherOfSet(selector).toString()}`;
  return { kind: 'waiting', text: `${name} has no pods yet: ${missing}` };
}
