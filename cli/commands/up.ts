import { dirname, join } from 'node:path';
import { untilAborted } from '../../base/abort.ts';
import { abortOnEndSignals } from '../../base/system/end-signals.ts';
import { sleep, systemClock } from '../../base/clock.ts';
import { messageOf } from '../../base/message-of.ts';
import { ignoreOutputErrors, print } from '../../base/print.ts';
import { longWaits } from '../../base/time/long-wait.ts';
import { enterDelegatedCgroup } from '../../base/system/cgroup-mounts.ts';
import { textOrEmpty } from '../../base/system/text-or-empty.ts';
import { shellQuote } from '../../base/text/shell-quote.ts';
import { UserError } from '../../base/user-error.ts';
import {
  Cluster,
  componentRestarter,
  damageOf,
  dataDirFor,
  folderToStart,
  hasCrashed,
  isStoppedByCommand,
  keptExportVariables,
  notifyReady,
  onWantedPorts,
  replicaRoles,
  restartsComponents,
  stopReasonOf,
  switchHint,
  takeNotifySocket,
  wantedFor,
  withClusterFolder,
  withClusterLock,
} from '../../cluster/cluster.ts';
import type { Plan, UpOptions } from '../../cluster/cluster.ts';
import {
  clusterFolderFault,
  componentsOf,
  findState,
  folderOfKubeconfig,
  hasLostProject,
  layoutOf,
  originalOf,
  refuse,
} from '../../cluster/files.ts';
import type { FoundFolder } from '../../cluster/files.ts';
import { checkFlags } from '../components/check-flags.ts';
import { reportLongWaits } from '../choice/change-cluster.ts';
import { colors as pc } from '../colors.ts';
import { printDryRun } from '../print-dry-run.ts';
import { goneExitCode } from '../service/unit-text.ts';
import { statusLine } from '../status/status-line.ts';
import { greeting, logsLines } from './greeting.ts';
import { printHeading, printProgress, printSteps } from './plan-text.ts';
import { ProgressLine } from '../progress-line.ts';

const statusPeriodMs = 2000;
/** How long to wait for the cluster's lock: long enough for a concurrent `up` to finish starting the cluster. */
const timeoutMs = 200_000;

/** Reloads the cluster's layout, because `kuorum scale` may have changed it. */
const current = ({ layout }: Cluster): Cluster => new Cluster(findState(layout.dataDir) ?? layout);

const authorityOf = ({ layout }: Cluster): string => textOrEmpty(join(layout.pkiDir, 'ca.crt'));

/** Says why the cluster with this certificate authority no longer runs; undefined while it does. */
function endingOf(cluster: Cluster, authority: string, isService: boolean): string | undefined {
  const { layout } = cluster;
  if (isStoppedByCommand(layout)) return 'The cluster was stopped by another command';
  if (isService) return undefined;
  if (![authority, ''].includes(authorityOf(cluster))) return 'Another command has replaced the cluster with a new one';
  const isGone = hasCrashed(layout, 'front') && hasLostProject(layout.dataDir);
  return isGone
    ? 'The cluster has stopped, because its project is gone. If you have moved it, run `kuorum up` there'
    : undefined;
}

/** Opens the dashboard when the user presses `d`. The dashboard's code is not loaded until then. */
async function listenForDashboard({ layout }: Cluster): Promise<void> {
  const { listenToKeys } = await import('../dashboard/terminal-keys.ts');
  let open: (() => Promise<void>) | undefined;
  const show = async (): Promise<void> => {
    process.stdout.write('\r\u001b[2K');
    open ??= (await import('./dashboard.ts')).dashboardOpener(layout);
    await open();
  };
  const hasKeys = listenToKeys((key) => {
    if (key === 'd') show().catch((error: unknown) => print(`Could not start the dashboard: ${messageOf(error)}`));
  });
  if (hasKeys) print(pc.dim('Press d to open the dashboard, Ctrl-C to stop the cluster'));
}

/**
 * Shows the cluster's state until this process is interrupted, or another command has stopped the cluster. On a
 * terminal it redraws one line; elsewhere it prints a line whenever something other than the revision changes.
 * Resolves with the reason if the cluster has ended.
 */
async function watchStatus(cluster: Cluster, signal: AbortSignal, isService: boolean): Promise<string | undefined> {
  const progress = new ProgressLine();
  const { isShown: terminal, say } = progress;
  if (terminal) await listenForDashboard(cluster);
  const restarter = isService ? componentRestarter(cluster.layout, { covers: () => true, isService, say }) : undefined;
  let shown = '';
  let crashed: string[] = [];
  const authority = authorityOf(cluster);
  let ending: string | undefined;
  while (!signal.aborted && (ending = endingOf(cluster, authority, isService)) === undefined) {
    const { layout } = current(cluster);
    const known = crashed;
    // a replica exits by itself when a command removes its member
    const isRemoved = (name: string): boolean => ['removed', 'leaves'].includes(replicaRoles(layout)[name] ?? '');
    crashed = componentsOf(layout).filter((name) => hasCrashed(layout, name) && !isRemoved(name));
    for (const name of crashed.filter((each) => !known.includes(each))) {
      const start = restartsComponents(layout.config, isService) ? undefined : `kuorum start ${name}`;
      const command = damageOf(layout, name)?.repair ?? start;
      const next = command === undefined ? 'It will be restarted' : `Run \`${command}\``;
      say(`${name} ${stopReasonOf(layout, name)}. ${next}`);
    }
    const line = statusLine(await new Cluster(layout).status(), terminal ? process.stdout.columns : undefined);
    progress.draw(line);
    const withoutRevision = line.replace(/revision \d+/, '');
    if (!terminal && withoutRevision !== shown) print(line);
    shown = withoutRevision;
    await sleep(statusPeriodMs, systemClock, signal).catch(() => {});
  }
  await restarter?.stop();
  if (terminal) print('');
  return ending;
}

