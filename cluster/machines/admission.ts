/** Handles a join on the inviting machine. The new machine first calls `offer` for the settings, then `admit`. */
import { systemClock } from '../../base/clock.ts';
import { messageOf } from '../../base/user-error.ts';
import { version } from '../../base/version.ts';
import type { ClusterConfig } from '../state/config/config-schema.ts';
import { isVoting, ownMachine, type Machine, type MachineTable } from '../state/config/machine-table.ts';
import type { Layout } from '../state/layout/layout.ts';
import { initialReplicaCountOf } from '../state/layout/state.ts';
import type { Address } from '../link/addresses.ts';
import type { Identity } from '../link/identity.ts';
import type { Link, OpeningMessage } from '../link/link.ts';
import { dialMachine, type Place } from '../link/port.ts';
import { checked, hostsMax, isHost, isKey, isPort, list, object } from '../link/shapes.ts';
import { type ObservedByInviter, planAdmission } from '../plan/plan-join.ts';
import { type KeyHashes, keysInUse } from '../members/status/shared-settings.ts';
import { readPkiFile } from '../state/pki/pem-files.ts';
import { findInvitation, saveInvitation } from './invitations.ts';
import { changeTable } from './stored-table.ts';

export interface Offer {
  readonly version: string;
  readonly nowMs: number;
  readonly config: ClusterConfig;
  readonly founders: number | undefined;
  /** absent if the inviter runs an older version */
  readonly keys?: KeyHashes | undefined;
  /** the table of machines as it would be after the join */
  readonly table: MachineTable;
}

export interface Admission {
  readonly table: MachineTable;
  readonly addresses: readonly Address[];
  /** files for the folder `pki`, by name */
  readonly pki: Readonly<Record<string, string>>;
}

/** The state that all request handlers and background tasks of this machine's link process share. */
export interface Host {
  readonly link: Link;
  readonly identity: Identity;
  readonly layout: () => Layout;
}

interface Probed extends Place {
  readonly key: string;
}

const place = { hosts: list(isHost, hostsMax), port: isPort };
const isProbed = object<Probed>({ ...place, key: isKey });
const probeMs = 5000;

/**
 * Every machine with a replica gets these files, so that signing certificates and tokens does not depend on any single
 * machine.
 */
const authorityFiles = [
  'ca.crt',
  'ca.key',
  'etcd-ca.crt',
  'etcd-ca.key',
  'front-proxy-ca.crt',
  'front-proxy-ca.key',
  'sa.key',
];
export const pkiFilesFor = (isReplica: boolean): string[] => (isReplica ? authorityFiles : ['ca.crt']);

function observeInviter({ link, layout }: Host, { secret }: OpeningMessage): ObservedByInviter {
  const { config, dataDir } = layout();
  const invitation = isKey(secret) ? findInvitation(dataDir, secret) : undefined;
  return { invitation, nowMs: systemClock.nowMs(), table: link.table, network: config.network };
}

/** Connects to a joining machine, to check that this machine can reach it. */
export async function probe({ identity }: Host, opening: OpeningMessage): Promise<void> {
  const probed = checked(isProbed, opening);
  (await dialMachine(identity, probed.key, probed, probeMs)).destroy();
}

/** Asks each machine with a replica to dial the joining machine. Returns the first failure, if any. */
async function probeFromAll(host: Host, probed: Probed): Promise<ObservedByInviter['unreachedBy']> {
  const { link } = host;
  const ask = (machine: Machine) =>
    (machine === ownMachine(link.table)
      ? probe(host, { ...probed })
      : link.call(machine, { service: 'probe', ...probed }, 2 * probeMs)
    ).then(
      () => [],
      (error: unknown) => [{ name: machine.name, why: messageOf(error), port: probed.port }],
    );
  const asked = link.table.machines.filter((each) => each.replicas.length > 0 && each.key !== probed.key);
  return (await Promise.all(asked.filter((machine) => link.isUp(machine)).map(ask))).flat()[0];
}

/**
 * Returns the cluster's settings and machine table to a joining machine. If the request includes that machine's
 * addresses, this also checks that the store has a quorum, and that all voters run and can dial a joining replica.
 */
export async function offer(host: Host, key: string, opening: OpeningMessage): Promise<Offer> {
  const layout = host.layout();
  const { config, dataDir } = layout;
  const { isReplica } = planAdmission(key, opening, observeInviter(host, opening)).used;
  const probed = 'hosts' in opening ? checked(object<Place>(place), opening) : undefined;
  if (probed) await changeTable(layout, host.link);
  const unreachedBy =
    probed && isReplica ? await probeFromAll(host, { key, hosts: probed.hosts, port: probed.port }) : undefined;
  const downVoter = probed && host.link.table.machines.find((each) => isVoting(each) && !host.link.isUp(each))?.name;
  const { table } = planAdmission(key, opening, { ...observeInviter(host, opening), downVoter, unreachedBy });
  // do not share the OTLP endpoint and headers, because they may hold secrets
  const shared = { ...config, otlp: { ...config.otlp, endpoint: '', headers: [] }, machines: undefined };
  const keys = isReplica ? await keysInUse(layout) : undefined;
  return { version, nowMs: systemClock.nowMs(), config: shared, founders: initialReplicaCountOf(dataDir), keys, table };
}

export async function admit(host: Host, key: string, opening: OpeningMessage): Promise<Admission> {
  const { link } = host;
  const layout = host.layout();
  await offer(host, key, opening);
  const { hosts, port } = checked(object<Place>(place), opening);
  // check the invitation and mark it as used with no `await` between, so two machines cannot use one token at once
  const observed = observeInviter(host, opening);
  const { used } = planAdmission(key, opening, observed);
  saveInvitation(layout.dataDir, used);
  const enter = (now: MachineTable): MachineTable => planAdmission(key, opening, { ...observed, table: now }).table;
  const table = await changeTable(layout, link, enter).catch((error: unknown) => {
    if (!link.table.machines.some((machine) => machine.key === key))
      saveInvitation(layout.dataDir, observed.invitation!);
    throw error;
  });
  link.learn([{ key, hosts, port, stamp: 0 }]);
  const read = (file: string): [string, string] => [file, readPkiFile(layout.pkiDir, file)];
  return { table, addresses: link.addresses, pki: Object.fromEntries(pkiFilesFor(used.isReplica).map(read)) };
}
