import { isDeepStrictEqual } from 'node:util';
import { writeWholeSync } from '../../base/files/write-whole.ts';
import { outsideAddresses } from '../balancer/sockets/outside-addresses.ts';
import { linkPortOffset, readLinkFile } from '../state/config/machine-table.ts';
import type { Place } from './port.ts';
import { hostsMax, isCount, isHost, isKey, isPort, list, machinesMax, object } from './shapes.ts';

/**
 * The addresses at which a machine listens. Machines gossip these records, and a machine's record with the highest
 * `stamp` wins, so no quorum is needed.
 */
export interface Address extends Place {
  readonly key: string;
  readonly stamp: number;
  /** true if the machine accepts pod traffic over VXLAN */
  readonly hasVxlan?: boolean;
}

export const isAddresses = list(
  object<Omit<Address, 'hasVxlan'>>({ key: isKey, stamp: isCount, hosts: list(isHost, hostsMax), port: isPort }),
  machinesMax,
);

/** The user's settings for the port and addresses at which other machines reach this one. */
export interface Listening {
  readonly port: number;
  /** extra host names and IP addresses of this machine, besides those of its network interfaces */
  readonly named: readonly string[];
}

export interface AddressFile extends Listening {
  readonly addresses: readonly Address[];
}

/** Returns the addresses at which other machines might reach this one, IPv4 first. */
export const interfaceHosts = (): string[] =>
  outsideAddresses(['all']).sort((a, b) => Number(a.includes(':')) - Number(b.includes(':')));

export const hostsOf = ({ named }: Listening, found = interfaceHosts()): string[] =>
  [...new Set([...named, ...found])].slice(0, hostsMax);

/**
 * Returns the newest record of each machine in `keys`. `own` holds this machine's current addresses. If they differ
 * from its newest record, they replace that record, with a higher stamp.
 */
export function mergeAddresses(
  all: readonly Address[],
  keys: readonly string[],
  own: Omit<Address, 'stamp'>,
): Address[] {
  return keys.flatMap((key) => {
    const [newest] = all.filter((each) => each.key === key).sort((a, b) => b.stamp - a.stamp);
    const isRight = key !== own.key || isDeepStrictEqual(newest, { ...own, stamp: newest?.stamp });
    return isRight ? (newest ?? []) : { ...own, stamp: (newest?.stamp ?? 0) + 1 };
  });
}

export const readAddressFile = (path: string): AddressFile | undefined => readLinkFile<AddressFile>(path);

/** Replaces a lost file. The machines then find each other again, unless this one had another port. */
export const emptyAddressFile = (apiPort: number): AddressFile => ({
  port: apiPort + linkPortOffset,
  named: [],
  addresses: [],
});

export const writeAddressFile = (path: string, content: AddressFile): void =>
  writeWholeSync(path, `${JSON.stringify(content, null, 2)}\n`);
