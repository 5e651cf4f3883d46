import { rmSync } from 'node:fs';
import { isIP } from 'node:net';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '../../base/clock.ts';
import { UserError } from '../../base/user-error.ts';
import { ifFound } from '../../client/api-errors.ts';
import { nodes } from '../../client/resources.ts';
import { linkName, linkPortOffset, machineLabel, ownMachine, saveTable } from '../state/config/machine-table.ts';
import type { ClusterConfig } from '../state/config/config-schema.ts';
import { type Layout, numbers, everyPlace } from '../state/layout/layout.ts';
import { hasNodeNetwork } from '../state/layout/node-network.ts';
import { loadState, saveState } from '../state/layout/state.ts';
import { hostsOf, readAddressFile, writeAddressFile, type Listening } from '../link/addresses.ts';
import { ensureIdentity, hashOf, newSecret } from '../link/identity.ts';
import { addressFileOf } from '../link/link.ts';
import { isHost, isMachineName, isPort } from '../link/shapes.ts';
import { tokenText } from '../link/token.ts';
import { refuseRemovedReplica, replicaRoles } from '../members/replica-roles.ts';
import type { ReportProgress } from '../members/set-aside.ts';
import { StoreAdmin } from '../members/store-admin.ts';
import { withAdminClient } from '../state/pki/admin-client.ts';
import { checkCanLink } from '../plan/check-config.ts';
import { buildOf, runningComponents, stateOf } from '../processes/processes.ts';
import { stopComponents } from '../processes/stop-components.ts';
import { startOne } from '../plan/start/start-one.ts';
import { saveInvitation } from './invitations.ts';

/** The user's choice of the name, port and addresses by which other machines know this one. */
export interface MachineChoices {
  readonly name?: string | undefined;
  readonly port?: number | undefined;
  readonly address?: readonly string[] | undefined;
}

export interface InviteOptions extends MachineChoices {
  readonly isReplica: boolean;
  readonly lifeMs: number;
  /** after an abort, `invite` makes no token. It finishes its restarts, because a second run would skip them */
  readonly signal?: AbortSignal;
}

/** Returns the chosen name, or one made from the host name. */
export function machineName({ name }: MachineChoices, host = hostname()): string {
  const [label = ''] = host.toLowerCase().split('.');
  const chosen =
    name?.toLowerCase() ??
    label
      .replace(/[^a-z0-9]+/g, '-')
      .slice(0, 40)
      .replace(/^-|-$/g, '');
  if (isMachineName(chosen)) return chosen;
  throw new UserError(
    `"${name ?? host}" is not a valid machine name. Set --name to at most 40 letters, digits and hyphens`,
  );
}

/** False for the wildcard addresses 0.0.0.0 and ::, and for a mistyped address such as 192.168.1. */
const canBeDialed = (host: string): boolean =>
  isIP(host) === 0 ? /^(\w[\w-]*\.)*(?!\d+\.?$)\w[\w-]*\.?$/.test(host) : /[^0.:]/.test(host);

export function listeningOf({ port, address }: MachineChoices, apiPort: number, before?: Listening): Listening {
  if (process.platform !== 'linux') throw new UserError('a cluster of several machines needs Linux on every machine');
  const named = address?.map((host) => host.replace(/^\[(.*)\]$/, '$1'));
  const wrong = named?.find((host): boolean => !isHost(host) || !canBeDialed(host));
  if (wrong !== undefined)
    throw new UserError(
      `--address must be a name or address at which other machines reach this one, without a port, not "${wrong}"`,
    );
  if (port !== undefined && !isPort(port)) throw new UserError(`--port must be from 1 to 65535, not ${String(port)}`);
  return { port: port ?? before?.port ?? apiPort + linkPortOffset, named: named ?? before?.named ?? [] };
}

const isSameListening = (a: Listening | undefined, b: Listening): boolean =>
  a?.port === b.port && a.named.join() === b.named.join();

/** Refuses a --port that the balancer or a present or future replica needs on each machine. */
export function checkLinkPort({ port }: MachineChoices, config: ClusterConfig): void {
  const needed = everyPlace({ config }).flatMap(({ apiPort, clientPort, peerPort }) => [apiPort, clientPort, peerPort]);
  if (port === undefined || ![config.port, config.port + 1, ...needed].includes(port)) return;
  throw new UserError(
    `the cluster itself needs port ${port}. Here, --port is the port for other machines; leave it out to use ${config.port + linkPortOffset}`,
  );
}

/** Applies --port and --address to a machine that has joined. If they have changed, stops the link process. */
export async function changeListening(layout: Layout, choices: MachineChoices): Promise<void> {
  const path = addressFileOf(layout.dataDir);
  const known = readAddressFile(path);
  const listening = listeningOf(choices, layout.config.port, known);
  if (isSameListening(known, listening)) return;
  checkLinkPort(choices, layout.config);
  await stopComponents(layout, [linkName]);
  writeAddressFile(path, { addresses: [], ...known, ...listening });
}

