/**
 * `kuorum machine find`: gets the new addresses of other machines from the user and from the local network.
 * The link process then announces them to the rest of the cluster, as it does for any address change.
 */
import { join } from 'node:path';
import { hostPort } from '../../base/net/host-port.ts';
import { UserError } from '../../base/user-error.ts';
import { linkName, otherMachines, ownMachine, refuseRemoved } from '../state/config/machine-table.ts';
import type { Layout } from '../state/layout/layout.ts';
import { type Address, readAddressFile, writeAddressFile } from '../link/addresses.ts';
import { askLink } from '../link/ask-link.ts';
import { ensureIdentity } from '../link/identity.ts';
import { addressFileOf } from '../link/link.ts';
import { searchFor } from '../link/local-search.ts';
import { dialMachine } from '../link/port.ts';
import { hostsMax, isHost, isPort } from '../link/shapes.ts';
import { answeringMachines } from '../processes/other-machines.ts';
import { stateOf } from '../processes/processes.ts';

const dialMs = 4000;

/** Reads `host`, `host:port`, `[::1]:port` or `::1`. */
export function parseAddress(text: string): { readonly host: string; readonly port: number | undefined } {
  const [, bracketed, plain, portText] = /^(?:\[(.*)\]|([^:]*))(?::(\d+))?$/.exec(text) ?? [];
  const host = bracketed ?? plain ?? text;
  const port = portText === undefined ? undefined : Number(portText);
  if (isHost(host) && (port === undefined || isPort(port))) return { host, port };
  throw new UserError(`"${text}" is not an address. Give a host name or an IP address, with or without a port`);
}

export interface FoundMachine {
  readonly name: string;
  readonly host: string;
}

/**
 * Resolves with the machines that answer at the given addresses. Also searches the local network for machines that are
 * still unreachable, and includes those it finds. Each machine is identified by its key.
 */
export async function findMachines(layout: Layout, texts: readonly string[]): Promise<FoundMachine[]> {
  const { machines } = layout.config;
  refuseRemoved(layout.config);
  const places = texts.map(parseAddress);
  const others = otherMachines(machines);
  const path = addressFileOf(layout.dataDir);
  const file = readAddressFile(path);
  if (machines === undefined || file === undefined || others.length === 0) {
    throw new UserError('this cluster has no other machine; `kuorum invite` adds one');
  }
  const identity = await ensureIdentity(join(layout.dataDir, linkName));
  const knownOf = (key: string): Address =>
    file.addresses.find((each) => each.key === key) ?? { key, hosts: [], port: file.port, stamp: 0 };
  const confirm = async (known: Address, host: string, port = known.port): Promise<Address> => {
    (await dialMachine(identity, known.key, { hosts: [host], port }, dialMs)).destroy();
    return { ...known, hosts: [...new Set([host, ...known.hosts])].slice(0, hostsMax), port, stamp: known.stamp + 1 };
  };
  const search = async (known: Address): Promise<Address[]> => {
    const hosts = await searchFor(known.key, known.port);
    return Promise.any(hosts.map(async (host) => [await confirm(known, host)])).catch(() => []);
  };
  const find = async ({ host, port: given }: (typeof places)[number]): Promise<Address> => {
    const attempts = others.map(({ key }) => confirm(knownOf(key), host, given));
    return Promise.any(attempts).catch((error: AggregateError) => {
      const why = (error.errors[0] as Error).message;
      throw new UserError(
        `no other machine of this cluster answers at ${hostPort(host, given ?? file.port)} (${why}). Check the address, and run \`kuorum up\` there`,
      );
    });
  };
  const named = await Promise.all(places.map(find));
  const settled = [...answeringMachines(layout), ...named.map(({ key }) => key)];
  const missing = others.filter(({ key }) => !settled.includes(key));
  const addresses = [...named, ...(await Promise.all(missing.map(({ key }) => search(knownOf(key))))).flat()];
  if (stateOf(layout, linkName).pid === undefined) {
    const kept = file.addresses.filter(({ key }) => !addresses.some((found) => found.key === key));
    writeAddressFile(path, { ...file, addresses: [...kept, ...addresses] });
  } else {
    await askLink(layout, ownMachine(machines)!, { service: 'learn', addresses }, dialMs).catch(() => {
      throw new UserError(
        'cannot send the addresses to the link. Run `kuorum stop link`, repeat this command, and run `kuorum up`',
      );
    });
  }
  return addresses.map(({ key, hosts }) => ({
    name: others.find((machine) => machine.key === key)!.name,
    host: hosts[0]!,
  }));
}
