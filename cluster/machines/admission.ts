/** The inviter's side of a join. `offer` changes nothing, so that the newcomer can check all before `admit`. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { rfc3339, systemClock } from '../../base/clock.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import { version } from '../../base/version.ts';
import type { ClusterConfig } from '../config/config-schema.ts';
import { ownMachine } from '../config/machine-table.ts';
import type { Machine, MachineTable } from '../config/machine-table.ts';
import type { Layout } from '../layout/layout.ts';
import { foundersOf } from '../layout/state.ts';
import type { Address } from '../link/addresses.ts';
import type { Identity } from '../link/identity.ts';
import type { Link, Opening } from '../link/link.ts';
import { dialMachine } from '../link/port.ts';
import type { Place } from '../link/port.ts';
import { checked, hostsMax, isCount, isHost, isKey, isMachineName, isPort, list, object } from '../link/shapes.ts';
import { type KeyHashes, keysInUse } from '../status/shared-settings.ts';
import { findInvitation, saveInvitation } from './invitations.ts';
import type { Invitation } from './invitations.ts';
import { changeTable } from './stored-table.ts';
import { withMachine } from '../membership/table-changes.ts';

export interface Offer {
  readonly version: string;
  readonly nowMs: number;
  readonly config: ClusterConfig;
  readonly founders: number | undefined;
  /** absent if the inviter runs an older version */
  readonly keys?: KeyHashes | undefined;
  /** the table as it would be with the newcomer */
  readonly table: MachineTable;
}

export interface Admission {
  readonly table: MachineTable;
  readonly addresses: readonly Address[];
  /** files for the folder `pki`, by name */
  readonly pki: Readonly<Record<string, string>>;
}

/** The parts that the services of a machine share. */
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
const isWish = object({ name: isMachineName, nodeCount: isCount });
const probeMs = 5000;

/** Each replica signs certificates and tokens, so that the cluster needs no particular machine. */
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

function invitationFor({ dataDir }: Layout, key: string, { secret }: Opening): Invitation {
  const invitation = isKey(secret) ? findInvitation(dataDir, secret) : undefined;
  const again = 'Get a new one with `kuorum invite`';
  if (invitation === undefined) throw new UserError(`the token is wrong, or has expired. ${again}`);
  if ((invitation.usedBy ?? key) !== key) throw new UserError(`the token was already used. ${again}`);
  if (systemClock.nowMs() < invitation.untilMs) return invitation;
  throw new UserError(`the token expired at ${rfc3339(invitation.untilMs)}. ${again}`);
}

function checkVersion(opening: Opening): void {
  if (opening['version'] === version) return;
  const theirs = JSON.stringify(opening['version'] ?? '').slice(0, 40);
  throw new UserError(
    `the cluster runs Kuorum ${version}, and this machine has ${theirs}. Install the same version on both`,
  );
}

export async function offer({ link, layout }: Host, key: string, opening: Opening): Promise<Offer> {
  const { config, dataDir } = layout();
  const { isReplica } = invitationFor(layout(), key, opening);
  checkVersion(opening);
  const { name, nodeCount } = checked(isWish, opening);
  const table = withMachine(link.table, { name, nodeCount, key, isReplica }, config.network);
  // the headers for a collector may hold secrets
  const shared = { ...config, otlp: { ...config.otlp, headers: [] }, machines: undefined };
  const keys = isReplica ? await keysInUse(layout()) : undefined;
  return { version, nowMs: systemClock.nowMs(), config: shared, founders: foundersOf(dataDir), keys, table };
}

/** Connects to a newcomer, to see whether this machine reaches it. */
export async function probe({ identity }: Host, opening: Opening): Promise<void> {
  const probed = checked(isProbed, opening);
  (await dialMachine(identity, probed.key, probed, probeMs)).destroy();
}

/** A replica that only some machines reach would be cut off when these are gone. */
async function checkReached(host: Host, probed: Probed): Promise<void> {
  const { link } = host;
  const ask = async (machine: Machine): Promise<void> => {
    try {
      if (machine === ownMachine(link.table)) await probe(host, { ...probed });
      else await link.call(machine, { service: 'probe', ...probed }, 2 * probeMs);
    } catch (error) {
      throw new UserError(
        `${machine.name} cannot reach this machine (${messageOf(error)}). Open TCP port ${probed.port} in its firewall, ` +
          'name an address that leads here with --address, or join with a token without --replica',
      );
    }
  };
  const asked = link.table.machines.filter((each) => each.replicas.length > 0 && each.key !== probed.key);
  await Promise.all(asked.filter((machine) => link.isUp(machine)).map(ask));
}

export async function admit(host: Host, key: string, opening: Opening): Promise<Admission> {
  const { link } = host;
  const layout = host.layout();
  await offer(host, key, opening);
  const { name, nodeCount } = checked(isWish, opening);
  const { hosts, port } = checked(object<Place>(place), opening);
  const { isReplica } = invitationFor(layout, key, opening);
  if (isReplica) await checkReached(host, { key, hosts, port });
  // nothing runs between this check and the record, so that two machines cannot use one token at once
  const invitation = invitationFor(layout, key, opening);
  saveInvitation(layout.dataDir, { ...invitation, usedBy: key });
  const newcomer = { name, nodeCount, key, isReplica };
  const table = await changeTable(layout, link, (now) => withMachine(now, newcomer, layout.config.network)).catch(
    (error: unknown) => {
      if (!link.table.machines.some((machine) => machine.key === key)) saveInvitation(layout.dataDir, invitation);
      throw error;
    },
  );
  link.learn([{ key, hosts, port, stamp: 0 }]);
  const read = (file: string): [string, string] => [file, readFileSync(join(layout.pkiDir, file), 'utf8')];
  return { table, addresses: link.addresses, pki: Object.fromEntries(pkiFilesFor(isReplica).map(read)) };
}
