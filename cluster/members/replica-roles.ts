import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { syncToDisk, writeWholeSync } from '../../base/files/write-whole.ts';
import { hasOwnStore } from '../state/config/external-store.ts';
import { isVoting, otherMachines, ownMachine, readStateFile, replicaNamesOf } from '../state/config/machine-table.ts';
import type { Layout } from '../state/layout/layout.ts';
import { UserError } from '../../base/user-error.ts';

/**
 * The special roles of replicas, in <data-dir>/membership.json. `removed`: the replica has left the cluster and never
 * starts. `joins`: it has no data, and `kuorum up` adds it as a new member. `leaves`: it is being removed; it may still
 * be a store member, but runs no API server.
 */
export type ReplicaRole = 'removed' | 'joins' | 'leaves';
export type ReplicaRoles = Readonly<Record<string, ReplicaRole>>;

/** The `stopReason` in the status of a replica whose role is `removed`. */
export const removedReason = 'removed with `kuorum member remove`';

const fileOf = (layout: Layout): string => join(layout.dataDir, 'membership.json');

const storedRoles = (layout: Layout): ReplicaRoles => readStateFile<ReplicaRoles>(fileOf(layout)) ?? {};

/** With an external etcd, no replica has a role. The file stays for a return to the cluster's own store. */
export const replicaRoles = (layout: Layout): ReplicaRoles => (hasOwnStore(layout.config) ? storedRoles(layout) : {});

export function refuseRemovedReplica(layout: Layout, name: string): void {
  if (replicaRoles(layout)[name] !== 'removed') return;
  throw new UserError(`${name} was removed from the cluster. Add it again with \`kuorum member add ${name}\``);
}

/**
 * True if this machine's replica stays a learner for now. The link (the process that connects the machines) promotes it
 * only if that results in an odd number of voters.
 */
export const staysLearner = ({ config: { machines } }: Layout): boolean =>
  machines !== undefined && ownMachine(machines)?.isLearner === true;

/** Returns the names of the voters on other machines. */
export const votersElsewhere = ({ config }: Layout): string[] =>
  otherMachines(config.machines).filter(isVoting).flatMap(replicaNamesOf);

/** Returns the names of the voting replicas of all machines. Local replicas with a special role do not count. */
export function votersOf(layout: Layout): string[] {
  const roles = replicaRoles(layout);
  const own = staysLearner(layout) ? [] : layout.replicas.map(({ name }) => name);
  return [...own.filter((name) => roles[name] === undefined), ...votersElsewhere(layout)];
}

/** Records a replica's role. `undefined` makes the replica an ordinary member. */
export function setReplicaRole(layout: Layout, replica: string, role: ReplicaRole | undefined): void {
  const { [replica]: _, ...others } = storedRoles(layout);
  const roles = role === undefined ? others : { ...others, [replica]: role };
  if (Object.keys(roles).length === 0) {
    rmSync(fileOf(layout), { force: true });
    syncToDisk(layout.dataDir);
  } else writeWholeSync(fileOf(layout), `${JSON.stringify(roles, null, 2)}\n`);
}
