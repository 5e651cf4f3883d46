import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { isMissing } from '../../base/files/is-missing.ts';
import { UserError } from '../../base/user-error.ts';
import { hasOwnStore } from '../state/config/external-store.ts';
import { otherMachines } from '../state/config/machine-table.ts';
import type { Layout, ReplicaPlace } from '../state/layout/layout.ts';
import { notedDamageOf, stateOf, stopReasonOf } from '../processes/processes.ts';
import { isRestored, startedReplicas, updateState } from '../state/layout/state.ts';
import { canHeal, damageToHeal, isRejoining } from './damage.ts';
import { fenceReason } from './recovery-fence.ts';
import { replicaRoles, votersElsewhere, votersOf } from './replica-roles.ts';
import { isRootOnUsersCluster } from '../state/folders/cluster-owner.ts';
import { danglingLinkFault } from '../state/folders/refuse-folder.ts';

/**
 * True if the replica has a Raft log. The `store` folder does not matter here: a member can rebuild it from the log,
 * and a restored member has it before it has a log. (`holdsMember` in store/etcd/member/survivor.ts requires both.)
 */
export const hasLog = ({ dir }: Pick<ReplicaPlace, 'dir'>): boolean => existsSync(join(dir, 'raft'));

/** True if the log is known to be missing. For an inaccessible folder or a dangling link, `hasLog` is false too. */
export const hasNoLog = ({ dir }: ReplicaPlace): boolean =>
  isMissing(join(dir, 'raft')) && danglingLinkFault(dir) === undefined;

/** Returns the replicas that have or ever had a log. */
export function everStarted(layout: Layout): readonly string[] {
  const have = layout.replicas.filter(hasLog).map(({ name }) => name);
  // the list is missing if cluster.json is lost or from an older version. Then assume that all started if any has a log
  const saved = existsSync(layout.stateFile) ? startedReplicas(layout.dataDir) : undefined;
  const before = saved ?? (have.length > 0 ? layout.replicas.map(({ name }) => name) : []);
  return [...new Set([...before, ...have])];
}

/** Saves the result of `everStarted` in the cluster's state, and returns it. */
export function noteStarted(layout: Layout): readonly string[] {
  const started = everStarted(layout);
  const hasChanged = started.length !== startedReplicas(layout.dataDir)?.length;
  if (hasChanged && !isRootOnUsersCluster(layout.dataDir)) updateState(layout.dataDir, { started });
  return started;
}

/** True if a replica of a restored cluster has no `store` folder. If started, it would get another cluster ID. */
const hasLostStore = ({ dataDir }: Layout, { dir }: ReplicaPlace): boolean =>
  isRestored(dataDir) && isMissing(join(dir, 'store'));

/**
 * Returns the members whose log is gone. They must not start, because they have forgotten their votes and acknowledged
 * writes. For example, replicas 1 and 2 of three acknowledge a write. If 2 restarts empty, it may vote for 3, which
 * lacks that write.
 */
export function lostReplicas(layout: Layout, started = noteStarted(layout)): ReplicaPlace[] {
  if (!hasOwnStore(layout.config)) return [];
  const roles = replicaRoles(layout);
  return layout.replicas.filter(
    (replica) =>
      roles[replica.name] === undefined &&
      hasNoLog(replica) &&
      (started.includes(replica.name) || hasLostStore(layout, replica)) &&
      stateOf(layout, replica.name).pid === undefined,
  );
}

/** True if the intact voters are not a majority. Then no member can be replaced. */
const costsMajority = (broken: readonly string[], voters: readonly string[]): boolean =>
  broken.length > 0 && broken.length >= voters.length / 2;

/** Undefined while a majority is intact. `kuorum recover` needs at least one intact voter. */
function recoveryAdvice({ config }: Layout, broken: readonly string[], voters: readonly string[]): string | undefined {
  if (!costsMajority(broken, voters)) return undefined;
  const recover = broken.length < voters.length ? 'recover from the surviving replicas (`kuorum recover`), ' : '';
  const learner = otherMachines(config.machines).find(({ isLearner }) => isLearner)?.name;
  const copy =
    learner && recover === ''
      ? `continue with the copy on ${learner} (\`kuorum down\` and \`kuorum recover\` there), `
      : '';
  const restore = config.machines
    ? 'into a new cluster (`kuorum restore FILE --data-dir NEW`)'
    : '(`kuorum restore FILE`)';
  return `Bring the data back, ${recover}${copy}restore a backup ${restore}, or delete the cluster (\`kuorum reset\`)`;
}

