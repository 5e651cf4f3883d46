/**
 * Decides which ports of this machine route to the host ports of pods.
 *
 *     hostPort 8080 on node-1 and node-2  →  listen on 127.25.43.1:8080 and 127.25.43.2:8080
 *                                         →  and on 127.0.0.1:8080 for the oldest pod that is ready
 */
import { isReady } from '../../api/meta/conditions.ts';
import type { ContainerPort, Pod } from '../../api/types/core-v1.ts';
import { addressFor, byAge, portId, portWarning } from './plan-host-ports.ts';
import type { HostPort, NodePortAddresses, PortWarning, RefusedPorts } from './plan-host-ports.ts';

export interface PodPortsPlan {
  readonly atLocalhost: readonly HostPort[];
  readonly atNodes: readonly HostPort[];
  readonly warnings: readonly PortWarning[];
}

export const hostPortsOf = ({ spec }: Pod): ContainerPort[] =>
  (spec?.containers ?? []).flatMap(({ ports }) => ports ?? []).filter(({ hostPort }) => hostPort);

const isServing = (pod: Pod): boolean => pod.metadata?.deletionTimestamp === undefined && isReady(pod);

/** Keeps only the fields that the plan reads. */
export function onlyHostPorts(pod: Pod): Pod {
  const { name, namespace, uid, resourceVersion, creationTimestamp, deletionTimestamp } = pod.metadata ?? {};
  const metadata = { name, namespace, uid, resourceVersion, creationTimestamp, deletionTimestamp };
  const ports = hostPortsOf(pod);
  if (ports.length === 0) return { metadata };
  const { hostIP, conditions } = pod.status ?? {};
  return { metadata, spec: { containers: [{ name: '', ports }] }, status: { hostIP, conditions } };
}

/** Returns the node address that serves a host port; undefined if the port's hostIP is not one of the node's. */
function nodeAddressOf({ hostIP = '' }: ContainerPort, { node }: NodePortAddresses): string | undefined {
  if (hostIP === '' || hostIP === '0.0.0.0') return addressFor({ to: { port: 0 } }, node);
  return node.find((address) => address === hostIP || (hostIP === '::' && address.includes(':')));
}

/** `refused` has the ports that could not be opened on localhost; `refusedAtNodes`, those on the nodes' addresses. */
export function planPodPorts(
  pods: readonly Pod[],
  nodeAddresses: readonly NodePortAddresses[],
  refused: RefusedPorts = {},
  refusedAtNodes: RefusedPorts = {},
): PodPortsPlan {
  const atLocalhost = new Map<string, HostPort>();
  const atNodes = new Map<string, HostPort>();
  const warnings: PortWarning[] = [];
  const inOrder = pods
    .filter((pod) => hostPortsOf(pod).length > 0)
    .toSorted((a, b) => Number(isServing(b)) - Number(isServing(a)) || byAge(a, b));
  for (const pod of inOrder) {
    const ofNode = nodeAddresses.find(({ node }) => node.includes(pod.status?.hostIP ?? ''));
    if (ofNode === undefined) continue;
    for (const each of hostPortsOf(pod)) {
      const { hostPort: port = 0, protocol } = each;
      const host = nodeAddressOf(each, ofNode);
      if (host === undefined) continue;
      const wanted: HostPort = { port, ...(protocol === 'UDP' && { protocol: 'UDP' }), to: { host, port } };
      warnings.push(...portWarning(pod, `hostPort ${port}`, { protocol, id: portId(wanted) }, refused, refusedAtNodes));
      if (protocol === 'SCTP') continue;
      const { address } = ofNode;
      const place = `${address} ${portId(wanted)}`;
      if (!atLocalhost.has(portId(wanted))) atLocalhost.set(portId(wanted), wanted);
      if (!atNodes.has(place)) atNodes.set(place, { ...wanted, address });
    }
  }
  return { atLocalhost: [...atLocalhost.values()], atNodes: [...atNodes.values()], warnings };
}
