/**
 * The table of machines. It is created the first time `kuorum invite` runs. See
 * docs/internals/machines.md for the design.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { UserError, messageOf } from '../../../base/user-error.ts';
import { isMissing } from '../../../base/files/is-missing.ts';
import { writeWholeSync } from '../../../base/files/write-whole.ts';
import { isDenied, noAccessText } from '../folders/cluster-owner.ts';

export interface Machine {
  readonly name: string;
  /** the hash of the machine's public key. It identifies the machine even if its address changes */
  readonly key: string;
  /** its replicas, by number (2 for `replica-2`). A machine without replicas is a worker, and has no CA key */
  readonly replicas: readonly number[];
  readonly nodes: readonly number[];
  /** true while its replica is a Raft learner, which does not vote yet */
  readonly isLearner: boolean;
  /** true for the machine on which the cluster began */
  readonly isFirst: boolean;
}

/** The store has the authoritative table, and each machine keeps a copy on its disk. */
export interface MachineTable {
  /** distinguishes this table from another cluster's, which a restored backup may contain */
  readonly id: string;
  /** grows with each change */
  readonly version: number;
  readonly machines: readonly Machine[];
  /** the `key` of each of the most recently removed machines */
  readonly removed: readonly string[];
  /** details of the last `kuorum recover` */
  readonly recovery?: Recovery | undefined;
}

export interface Recovery {
  readonly atMs: number;
  /** the keys of the machines that the recovery assumed lost, and removed */
  readonly lost: readonly string[];
}

/** A machine's copy of the table. */
export interface Machines extends MachineTable {
  /** this machine's key */
  readonly own: string;
}

/** The component that connects a machine with the others. */
export const linkName = 'link';

/** The link's port is the API port plus this. Offset 1 is taken by the port that routes to Services by host name. */
export const linkPortOffset = 2;

export const linkFileOf = (dataDir: string, name: string): string => join(dataDir, linkName, name);
export const tableFileOf = (dataDir: string): string => linkFileOf(dataDir, 'machines.json');

/** Thrown if one of the cluster's state files cannot be read. `kuorum reset` works despite this error. */
export class DamagedStateError extends UserError {}

const unreadableText = (path: string, error: unknown): string => `${path} cannot be read (${messageOf(error)})`;

/** Returns undefined if the file does not exist. */
// oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- the caller knows what it has written
export function readStateFile<T>(path: string, otherwise = 'delete the cluster with `kuorum reset`'): T | undefined {
  try {
    return JSON.parse(readFileSync(path, 'utf8')) as T;
  } catch (error) {
    if (isDenied(error)) throw new DamagedStateError(noAccessText(path));
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT' || isMissing(path)) return undefined;
    if (code !== undefined && code !== 'EISDIR') throw new DamagedStateError(unreadableText(path, error));
    throw new DamagedStateError(`${path} is damaged (${messageOf(error)}). Restore the file, or ${otherwise}`);
  }
}

/** Reads a file that the cluster can do without, such as an invitation or the last known addresses. */
// oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- the caller knows what it has written
export const readLinkFile = <T>(path: string): T | undefined => readStateFile<T>(path, 'delete it');

/** The advice for a machine that has lost a file that makes it a member. */
export const rejoinAdvice =
  'if the cluster works without this machine, save its volumes, run `kuorum machine remove` on another machine, ' +
  "move this machine's folder away, and join again";

export const lostTableAdvice = `copy it from another machine, and set "own" in it to this machine's key. Or, ${rejoinAdvice}`;

export const readTable = (dataDir: string): Machines | undefined =>
  readStateFile<Machines>(tableFileOf(dataDir), lostTableAdvice);

/** Returns this machine's entry in the table. Undefined if this machine was removed. */
export const ownMachine = ({ machines, own }: Machines): Machine | undefined => machines.find(({ key }) => key === own);

export const otherMachines = (table: Machines | undefined): Machine[] =>
  table?.machines.filter(({ key }) => key !== table.own) ?? [];

export const replicaNamesOf = ({ replicas }: Machine): string[] => replicas.map((number) => `replica-${number}`);
export const nodeNamesOf = ({ nodes }: Machine): string[] => nodes.map((number) => `node-${number}`);

export const isVoting = ({ replicas, isLearner }: Machine): boolean => replicas.length > 0 && !isLearner;

/** True if the machines for which `some` returns true have a majority of the voting replicas. */
export function isMajority({ machines }: MachineTable, some: (machine: Machine) => boolean): boolean {
  const votes = (list: readonly Machine[]): number => list.filter(isVoting).flatMap(({ replicas }) => replicas).length;
  return votes(machines.filter(some)) > votes(machines) / 2;
}

