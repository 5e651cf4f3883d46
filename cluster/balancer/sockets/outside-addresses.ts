import { isIPv4 } from 'node:net';
import { networkInterfaces } from 'node:os';

/**
 * Resolves `network.openOn` to this machine's current addresses.
 * Each item of `openOn` is `all`, `0.0.0.0` for all of IPv4, the name of a network interface, or an address.
 */
export const outsideAddresses = (openOn: readonly string[], interfaces = networkInterfaces()): string[] =>
  Object.entries(interfaces).flatMap(([name, own = []]) =>
    own
      .filter(({ internal, address }) => !internal && !/^fe[89ab]/i.test(address))
      .map(({ address }) => address)
      .filter((address) =>
        ['all', name, address, ...(isIPv4(address) ? ['0.0.0.0'] : [])].some((word) => openOn.includes(word)),
      ),
  );
