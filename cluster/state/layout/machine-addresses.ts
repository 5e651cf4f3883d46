import { isIPv6 } from 'node:net';
import { networkInterfaces } from 'node:os';
import { textOrEmpty } from '../../../base/system/text-or-empty.ts';
import { familiesOf } from '../config/network-ranges.ts';

type Interfaces = ReturnType<typeof networkInterfaces>;

/** Returns the interface of the default route with the lowest metric, from the text of /proc/net/route. */
export function defaultInterface(routes: string): string | undefined {
  const found = routes.split('\n').flatMap((line) => {
    const [name, destination, , , , , metric, mask] = line.trim().split(/\s+/);
    return name !== undefined && destination === '00000000' && mask === '00000000'
      ? [{ name, metric: Number(metric) }]
      : [];
  });
  return found.sort((a, b) => a.metric - b.metric)[0]?.name;
}

/** Returns the interface's first address of each IP family, skipping IPv6 link-local addresses. */
export function addressesOf(name: string, families: readonly string[], interfaces: Interfaces): string[] {
  const own = (interfaces[name] ?? []).map(({ address }) => address).filter((address) => !/^fe[89ab]/i.test(address));
  return families.flatMap((family) => own.find((address) => isIPv6(address) === (family === 'IPv6')) ?? []);
}

/**
 * Returns this machine's main addresses, as kubelets report them: one for each IP family in `podCidr`.
 * Returns none if the machine has no network.
 */
export function machineAddresses(podCidr: string): string[] {
  const name = defaultInterface(textOrEmpty('/proc/net/route'));
  return name === undefined ? [] : addressesOf(name, familiesOf(podCidr), networkInterfaces());
}