/** Throws if the cluster has a table of machines. For commands that work only on a single-machine cluster. */
export function refuseOnMachines(
  { machines, replicas }: { readonly machines?: Machines | undefined; readonly replicas: number },
  what: string,
  advice: string,
): void {
  if (machines === undefined) return;
  const own = ownMachine(machines);
  const reverts = own?.isFirst === true && own.replicas.length === replicas;
  const until = reverts
    ? 'its invitations expire, even used ones, and it has run alone for 10 s'
    : 'you restore its backup into a new cluster';
  const alone = otherMachines(machines).length > 0 ? '' : `. With one machine, it counts as such until ${until}`;
  throw new UserError(`${what} does not work on a cluster of several machines. ${advice}${alone}`);
}

/**
 * The MTU of pods and nodes. It is large, because fewer packets mean less work for the `link` component. The link
 * tunnels packets over TCP, so they may exceed the MTU of the network between the machines.
 */
export const linkedMtu = 60_000;
/** The MTU with `network.vxlan`: Ethernet's MTU minus the VXLAN headers. */
export const vxlanMtu = 1450;

export const removedText =
  'this machine was removed from the cluster. `kuorum reset` deletes its data; then it can join again';

/**
 * While this file exists, the machine must stay down, even though its table still lists it. The file contains the
 * reason, and only the user deletes it.
 */
export const haltFileOf = (dataDir: string): string => linkFileOf(dataDir, 'halted');

/** The reason to give if the disk was too full to write the real one. */
const unwrittenHaltText = (file: string): string =>
  'this machine has stopped, because of a conflict with another machine, and could not write the reason to its disk. ' +
  `\`kuorum logs link\` may show it. Run \`kuorum reset\` and join again, or resolve the conflict and delete ${file}`;

/** Returns why this machine must not start. Undefined only if the halt file is known to be missing. */
export function haltOf(dataDir: string): string | undefined {
  const file = haltFileOf(dataDir);
  if (isMissing(file)) return undefined;
  try {
    return readFileSync(file, 'utf8').trim() || unwrittenHaltText(file);
  } catch (error) {
    return unreadableText(file, error);
  }
}

interface MachinePlace {
  readonly dataDir: string;
  readonly machines?: Machines | undefined;
}

/** Returns why this machine no longer belongs to its cluster; undefined if it still does. */
export function removalReasonOf({ dataDir, machines }: MachinePlace): string | undefined {
  if (machines === undefined) return undefined;
  return ownMachine(machines) === undefined ? removedText : haltOf(dataDir);
}

export function refuseRemoved(config: MachinePlace): void {
  const why = removalReasonOf(config);
  if (why !== undefined) throw new UserError(why);
}

export const saveTable = (dataDir: string, table: Machines): void =>
  writeWholeSync(tableFileOf(dataDir), `${JSON.stringify(table, null, 2)}\n`);

export const removedKeysMax = 200;
/**
 * A recovery raises the table's version by this much, so that it exceeds any version that the lost majority may have
 * reached meanwhile.
 */
const recoveryLead = 1_000_000;

/**
 * True if a `kuorum recover` happened between the two tables. It detects the jump in `version`, because older Kuorum
 * releases do not set the field `recovery`.
 */
export const isRecoveredFrom = (before: MachineTable, after: MachineTable): boolean =>
  after.version - before.version > recoveryLead / 2;

/**
 * Returns the table after `kuorum recover`. It drops the other machines with replicas, because their logs have
 * diverged.
 */
export function withOnlyOwnReplicas(table: Machines, atMs: number): Machines {
  const lost = otherMachines(table).filter(({ replicas }) => replicas.length > 0);
  const lostKeys = lost.map(({ key }) => key);
  return {
    ...table,
    version: table.version + recoveryLead,
    machines: table.machines
      .filter((machine) => !lost.includes(machine))
      .map((machine) => ({ ...machine, isLearner: false })),
    removed: [...table.removed, ...lostKeys].slice(-removedKeysMax),
    recovery: { atMs, lost: [...(table.recovery?.lost ?? []), ...lostKeys].slice(-removedKeysMax) },
  };
}

/** The Node label whose value is the name of the node's machine. */
export const machineLabel = 'kuorum.dev/machine';

/**
 * Names a machine's disk in the affinity of volumes; undefined for the first machine, which keeps the default. It has
 * part of the key, because a machine that later joins with the same name lacks these volumes.
 */
export const volumesGroupOf = ({ isFirst, name, key }: Machine): string | undefined =>
  isFirst ? undefined : `${name}-${Buffer.from(key, 'base64url').toString('hex', 0, 4)}`;
