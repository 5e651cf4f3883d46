import { resolve } from 'node:path';
import { silentLog } from '../../base/log.ts';
import { print } from '../../base/print.ts';
import {
  forceNewCluster,
  holdsMember,
  lacksMemberData,
  readSurvivor,
  removalText,
} from '../../store/etcd/member/member.ts';
import { ask } from '../ask.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import { changeCluster, reportLongWaits } from '../choice/change-cluster.ts';
import { printDryRun } from '../print-dry-run.ts';
import {
  damageIn,
  everStarted,
  fenceRefusal,
  keepCopy,
  lostReplicas,
  noteStarted,
  performSteps,
  refuseWorker,
  replicaRoles,
  stateOf,
  stepText,
  unfinishedWork,
  withRun,
} from '../../cluster/cluster.ts';
import { danglingLinkFault, suggestFolder, findState, refuseRemoved, requireOwnStore } from '../../cluster/files.ts';
import type { Layout, ReplicaPlace } from '../../cluster/files.ts';
import { askMachines, chooseSurvivor, highestTermOf, planRecovery } from '../../cluster/machines/machines.ts';
import type { Finding, ObservedForRecovery } from '../../cluster/machines/machines.ts';
import { foreignData } from '../backup/foreign-data.ts';

const unchanged = 'Nothing was changed';

/** Only missing or provably damaged data counts as lost. Throws for other unreadable data: it may be intact. */
async function finding(name: string, dataDir: string): Promise<Finding> {
  const linkFault = danglingLinkFault(dataDir);
  if (linkFault !== undefined) throw new UserError(`${unchanged}, because ${linkFault}`);
  try {
    return { name, found: await readSurvivor(dataDir, silentLog) };
  } catch (error) {
    if (lacksMemberData(error) || damageIn(error) !== undefined) return { name, found: messageOf(error) };
    throw new UserError(
      `${unchanged}, because ${name} cannot be read, and its data may be intact: ${messageOf(error)}\n` +
        `Fix that and try again. If the data is lost for good, move ${dataDir} away or unmount its disk, and run this command again`,
      1,
      { cause: error },
    );
  }
}

const unlessRejected = ({ name, found }: Finding, hint = ''): Finding => ({
  name,
  found: typeof found !== 'string' && found.isRejected ? `${removalText(found.memberId)}${hint}` : found,
});

/** Reads a replica's data. Like `kuorum up`, it rejects data that belongs to another cluster or member. */
async function findingOf(layout: Layout, replica: ReplicaPlace): Promise<Finding> {
  const { name, found } = unlessRejected(await finding(replica.name, replica.dir));
  if (typeof found === 'string') return { name, found };
  const { identity } = found;
  const foreign =
    replicaRoles(layout)[name] === 'joins' ? undefined : foreignData(layout, replica, { identity, state: found });
  return { name, found: fenceRefusal(layout, identity) ?? foreign ?? found };
}

/** Reads one member at a time, so that a failure leaves no temporary copy of another member's store behind. */
async function readEach<T>(members: readonly T[], read: (member: T) => Promise<Finding>): Promise<Finding[]> {
  const findings: Finding[] = [];
  for (const member of members) findings.push(await read(member));
  return findings;
}

async function confirm(yes: boolean): Promise<void> {
  if (yes) return;
  if (!process.stdin.isTTY) throw new UserError(`${unchanged}. To continue, run this command again with --yes`);
  if ((await ask('To continue, type "recover": ')) !== 'recover') throw new UserError(unchanged);
}

/** Prints the report, and returns `choice`. Throws if `choice` is undefined. */
function printReport<T>(report: readonly string[], choice: T | undefined): T {
  for (const line of report) print(line);
  if (choice === undefined) throw new UserError(`${unchanged}: see above`);
  print('');
  return choice;
}