async function checkCanInvite(layout: Layout): Promise<void> {
  checkCanLink(layout);
  const { machines } = layout.config;
  if (machines !== undefined && layout.replicas.length === 0) {
    const others = machines.machines.filter(({ replicas }) => replicas.length > 0).map(({ name }) => name);
    throw new UserError(`only a machine with a replica can invite. Run \`kuorum invite\` on ${others.join(' or ')}`);
  }
  if (runningComponents(layout).some((name) => buildOf(layout, name) === undefined)) {
    throw new UserError('an older version of Kuorum runs this cluster. Run `kuorum upgrade` first');
  }
  const [changed] = Object.keys(replicaRoles(layout));
  if (machines === undefined && changed !== undefined) {
    refuseRemovedReplica(layout, changed);
    throw new UserError(`${changed} is still joining or leaving. Run \`kuorum up\``);
  }
  await new StoreAdmin(layout).list();
}

/** Writes the initial machine table, in which this machine has all replicas and nodes. */
function beginTable(layout: Layout, key: string, name: string): Layout {
  const own = { name, key, replicas: numbers(layout.replicas.length), nodes: numbers(layout.nodes.length) };
  const machines = [{ ...own, isLearner: false, isFirst: true }];
  saveTable(layout.dataDir, { id: newSecret(), version: 1, machines, removed: [], own: key });
  return saveState(loadState(layout.dataDir).config);
}

/** Turns the cluster back into a single-machine cluster. The component `link` must not be running. */
export function revertToSingleMachine({ dataDir, config }: Layout): void {
  saveState({ ...config, machines: undefined });
  rmSync(join(dataDir, linkName), { recursive: true, force: true });
}

/** Starts the component `link` with the port and addresses in `listening`. On failure, restores the previous state. */
async function ensureLink(before: Layout, key: string, listening: Listening, options: InviteOptions): Promise<Layout> {
  const path = addressFileOf(before.dataDir);
  const known = readAddressFile(path);
  const own = before.config.machines && ownMachine(before.config.machines);
  if (own !== undefined && options.name !== undefined && machineName(options) !== own.name) {
    throw new UserError(`this machine is named ${own.name}, which cannot change. Leave out --name`);
  }
  // write this file first, so that a crash keeps --port and --address
  if (own === undefined) writeAddressFile(path, { addresses: [], ...listening });
  const layout = own === undefined ? beginTable(before, key, machineName(options)) : before;
  if (isSameListening(known, listening) && stateOf(layout, linkName).pid !== undefined) return layout;
  await stopComponents(layout, [linkName]);
  writeAddressFile(path, { addresses: [], ...known, ...listening });
  try {
    await startOne(layout, linkName);
    return layout;
  } catch (error) {
    await stopComponents(layout, [linkName]);
    if (own === undefined || known === undefined) revertToSingleMachine(layout);
    else {
      writeAddressFile(path, known);
      await startOne(layout, linkName);
    }
    throw error;
  }
}

/** Adds the machine label to the existing nodes. Kubelets that start later set it themselves. */
async function labelNodes(layout: Layout): Promise<void> {
  const servers = layout.replicas.map(({ apiUrl }) => apiUrl);
  const patch = { metadata: { labels: { [machineLabel]: ownMachine(layout.config.machines!)?.name } } };
  await withAdminClient(layout, servers, 'kuorum-invite', (client) =>
    Promise.all(layout.nodes.map(({ name }) => ifFound(client.resource(nodes).patch(name, 'merge', patch)))),
  );
}

/** Listens for other machines, and returns a token with which one can join. The caller must hold the cluster's lock. */
export async function invite(before: Layout, options: InviteOptions, say: ReportProgress): Promise<string> {
  const { dataDir, config } = before;
  const listening = listeningOf(options, config.port, readAddressFile(addressFileOf(dataDir)));
  checkLinkPort(options, config);
  const hosts = hostsOf(listening);
  if (hosts.length === 0) {
    throw new UserError(
      'this machine has no address but loopback. Connect it to a network, or give an address with --address',
    );
  }
  if (config.machines === undefined) machineName(options); // throws for an invalid name
  await checkCanInvite(before);
  const needsRestart = !hasNodeNetwork(before);
  const { key } = await ensureIdentity(join(dataDir, linkName));
  const layout = await ensureLink(before, key, listening, options);
  for (const { name } of needsRestart ? layout.replicas : []) {
    if (stateOf(layout, name).pid === undefined) continue;
    say(`Restarting ${name}, so that it reaches the nodes of other machines`);
    await stopComponents(layout, [name]);
    await startOne(layout, name);
  }
  if (before.config.machines === undefined) await labelNodes(layout);
  options.signal?.throwIfAborted();
  const secret = newSecret();
  const untilMs = systemClock.nowMs() + options.lifeMs;
  const { isReplica } = options;
  saveInvitation(dataDir, { id: hashOf(secret), isReplica, untilMs });
  return tokenText({ hosts, port: listening.port, key, secret, isReplica, untilMs });
}
