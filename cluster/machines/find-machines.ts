/**
 * `kuorum machine find`: gets the new addresses of other machines from the user and from the local network.
 * The link process then announces them to the rest of the cluster, as it does for any address change.
 */
import { join } from 'node:path';
import { sleep, systemClock } from '../../base/clock.ts';
import { hostPort } from '../../base/net/host-port.ts';
import { UserError } from '../../base/user-error.ts';
import { type Machine, linkName, otherMachines, ownMachine, refuseRemoved } from '../state/config/machine-table.ts';
import type { Layout } from '../state/layout/layout.ts';
import { type Address, emptyAddressFile, readAddressFile, writeAddressFile } from '../link/addresses.ts';
import { askLink } from '../link/ask-link.ts';
import { ensureIdentity } from '../link/identity.ts';
import { addressFileOf } from '../link/link.ts';
import { searchFor } from '../link/local-search.ts';
import { dialMachine } from '../link/port.ts';
import { silentMsMax } from '../link/presence.ts';
import { hostsMax, isHost, isPort } from '../link/shapes.ts';
import { askMachines } from '../members/status/machine-report.ts';
import { answeringMachines } from '../processes/other-machines.ts';
import { stateOf } from '../processes/processes.ts';

const dialMs = 4000;
const retryMs = 200;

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

/** Returns how long the link of any machine may take to notice that an address has changed, and to act on it. */
const noticeMsOf = ({ config }: Layout): number => silentMsMax(config.timeouts.election) + dialMs;

/**
 * True if the machine answers through the link. After an address change, the link counts a machine as connected until
 * its pings time out. So this function waits until the machine answers, or the link gives up on it.
 */
async function isConnected(layout: Layout, machine: Machine): Promise<boolean> {
  const endMs = systemClock.monotonicMs() + noticeMsOf(layout);
  while (answeringMachines(layout).includes(machine.key) && systemClock.monotonicMs() < endMs) {
    if ((await askMachines(layout, [machine])).get(machine.key)?.state === 'answered') return true;
    await sleep(retryMs);
  }
  return false;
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
  const file = readAddressFile(path) ?? emptyAddressFile(layout.config.port);
  if (machines === undefined || others.length === 0) {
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
    const hosts = await searchFor(known.key, known.port, noticeMsOf(layout));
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
  const connected = await Promise.all(others.map((machine) => isConnected(layout, machine)));
  const missing = others.filter(({ key }, i) => !connected[i] && !named.some((found) => found.key === key));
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
