import { isIP } from 'node:net';
import { newNotFound, StatusError } from '../../api/meta/status.ts';
import type { Node } from '../../api/types/core-v1.ts';
import type { ObjectStore } from '../objects/object-store.ts';

export interface NodeAddressing {
  /** types of addresses, the preferred one first */
  readonly preferred: readonly string[];
  /** the kubelet port to use if a node's status has none */
  readonly port: number;
}

export const preferredAddressesDefault: readonly string[] = [
  'Hostname',
  'InternalDNS',
  'InternalIP',
  'ExternalDNS',
  'ExternalIP',
];
export const kubeletPortDefault = 10_250;

export interface NodeLocation {
  readonly host: string;
  readonly port: number;
}

/** True for a plain host name or address. The value is untrusted: a node reports it, and we put it in a URL. */
const isHost = (text: string): boolean => isIP(text) !== 0 || /^[A-Za-z0-9._-]+$/.test(text);

/** Returns where the node's kubelet listens, from the node's status. Throws if there is no such node or address. */
export async function locateNode(
  store: ObjectStore,
  name: string,
  { preferred, port }: NodeAddressing,
): Promise<NodeLocation> {
  const node = (await store.get('', 'nodes', '', name)) as unknown as Node | undefined;
  if (node === undefined) throw newNotFound({ group: '', resource: 'nodes' }, name);
  const addresses = node.status?.addresses ?? [];
  for (const type of preferred) {
    const host = addresses.find((each) => each.type === type)?.address;
    if (host && isHost(host)) return { host, port: node.status?.daemonEndpoints?.kubeletEndpoint?.Port || port };
  }
  const known = addresses.map(({ type, address }) => `{${type} ${address}}`).join(' ');
  // the `reason` field is empty, as in kube-apiserver
  throw new StatusError(500, '', `no preferred addresses found; known addresses: [${known}]`);
}
