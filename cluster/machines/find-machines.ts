/** `kuorum machine find`: tells this machine the new addresses of others. It passes them on as any other news. */
import { join } from 'node:path';
import { hostPort } from '../../base/net/host-port.ts';
import { UserError } from '../../base/user-error.ts';
import { linkName, otherMachines, ownMachine, refuseRemoved } from '../config/machine-table.ts';
import type { Layout } from '../layout/layout.ts';
import { type Address, readAddressFile, writeAddressFile } from '../link/addresses.ts';
import { askLink } from '../link/ask-link.ts';
import { ensureIdentity } from '../link/identity.ts';
import { addressFileOf } from '../link/link.ts';
import { dialMachine } from '../link/port.ts';
import { hostsMax, isHost, isPort } from '../link/shapes.ts';
import { stateOf } from '../processes/processes.ts';

const dialMs = 4000;

/** Reads `host`, `host:port`, `[::1]:port` or `::1`. */
export function parseAddress(text: string): { readonly host: string; readonly port: number | undefined } {
  const [, bracketed, plain, portText] = /^(?:\[(.*)\]|([^:]*))(?::(\d+))?$/.exec(text) ?? [];
  const host = bracketed ?? plain ?? text;
  const port = portText === undefined ? undefined : Number(portText);
  if (isHost(host) && (port === undefined || isPort(port))) return { host, port };
  throw new UserError(`"${text}" is no address. Give a host name or an IP address, with or without a port`);
}

/** Resolves with the names of the machines at these addresses. A machine's key shows which one it is. */
export async function findMachines(layout: Layout, texts: readonly string[]): Promise<string[]> {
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
  const find = async ({ host, port: given }: (typeof places)[number]): Promise<Address> => {
    const attempts = others.map(async ({ key }): Promise<Address> => {
      const known = file.addresses.find((each) => each.key === key) ?? { key, hosts: [], port: file.port, stamp: 0 };
      const port = given ?? known.port;
      (await dialMachine(identity, key, { hosts: [host], port }, dialMs)).destroy();
      return { ...known, hosts: [...new Set([host, ...known.hosts])].slice(0, hostsMax), port, stamp: known.stamp + 1 };
    });
    return Promise.any(attempts).catch((error: AggregateError) => {
      const why = (error.errors[0] as Error).message;
      throw new UserError(
        `no other machine of this cluster answers at ${hostPort(host, given ?? file.port)} (${why}). Check the address, and run \`kuorum up\` there`,
      );
    });
  };
  const addresses = await Promise.all(places.map(find));
  if (stateOf(layout, linkName).pid === undefined) {
    const kept = file.addresses.filter(({ key }) => !addresses.some((found) => found.key === key));
    writeAddressFile(path, { ...file, addresses: [...kept, ...addresses] });
  } else {
    await askLink(layout, ownMachine(machines)!, { service: 'learn', addresses }, dialMs).catch(() => {
      throw new UserError('the link did not take the addresses. Run `kuorum stop link`, this command, and `kuorum up`');
    });
  }
  return addresses.map(({ key }) => others.find((machine) => machine.key === key)!.name);
}
