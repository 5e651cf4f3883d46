import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { UserError } from '../../base/user-error.ts';
import type { Layout, ReplicaPlace } from '../layout/layout.ts';
import { stateOf } from '../processes/processes.ts';
import { isRestored, startedReplicas, updateState } from '../layout/state.ts';
import { replicaRoles } from './replica-roles.ts';

/** True if the replica has a log. `holdsMember` also checks the store, which a member can rebuild from its log, and which a restored one has before its log. */
export const hasLog = ({ dir }: ReplicaPlace): boolean => existsSync(join(dir, 'raft'));

/** Returns the replicas that have or ever had a log. */
export function everStarted(layout: Layout): readonly string[] {
  const have = layout.replicas.filter(hasLog).map(({ name }) => name);
  // an older version created the cluster without this record. If one replica has a log, all had one
  const before = startedReplicas(layout.dataDir) ?? (have.length > 0 ? layout.replicas.map(({ name }) => name) : []);
  return [...new Set([...before, ...have])];
}

/** Records `everStarted`, and returns it. */
export function noteStarted(layout: Layout): readonly string[] {
  const started = everStarted(layout);
  if (started.length !== startedReplicas(layout.dataDir)?.length) updateState(layout.dataDir, { started });
  return started;
}

/** True if a replica of a restored cluster has no store. An empty one would belong to another cluster. */
const hasLostStore = ({ dataDir }: Layout, { dir }: ReplicaPlace): boolean =>
  isRestored(dataDir) && !existsSync(join(dir, 'store'));

/**
 * Returns members whose log is gone. They would vote without regard to their earlier promises. If 1 and 2 of
 * three have acknowledged a write, and 2 returns empty, it may elect 3, which has never seen that write.
 */
export function lostReplicas(layout: Layout, started = noteStarted(layout)): ReplicaPlace[] {
  const roles = replicaRoles(layout);
  return layout.replicas.filter(
    (replica) =>
      roles[replica.name] === undefined &&
      !hasLog(replica) &&
      (started.includes(replica.name) || hasLostStore(layout, replica)) &&
      stateOf(layout, replica.name).pid === undefined,
  );
}

export const lossText = ({ name, dir }: ReplicaPlace): string =>
  `${name} was not started, because it has lost its data (expected in ${dir}). Bring the data back, or replace the ` +
  `member with \`kuorum replace ${name}\``;

/** Throws if the remaining replicas are no majority. */
export function checkMajorityLeft({ dataDir }: Layout, lost: readonly string[], voters: readonly string[]): void {
  if (lost.length === 0 || lost.length < voters.length / 2) return;
  throw new UserError(
    `${lost.join(', ')} of ${voters.length} replicas in ${dataDir} lost their data. The others are no ` +
      'majority, so nothing was started. Bring the data back, recover what survives (`kuorum recover`), ' +
      'restore a backup (`kuorum restore FILE`), or delete the cluster (`kuorum reset`)',
  );
}