/** Throws if the remaining replicas are not a majority. */
export function checkMajorityLeft(layout: Layout, lost: readonly string[], voters: readonly string[]): void {
  const advice = recoveryAdvice(layout, lost, voters);
  if (advice === undefined) return;
  // `voters` comes from the table of machines. After an interrupted removal of a machine, the table lists one member
  // too many, so the other machines may still have a majority
  const ifServing =
    '. If the cluster still works on another machine, remove this one there with `kuorum machine remove`, and join again';
  throw new UserError(
    `${lost.length} of ${voters.length} replicas (${lost.join(', ')}) in ${layout.dataDir} lost their data. ` +
      'Without a majority, nothing was started. ' +
      `${advice}${votersElsewhere(layout).length > 0 ? ifServing : ''}`,
  );
}

const removedByRecovery = 'its data belongs to a member that `kuorum recover` removed';

/** For each voter that cannot start with its data, returns the cause. Writes nothing. */
export function damagesOf(layout: Layout): Record<string, string> {
  const lost = lostReplicas(layout, everStarted(layout)).map(({ name }) => name);
  const causeOf = (name: string): string | undefined => {
    if (lost.includes(name)) return 'its data was lost';
    const isFenced = stopReasonOf(layout, name)?.includes(fenceReason);
    return notedDamageOf(layout, name) ?? (isFenced ? removedByRecovery : undefined);
  };
  const causes = votersOf(layout).map((name) => [name, causeOf(name)] as const);
  return Object.fromEntries(causes.filter((pair): pair is [string, string] => pair[1] !== undefined));
}

export function lossText(layout: Layout, { name, dir }: ReplicaPlace): string {
  const replace = `Bring the data back, or replace the member with \`kuorum replace ${name}\``;
  const advice = recoveryAdvice(layout, Object.keys(damagesOf(layout)), votersOf(layout)) ?? replace;
  return `${name} was not started, because it has lost its data (expected in ${dir}). ${advice}`;
}

/** True if the replica's last start was refused, because its data is that of a removed member or another cluster. */
function hasForeignData(layout: Layout, replica: string): boolean {
  const reason = replicaRoles(layout)[replica] === undefined ? stopReasonOf(layout, replica) : undefined;
  return /has been permanently removed|holds data of (cluster|member)/.test(reason ?? '');
}

/** Returns the command that repairs a damaged replica. Undefined if its next start repairs it automatically. */
export function repairOf(layout: Layout, replica: string): string | undefined {
  const damages = damagesOf(layout);
  const voters = votersOf(layout);
  const broken = voters.filter((name) => name in damages || hasForeignData(layout, name));
  if (costsMajority(broken, voters)) return broken.length < voters.length ? 'kuorum recover' : 'kuorum restore FILE';
  const isHealable = replica in damages && damages[replica] !== removedByRecovery;
  return canHeal(layout) && isHealable ? undefined : `kuorum replace ${replica}`;
}

/**
 * Returns why a stopped replica cannot start with its data, and the command that repairs it. `repair` is null if the
 * next start heals the replica. A folder with the data of a removed member or of another cluster does not heal.
 */
export function damageOf(layout: Layout, replica: string): { cause: string; repair: string | null } | null {
  const cause = damagesOf(layout)[replica];
  if (cause === undefined && !hasForeignData(layout, replica)) return null;
  return { cause: cause ?? 'its data is not that of a current member', repair: repairOf(layout, replica) ?? null };
}

/**
 * Throws if so many replicas are damaged that none can be replaced. If the cluster has only one voter, the message
 * begins with that of `startError`.
 */
export function checkDamage(layout: Layout, startError?: unknown): void {
  const damages = damagesOf(layout);
  const advice = recoveryAdvice(layout, Object.keys(damages), votersOf(layout));
  if (advice === undefined) return;
  if (votersOf(layout).length === 1 && startError instanceof Error)
    throw new UserError(`${startError.message}\nIt is the only replica, so it cannot be replaced. ${advice}`);
  const lines = Object.entries(damages).map(([name, cause]) => `${name} is damaged: ${cause}\n`);
  throw new UserError(`${lines.join('')}The other replicas do not form a majority, so none can be replaced. ${advice}`);
}

/** For each stopped replica that must rejoin the store with empty data, returns the cause. */
export function damagedReplicas(layout: Layout): Record<string, string> {
  const damaged = new Map(canHeal(layout) ? lostReplicas(layout).map(({ name }) => [name, 'its data was lost']) : []);
  for (const { name } of layout.replicas) {
    const damage = isRejoining(layout, name) ? notedDamageOf(layout, name) : damageToHeal(layout, name);
    if (damage !== undefined) damaged.set(name, damage);
  }
  return Object.fromEntries(damaged);
}

/** Returns the names of the replicas that are damaged, or whose healing is unfinished. */
export function replicasToHeal(layout: Layout): string[] {
  const damaged = damagedReplicas(layout);
  return layout.replicas.map(({ name }) => name).filter((name) => name in damaged || isRejoining(layout, name));
}
