import { unlessAborted } from '../../base/abort.ts';
import { sleep, systemClock } from '../../base/clock.ts';
import { pollUntil } from '../../base/time/poll-until.ts';
import { ownDurationMs } from '../../base/time/go-duration.ts';
import { longWaits } from '../../base/time/long-wait.ts';
import { print, notice } from '../../base/print.ts';
import { abortOnEndSignals, afterFirstEndSignal } from '../../base/system/end-signals.ts';
import { kubeconfigLine } from './kubeconfig-line.ts';
import { UserError } from '../../base/user-error.ts';
import {
  Cluster,
  answeringMachines,
  awaitedMachines,
  awaitedText,
  dataDirFor,
  ensureWantedNodes,
  folderToStart,
  performSteps,
  stepText,
  wantedFor,
  withClusterFolder,
  withRun,
} from '../../cluster/cluster.ts';
import { resolveDataDir, findFolder, findState, loadState, otherMachines, ownMachine } from '../../cluster/files.ts';
import type { ClusterPlace, Layout, Machine } from '../../cluster/files.ts';
import * as machines from '../../cluster/machines/machines.ts';
import { checkFlags } from '../components/check-flags.ts';
import { canAsk, confirm } from '../ask.ts';
import { changeCluster, reportLongWaits } from '../choice/change-cluster.ts';
import { colors as pc } from '../colors.ts';
import { printDryRun } from '../print-dry-run.ts';
import { commandName } from './greeting.ts';
import { printProgress, printSteps } from './plan-text.ts';
import { deleteCluster } from './reset.ts';

export interface InviteFlags extends ClusterPlace, machines.MachineChoices {
  readonly replica?: boolean;
  readonly ttl: string;
}

export interface JoinFlags extends ClusterPlace, machines.MachineChoices {
  readonly nodes?: number;
  readonly runtime?: string;
  readonly dryRun?: boolean;
}

export interface RemovalFlags extends ClusterPlace {
  readonly yes?: boolean;
  readonly dryRun?: boolean;
}

const lifeMsMax = 168 * 3_600_000;
const pollMs = 200;
/**
 * How long `find` waits for a connection to a machine that it has found. Two earlier attempts may have to time out
 * first: one to its old address, and one to its new address if that address used to belong to another machine.
 */
const connectMs = 15_000;
const undoMs = 5000;
const settleMs = 120_000;

/** Creates a join token. If stdout is piped, it gets only the join command, so `ssh b "$(kuorum invite)"` works. */
export async function invite(dataDir: string, flags: InviteFlags): Promise<void> {
  const lifeMs = ownDurationMs(flags.ttl) ?? 0;
  if (lifeMs < 1000 || lifeMs > lifeMsMax) {
    throw new UserError(`--ttl must be a duration from 1s to 168h, such as 10m, not "${flags.ttl}"`);
  }
  const options = { ...flags, isReplica: flags.replica === true, lifeMs };
  const token = await changeCluster(dataDir, (layout) =>
    machines.invite(layout, { ...options, signal: afterFirstEndSignal('No token was made') }, notice),
  );
  if (process.stdout.isTTY)
    print(
      pc.dim(`Run this on the other machine. It works once, within ${flags.ttl}, and grants cluster admin rights:`),
    );
  print(`${commandName()} join ${token}`);
}

/**
 * Waits up to `settleMs` for the link processes to choose the Raft voters, then returns which failures the cluster
 * tolerates.
 */
const lossesOnceSettled = (dataDir: string): Promise<string> =>
  longWaits.during('the machines to choose their voters', pollLosses(dataDir));

async function pollLosses(dataDir: string): Promise<string> {
  const isSettled = (): boolean => {
    const layout = loadState(dataDir);
    const answering = answeringMachines(layout);
    const table = layout.config.machines;
    return !table || !machines.nextVoterChange(table, ({ key }) => answering.includes(key));
  };
  await pollUntil(isSettled, settleMs, pollMs);
  return (await Cluster.open(dataDir).status()).losses ?? '';
}

export async function join(text: string, flags: JoinFlags): Promise<void> {
  const began = systemClock.monotonicMs();
  const token = machines.parseToken(text);
  const { dataDir: folder, file, nodes, runtime } = flags;
  const place = folderToStart({ dataDir: folder, file, name: '' });
  reportLongWaits();
  /** Returns the cluster if an earlier run of this command has already joined it. */
  const joinedCluster = (dataDir: string): Layout | undefined => {
    const existing = findState(dataDir);
    if (existing !== undefined) machines.checkResumesJoin(token, existing.config, place.folder, flags);
    return existing;
  };
  const optionsFor = (dataDir: string): machines.JoinOptions => {
    const wanted = (count?: number) => wantedFor({ dataDir: folder, file, nodes: count, runtime }, place, dataDir);
    const own = wanted(nodes ?? ('nodes.count' in (wanted().origin.given ?? {}) ? undefined : 1));
    return { ...flags, token, own, check: checkFlags };
  };
  if (flags.dryRun === true) {
    const layout = joinedCluster(dataDirFor(place));
    if (layout !== undefined) return printSteps(await Cluster.plan({ config: layout.config }));
    return printDryRun(await machines.describeJoin(optionsFor(dataDirFor(place)), print));
  }
  const start = async (dataDir: string): Promise<{ layout: Layout; faults: readonly string[] }> => {
    const layout = joinedCluster(dataDir) ?? (await machines.joinCluster(optionsFor(dataDir), print));
    await machines.changeListening(layout, flags);
    const { name, machines: table } = layout.config;
    print(`${pc.bold(name)}: this machine is ${table && ownMachine(table)?.name}, data in ${dataDir}`);
    const plan = await Cluster.plan({ config: layout.config });
    return {
      layout,
      faults: await new Cluster(layout).run(plan, { progress: printProgress, say: print, what: '`kuorum join`' }),
    };
  };
  const { layout, faults } = await withClusterFolder(place, start, print);
  const awaited = awaitedMachines(layout);
  if (awaited.length > 0) throw new UserError(`${awaitedText(awaited)}. Run the same command again when they are back`);
  if (faults.length > 0) {
    throw new UserError(
      `this machine has joined, but some components failed:${faults.map((fault) => `\n  ${fault}`).join('')}`,
    );
  }
  const losses = await lossesOnceSettled(layout.dataDir);
  print(`${pc.green('Joined')} in ${((systemClock.monotonicMs() - began) / 1000).toFixed(1)} s. ${losses}`);
  print(`  ${pc.cyan(kubeconfigLine(layout.kubeconfig))}`);
}