async function observe(layout: Layout): Promise<ObservedForRecovery> {
  const table = layout.config.machines;
  const parts = [...layout.replicas.map(({ name }) => name), ...(table ? ['link'] : [])];
  const running = parts.filter((name) => stateOf(layout, name).pid !== undefined);
  const started = everStarted(layout);
  const known = { running, table, hasStarted: started.length > 0 || lostReplicas(layout, started).length > 0 };
  if (running.length > 0) return { ...known, findings: [], reports: new Map() };
  const findings = await readEach(layout.replicas, (replica) => findingOf(layout, replica));
  return { ...known, findings, reports: await askMachines(layout) };
}

async function recoverCluster(layout: Layout, yes: boolean, isDryRun: boolean): Promise<void> {
  requireOwnStore(layout.config, '`kuorum recover`');
  refuseRemoved(layout.config);
  refuseWorker(layout);
  const observed = await observe(layout);
  const plan = planRecovery(observed);
  const step = printReport(plan.report, plan.step);
  if (isDryRun) return printDryRun([stepText(step)]);
  await confirm(yes);
  // plan again, which throws if other machines came back while the user read the report
  if (!yes) planRecovery({ ...observed, reports: await askMachines(layout) });
  noteStarted(layout);
  await withRun(layout, { say: print }, (run) => performSteps([step], run));
  const others =
    step.lost.length > 0
      ? `. To add ${step.lost.join(', ')} again, run \`kuorum reset\` on each, and \`kuorum invite --replica\` on this machine. ` +
        '`reset` deletes their volumes'
      : '; the other replicas then copy its data and join';
  print(`${step.replica} is now the only member. Run \`kuorum up\` to start it${others}.`);
}

async function finishRecovery(dataDir: string, replica: string, isDryRun: boolean): Promise<void> {
  if (isDryRun) return printDryRun([`finish the interrupted recovery, which keeps only the data of ${replica}`]);
  // `changeCluster` finishes interrupted work before it calls the function
  await changeCluster(dataDir, async () => print(`${replica} is now the only member. Run \`kuorum up\` to start it.`));
}

async function recoverMembers(dataDirs: readonly string[], yes: boolean, isDryRun: boolean): Promise<void> {
  const all = await readEach(dataDirs, (dir) => finding(dir, dir));
  // prefer current members: after an earlier recovery, the log of a rejected member can seem newer than theirs
  const hasCurrent = all.some(({ found }) => typeof found !== 'string' && !found.isRejected);
  const hint = '. If that was a mistake, its data may be the newest: name only the removed members';
  const findings = hasCurrent ? all.map((each) => unlessRejected(each, hint)) : all;
  const choice = chooseSurvivor(findings);
  const base = printReport(choice.report, choice.base);
  if (isDryRun) return printDryRun([`keep a copy of ${base.dataDir}, and make it the only member`]);
  await confirm(yes);
  keepCopy(base.dataDir, print);
  await forceNewCluster(base.dataDir, silentLog, highestTermOf(findings));
  print(
    `${base.dataDir} is now a cluster with one member. Start it with its previous flags and --initial-cluster-state existing. ` +
      'Then add the other members with `etcdctl member add` and start each with an empty data directory.',
  );
}

/** Runs `kuorum recover`. `dataDirs` is a local cluster's folder, or the data directories of the remaining members. */
export async function recover(dataDirs: readonly string[], yes: boolean, isDryRun = false): Promise<void> {
  const dirs = dataDirs.map((dir) => resolve(dir));
  const [first = ''] = dirs;
  const layout = dirs.length === 1 ? findState(first) : undefined;
  reportLongWaits();
  const work = layout && unfinishedWork(layout);
  if (work?.kind === 'recover') return finishRecovery(first, work.replica, isDryRun);
  if (layout !== undefined && isDryRun) return recoverCluster(layout, yes, true);
  if (layout !== undefined) return changeCluster(first, (cluster) => recoverCluster(cluster, yes, false));
  if (dirs.some((dir) => holdsMember(dir))) return recoverMembers(dirs, yes, isDryRun);
  const why = dirs.flatMap((dir) => suggestFolder(dir) ?? []).join('; ');
  throw new UserError(
    `${dirs.join(', ')} contains neither a cluster nor the data of a member${why === '' ? '' : ` (${why})`}`,
  );
}