interface Running {
  readonly cluster: Cluster;
  readonly interrupted: AbortSignal;
  /** true if the cluster was already running, in which case interrupting this command leaves it running */
  readonly ranBefore: boolean;
  /** true if this command has started the balancer */
  readonly isBalancerNew: boolean;
  /** messages about the components that failed; undefined if the user interrupted the start */
  readonly faults: readonly string[] | undefined;
}

async function stopAll(cluster: Cluster, interrupted: AbortSignal): Promise<void> {
  print(`${messageOf(interrupted.reason)}: stopping`);
  await current(cluster).stop();
  print('Stopped. The data is kept; `kuorum up` starts the cluster again.');
}

async function startAll(plan: Plan): Promise<Running> {
  const cluster = new Cluster(layoutOf(plan.wanted.config));
  const { ranBefore } = plan;
  const interrupted = abortOnEndSignals();
  printHeading(plan.wanted);
  const starting = cluster.run(plan, { progress: printProgress, say: print, signal: interrupted });
  const faults = await Promise.race([starting, untilAborted(interrupted).then(() => undefined)]);
  if (faults === undefined) {
    starting.catch(() => {}); // the start is expected to fail after an interrupt
    if (!ranBefore) await stopAll(cluster, interrupted);
  }
  return { cluster, interrupted, ranBefore, isBalancerNew: plan.stopped.includes('front'), faults };
}

/** Other commands find a stopped cluster through KUBECONFIG and advise `kuorum up`, which ignores that variable. */
function otherClusterNotes(options: UpOptions, dataDir: string): string[] {
  const isNew = (options.dataDir ?? options.file) === undefined && findState(dataDir) === undefined;
  const other = isNew ? folderOfKubeconfig()?.folder : undefined;
  if (other === undefined) return [];
  return [`This makes a new cluster. For the one in KUBECONFIG, run \`kuorum up --data-dir ${shellQuote(other)}\``];
}

/** Validates the desired configuration, and returns the steps to reach it. */
async function planFor(options: UpOptions, place: FoundFolder, dataDir: string): Promise<Plan> {
  const { config, origin, notes } = wantedFor(options, place, dataDir);
  for (const note of [...notes, ...otherClusterNotes(options, dataDir)]) print(note);
  for (const note of await checkFlags(layoutOf(config))) print(note);
  return Cluster.plan({ config: await onWantedPorts(config, options), origin }, print);
}

/** Prints the steps that `up` would perform. It does not lock the cluster, because locking creates a file. */
async function dryRun(options: UpOptions, place: FoundFolder): Promise<void> {
  const original = originalOf(place.folder);
  if (original !== undefined) {
    const from = dirname(original);
    return printDryRun([`copy the cluster of the original project ${from}, then plan the other steps`]);
  }
  refuse(clusterFolderFault(place.folder));
  const plan = await planFor(options, place, dataDirFor(place));
  const { config } = plan.wanted;
  const kept = keptExportVariables(layoutOf(config));
  for (const line of logsLines(config.otlp, process.env, plan.stopped.includes('front'), kept)) print(line);
  printSteps(plan);
}

export async function up(options: UpOptions): Promise<void> {
  const began = systemClock.monotonicMs();
  ignoreOutputErrors();
  reportLongWaits();
  const place = folderToStart(options);
  if (options.unlessGone === true && hasLostProject(place.folder)) {
    throw new UserError(
      `the project of this cluster is gone. If you have moved it, run \`kuorum up\` in the new place. \`kuorum prune\` deletes the cluster; \`kuorum up --data-dir ${shellQuote(place.folder)}\` keeps it without a project`,
      goneExitCode,
    );
  }
  if (options.dryRun === true) return dryRun(options, place);
  const notifySocket = takeNotifySocket();
  const isService = notifySocket !== undefined;
  if (isService) await enterDelegatedCgroup();
  const start = async (dataDir: string): Promise<Running> => startAll(await planFor(options, place, dataDir));
  const running = await withClusterFolder(place, start, print, timeoutMs);
  const { cluster, interrupted, ranBefore, isBalancerNew, faults } = running;
  // Ctrl-C is the normal end in the foreground, but with --detach, exit code 0 must mean that the cluster is ready
  if (faults === undefined) process.exit(options.detach === true ? 130 : 0);
  const { layout } = current(cluster); // finishing a recovery changes the table of machines
  print(greeting(layout, systemClock.monotonicMs() - began, isBalancerNew));
  const hint = await switchHint(layout);
  if (hint !== undefined) print(`${hint}\n`);
  // as a systemd service, stay in the foreground even if the cluster was already running
  const leavesRunning = ranBefore && !isService;
  const endsHere = options.detach === true || leavesRunning;
  const faultList = faults.map((fault) => `\n  ${fault}`).join('');
  if (faults.length > 0 && endsHere) throw new UserError(`the cluster is up, but some components failed:${faultList}`);
  if (faults.length > 0) print(pc.yellow(`The cluster is up, but some components failed:${faultList}\n`));
  if (leavesRunning) print('The cluster was already running and stays up; `kuorum down` stops it');
  if (endsHere) process.exit(0);
  void notifyReady({ warn: (_fields, text) => print(text) }, notifySocket);
  longWaits.tell = undefined; // the status line shows the state from now on
  const ending = await watchStatus(cluster, interrupted, isService);
  if (ending !== undefined) {
    print(ending);
    process.exit(0);
  }
  const stop = (): Promise<void> => stopAll(cluster, interrupted);
  await withClusterLock(layout.dataDir, stop).catch(stop); // stop even if another command holds the lock
  process.exit(0);
}