const interruptedText =
  "interrupted; this machine's nodes may be cordoned. Run the same command again to leave, or `kuorum up` to stay";

const lossStep = (claim: string): string => `lose the volume of ${claim}`;

async function claimsAtRisk(layout: Layout, machine: Machine): Promise<string[]> {
  const claims = await machines.claimsOn(layout, machine);
  if (claims === undefined)
    print(pc.yellow(`Cannot list the volumes on ${machine.name} now. They go with the machine`));
  return claims ?? [];
}

function printLostClaims(claims: readonly string[]): void {
  if (claims.length === 0) return;
  print(pc.yellow(`The volumes of ${claims.join(', ')} are gone. For an empty volume, delete its claim and pods`));
}

export async function remove(dataDir: string, name: string, { dryRun }: RemovalFlags): Promise<void> {
  const layout = loadState(dataDir);
  reportLongWaits();
  const { gone, steps } = await machines.planRemoval(layout, name);
  const claims = await claimsAtRisk(layout, gone);
  if (dryRun === true) return printDryRun([...steps.map(stepText), ...claims.map(lossStep)]);
  await withRun(layout, { say: print }, (run) => performSteps(steps, run));
  const parts = [...gone.replicas.map((n) => `replica-${n}`), ...gone.nodes.map((n) => `node-${n}`)];
  print(
    `Removed ${gone.name}${parts.length > 0 ? ` with ${parts.join(', ')}` : ''}. ${await lossesOnceSettled(dataDir)}`,
  );
  printLostClaims(claims);
}

export async function find(dataDir: string, addresses: readonly string[]): Promise<void> {
  const found = await changeCluster(dataDir, (layout) => machines.findMachines(layout, addresses));
  for (const { name, host } of found) print(`Found ${name} at ${host}`);
  const layout = loadState(dataDir);
  if (answeringMachines(layout).length === 0) {
    if (found.length > 0) return print('This machine is stopped. `kuorum up` connects it');
    throw new UserError("no machine answers on the local network. Pass another machine's address as an argument");
  }
  const missing = (): string[] =>
    otherMachines(layout.config.machines).flatMap(({ key, name }) =>
      answeringMachines(layout).includes(key) ? [] : name,
    );
  const connecting = pollUntil(() => missing().length === 0, connectMs, pollMs);
  await longWaits.during(() => `a connection with ${missing().join(', ')}`, connecting);
  if (missing().length === 0) return print('All machines are connected');
  const advice = `No answer yet from ${missing().join(', ')}. Pass their addresses as arguments, or run this command on those machines with the address of this one`;
  if (found.length === 0) throw new UserError(advice);
  print(advice);
}

export async function leave(flags: RemovalFlags): Promise<void> {
  const { folder } = findFolder(flags, 'project');
  const layout = loadState(resolveDataDir(folder));
  const own = layout.config.machines && ownMachine(layout.config.machines);
  reportLongWaits();
  const steps = await machines.planLeave(layout);
  const claims = own ? await claimsAtRisk(layout, own) : [];
  const loss = claims.length > 0 ? `the volumes of ${claims.join(', ')}` : "this machine's data";
  if (flags.dryRun === true)
    return printDryRun([...steps.map(stepText), 'stop this machine, and delete its data', ...claims.map(lossStep)]);
  if (flags.yes !== true && own) {
    if (!canAsk()) throw new UserError(`leaving deletes ${loss}. Add --yes to confirm that`);
    await confirm(`Leave the cluster ${layout.config.name}, and delete ${loss}?`, 'changed');
  }
  const signal = abortOnEndSignals(() => new UserError(interruptedText, 130));
  const leaving = withRun(layout, { say: print }, (run) =>
    performSteps(steps, run).catch(async (error: unknown) => {
      // leaving failed, so uncordon the nodes. If the cluster does not answer now, the next `kuorum up` does that
      await Promise.race([ensureWantedNodes(run.client(), layout.config), sleep(undoMs)]).catch(() => {});
      throw error;
    }),
  );
  await unlessAborted(leaving, signal);
  await deleteCluster(folder, false);
  printLostClaims(claims);
  print(`This machine has left ${layout.config.name}, and its data is deleted`);
}
