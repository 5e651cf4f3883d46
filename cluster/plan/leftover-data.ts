import { existsSync } from 'node:fs';
import { silentLog } from '../../base/log.ts';
import { UserError } from '../../base/user-error.ts';
import { DataDirLockedError } from '../../raft/runtime/disk/data-dir-lock.ts';
import type { Survivor } from '../../store/etcd/member/member.ts';
import type { ClusterConfig } from '../state/config/config-schema.ts';
import { hasOwnStore } from '../state/config/external-store.ts';
import {
  type Machines,
  isVoting,
  otherMachines,
  ownMachine,
  readTable,
  rejoinAdvice,
  replicaNamesOf,
} from '../state/config/machine-table.ts';
import { type ReplicaPlace, everyPlace, layoutOf } from '../state/layout/layout.ts';
import { replicaRoles } from '../members/replica-roles.ts';
import { hasLog } from '../members/lost-replicas.ts';

const namesOf = (replicas: readonly ReplicaPlace[]): string => replicas.map(({ name }) => name).join(', ');

async function readAny(replicas: readonly ReplicaPlace[]): Promise<[ReplicaPlace, Survivor] | undefined> {
  const { readSurvivor } = await import('../../store/etcd/member/member.ts');
  for (const replica of replicas) {
    const data = await readSurvivor(replica.dir, silentLog).catch((error: unknown) => {
      if (!(error instanceof DataDirLockedError)) return undefined;
      throw new UserError(`cluster.json is missing, and ${replica.name} still runs. Run \`kuorum down\` first`);
    });
    if (data?.members.has(data.memberId) === true) return [replica, data];
  }
  return undefined;
}

/**
 * For a folder without cluster.json, returns its table of machines, if it has one. Throws unless this machine is the
 * first one with all voters and some of their data: only then does cluster.yaml describe its settings and replicas.
 */
export function tableOfLeftData(config: ClusterConfig): Machines | undefined {
  const table = readTable(config.dataDir);
  if (table === undefined) return undefined;
  const { replicas, stateFile } = layoutOf({ ...config, machines: table });
  if (ownMachine(table)?.isFirst === true && !otherMachines(table).some(isVoting) && replicas.some(hasLog))
    return table;
  throw new UserError(`${stateFile} is missing. Restore the file. Or, ${rejoinAdvice}`);
}

/**
 * For a folder that has replicas' data but no cluster.json, returns the number of replicas that the store began with.
 * Undefined for other folders.
 *
 * Throws if the data does not fit `config`. New, empty replicas could outvote those with data.
 */
export async function foundersOfLeftData(config: ClusterConfig): Promise<number | undefined> {
  const layout = layoutOf(config);
  if (!hasOwnStore(config) || existsSync(layout.stateFile)) return undefined;
  const left = everyPlace(layout).filter(hasLog);
  if (left.length === 0) return undefined;
  const misfit = (advice: string): UserError =>
    new UserError(
      `${layout.stateFile} is missing, and the data of ${namesOf(left)} does not fit these settings. ` +
        `Restore the file, or ${advice}`,
    );
  const [replica, data] = (await readAny(left)) ?? [];
  const url = data?.members.get(data.memberId)?.peerUrls[0];
  const port = config.port + (url === undefined ? 0 : Number(new URL(url).port) - replica!.peerPort);
  const roles = replicaRoles(layout);
  const elsewhere = otherMachines(config.machines).flatMap(replicaNamesOf);
  const members = [...(data?.members.values() ?? left)]
    .map(({ name }) => name)
    .filter((name) => !elsewhere.includes(name));
  const last = everyPlace(layout).findLastIndex(({ name }) => members.includes(name) || name in roles);
  const count = Math.max(members.length, last + 1);
  if (port !== config.port || count !== config.replicas)
    throw misfit(
      `repeat the earlier settings, with --replicas ${count} --port ${port}. For an empty cluster, move the folder away`,
    );
  if (data === undefined) return count;
  const { foundersOfData } = await import('./founders-of-data.ts');
  const founders = foundersOfData(layout, data);
  if (founders === undefined) throw misfit(`add the earlier --name, which ${layout.kubeconfig} shows`);
  return founders;
}
