import { networkInterfaces } from 'node:os';
import { familiesOf } from '../config/network-ranges.ts';

const loopbacks = { IPv4: '127.0.0.1', IPv6: '::1' } as const;

/**
 * Returns the loopback addresses for a node that shares this machine's network namespace: one for each IP family in
 * `podCidr`, if the machine supports that family.
 */
export function loopbacksFor(podCidr: string): string[] {
  const own = Object.values(networkInterfaces()).flatMap((all) => (all ?? []).map(({ address }) => address));
  const found = familiesOf(podCidr)
    .map((family) => loopbacks[family])
    .filter((address) => own.includes(address));
  return found.length > 0 ? found : [loopbacks.IPv4];
}
