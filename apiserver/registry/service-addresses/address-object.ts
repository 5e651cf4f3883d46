import { randomUUID } from 'node:crypto';
import type { KubeObject } from '../../../api/meta/kube-object.ts';
import type { Service } from '../../../api/types/core-v1.ts';
import type { IPAddress } from '../../../api/types/networking-v1.ts';
import { canonicalIp } from '../../../base/net/ip-address.ts';
import { familyOf } from '../../../base/net/ip-block.ts';

export const clusterIpsOf = (service: Service | undefined): string[] =>
  (service?.spec?.clusterIPs ?? []).filter((ip) => ip !== '' && ip !== 'None');

const familyLabel = 'ipaddress.kubernetes.io/ip-family';
const managerLabel = 'ipaddress.kubernetes.io/managed-by';
const manager = 'ipallocator.k8s.io';

/** Returns the object that reserves an address for a Service. */
export const addressOf = (ip: string, { metadata }: Service): KubeObject => ({
  kind: 'IPAddress',
  apiVersion: 'networking.k8s.io/v1',
  metadata: {
    name: canonicalIp(ip),
    uid: randomUUID(),
    creationTimestamp: metadata?.creationTimestamp,
    labels: { [familyLabel]: familyOf(ip), [managerLabel]: manager },
  },
  spec: { parentRef: { resource: 'services', namespace: metadata?.namespace, name: metadata?.name } },
});

/** True if an API server created the IPAddress. Such an address must belong to a Service. */
export const isManaged = ({ metadata }: IPAddress): boolean => metadata?.labels?.[managerLabel] === manager;

/** True if the address is reserved for exactly this Service. */
export function isReservedFor(address: IPAddress, { metadata }: Service): boolean {
  const { group, resource, namespace, name } = address.spec?.parentRef ?? {};
  const family = familyOf(address.metadata?.name ?? '');
  return (
    isManaged(address) &&
    address.metadata?.labels?.[familyLabel] === family &&
    !group &&
    resource === 'services' &&
    namespace === metadata?.namespace &&
    name === metadata?.name
  );
}
