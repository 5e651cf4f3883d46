import { resolve } from 'node:path';
import { silentLog } from '../../base/log.ts';
import { print } from '../../base/print.ts';
import { type Survivor, forceNewCluster, holdsMember, readSurvivor } from '../../store/etcd/member/member.ts';
import { ask } from '../ask.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import { changeCluster, tellLongWaits } from '../choice/change-cluster.ts';
import { printDryRun } from '../print-dry-run.ts';
import {
  keepCopy,
  lostReplicas,
  noteStarted,
  performSteps,
  refuseWorker,
  replicaRoles,
  stateOf,
  stepText,
  withRun,
} from '../../cluster/cluster.ts';
import {
  betterPlace,
  findState,
  otherMachines,
  refuseRemoved,
  requireOwnStore,
  ownMachine,
} from '../../cluster/files.ts';
import type { Layout, ReplicaPlace } from '../../cluster/files.ts';
import { foreignData } from '../../cluster/layout/store-flags.ts';
import { askMachines, checkOthersAreLost } from '../../cluster/machines/machines.ts';
import { planRecovery } from './recovery-plan.ts';
import type { Finding } from './recovery-plan.ts';

const unchanged = 'Nothing was changed';

async function finding(name: string, dataDir: string): Promise<Finding> {
  if (!holdsMember(dataDir)) return { name, found: `${dataDir} does not contain the data of a member` };
  return { name, found: await readSurvivor(dataDir, silentLog).catch((error: unknown) => messageOf(error)) };
}

/** Reads a replica's data as `kuorum up` would. */
async function findingOf(layout: Layout, replica: ReplicaPlace): Promise<Finding> {
  const { name, found } = await finding(replica.name, replica.dir);
  if (typeof found === 'string' || replicaRoles(layout)[name] === 'joins') return { name, found };
  return { name, found: foreignData(layout, replica, { identity: found.identity, state: found }) ?? found };
}

async function confirm(yes: boolean): Promise<void> {
  if (yes) return;
  if (!process.stdin.isTTY) throw new UserError(`${unchanged}. To continue, run this command again with --yes`);
  if ((await ask('To continue, type "recover": ')) !== 'recover') throw new UserError(unchanged);
}

function decide(findings: readonly Finding[]): Survivor {
  const { base, report } = planRecovery(findings);
  for (const line of report) print(line);
  if (base === undefined) throw new UserError(`${unchanged}: see above`);
  print('');
  return base;
}

const highestTerm = (findings: readonly Finding[]): number =>
  Math.max(0, ...findings.map(({ found }) => (typeof found === 'string' ? 0 : found.log.hardState.term)));

/** Asks all other machines, and throws if they show that the majority is not lost. */
async function checkOthers(layout: Layout, findings: readonly Finding[]): Promise<string[]> {
  const { machines } = layout.config;
  if (machines === undefined) return [];
  const logs = findings.flatMap(({ found }) => (typeof found === 'string' ? [] : found.log.lastIndex));
  const own = { votes: ownMachine(machines)?.isLearner === true ? 0 : logs.length, lastIndex: Math.max(0, ...logs) };
  return checkOthersAreLost(machines, await askMachines(layout), own);
}

async function recoverCluster(layout: Layout, yes: boolean, isDryRun: boolean): Promise<void> {
  requireOwnStore(layout.config, '`kuorum recover`');
  refuseRemoved(layout.config);
  refuseWorker(layout);
  const parts = [...layout.replicas.map(({ name }) => name), ...(layout.config.machines ? ['link'] : [])];
  const running = parts.filter((name) => stateOf(layout, name).pid !== undefined);
  if (running.length > 0) {
    const names = running.join(', ');
    throw new UserError(
      `${unchanged}, because replicas are running (${names}). Stop the cluster first with \`kuorum down\``,
    );
  }
  if (noteStarted(layout).length === 0 && lostReplicas(layout).length === 0) {
    throw new UserError(
      `${unchanged}: no replica has ever run, so there is nothing to recover. Start the cluster with \`kuorum up\``,
    );
  }
  const findings = await Promise.all(layout.replicas.map((replica) => findingOf(layout, replica)));
  for (const line of await checkOthers(layout, findings)) print(line);
  const base = decide(findings);
  const { name } = layout.replicas.find(({ dir }) => dir === base.dataDir)!;
  const lost = otherMachines(layout.config.machines).flatMap((each) => (each.replicas.length > 0 ? each.name : []));
  const step = { do: 'continue-alone', replica: name, highestTerm: highestTerm(findings), lost } as const;
  if (isDryRun) return printDryRun([stepText(step)]);
  await confirm(yes);
  if (!yes) await checkOthers(layout, findings); // they may have come back while the user read the report
  await withRun(layout, { say: print }, (run) => performSteps([step], run));
  print(
    `${name} is now the only member. Run \`kuorum up\` to start it; the other replicas then copy its data and join.`,
  );
}

async function recoverMembers(dataDirs: readonly string[], yes: boolean, isDryRun: boolean): Promise<void> {
  const findings = await Promise.all(dataDirs.map((dir) => finding(dir, dir)));
  const base = decide(findings);
  if (isDryRun) return printDryRun([`keep a copy of ${base.dataDir}, and make it the only member`]);
  await confirm(yes);
  keepCopy(base.dataDir, print);
  await forceNewCluster(base.dataDir, silentLog, highestTerm(findings));
  print(
    `${base.dataDir} is now a cluster with one member. Start it with its previous flags and --initial-cluster-state existing. ` +
      'Then add the other members with `etcdctl member add` and start each with an empty data directory.',
  );
}

/** `dataDirs` is the folder of a local cluster, or the data directories of the remaining members. */
export async function recover(dataDirs: readonly string[], yes: boolean, isDryRun = false): Promise<void> {
  const dirs = dataDirs.map((dir) => resolve(dir));
  const [first = ''] = dirs;
  const layout = dirs.length === 1 ? findState(first) : undefined;
  tellLongWaits();
  if (layout !== undefined && isDryRun) return recoverCluster(layout, yes, true);
  if (layout !== undefined) return changeCluster(first, (cluster) => recoverCluster(cluster, yes, false));
  if (dirs.some((dir) => holdsMember(dir))) return recoverMembers(dirs, yes, isDryRun);
  const why = dirs.flatMap((dir) => betterPlace(dir) ?? []).join('; ');
  throw new UserError(
    `${dirs.join(', ')} contains neither a cluster nor the data of a member${why === '' ? '' : ` (${why})`}`,
  );
}
