import { sleep, systemClock } from '../../base/clock.ts';
import { messageOf } from '../../base/user-error.ts';
import type { KubeClient } from '../../client/types.ts';
import { removeLeftCgroups } from '../../node/namespaces/left-cgroups.ts';
import { finishWork } from '../changes/unfinished-work.ts';
import { linkName, refuseRemoved } from '../config/machine-table.ts';
import { renewKubeconfigs } from '../kubeconfig/merged-contexts.ts';
import { type Layout, allReplicas, replicaNamed } from '../layout/layout.ts';
import { keepSchedulerFile } from '../layout/scheduler-configuration.ts';
import { findState, loadState, saveState } from '../layout/state.ts';
import { checkDamage, everStarted, lossText } from '../membership/lost-replicas.ts';
import { quorumOf } from '../membership/majority.ts';
import { setReplicaRole } from '../membership/replica-roles.ts';
import type { Say } from '../membership/set-aside.ts';
import { drainNodes, nodesText } from '../objects/drain-nodes.ts';
import { ensureFirstObjects, untilAnswered } from '../objects/first-objects.ts';
import { copyRestoredVolumes } from '../objects/restored-volumes.ts';
import { ensureWantedNodes } from '../objects/wanted-nodes.ts';
import { adminClient } from '../pki/admin-client.ts';
import { ensurePki } from '../pki/cluster-pki.ts';
import { endClients } from '../processes/component-signals.ts';
import { haltsOf } from '../processes/fleet.ts';
import { awaitedMachines } from '../processes/other-machines.ts';
import { stateOf } from '../processes/processes.ts';
import { endUnusedNamespaces, stopComponents } from '../processes/stop-components.ts';
import { noteOrigin } from '../project/origin.ts';
import { healReplicas, replicasToHeal } from '../start/heal-replicas.ts';
import { readinessChecks } from '../start/readiness.ts';
import { restartComponent } from '../start/restart-component.ts';
import { runningStart, startNow, untilReady, endStart } from '../start/start-one.ts';
import type { Start } from '../start/start-one.ts';
import { changeMembers } from './change-members.ts';
import { observe } from './observe.ts';
import { layoutDuring, plan } from './plan.ts';
import type { Plan } from './plan.ts';
import { StartOutcome } from './start-outcome.ts';
import type { Progress } from './start-outcome.ts';
import type { Awaited, Step } from './steps.ts';

export interface RunOptions {
  readonly progress?: Progress;
  readonly say?: Say;
  /** ends the run before its next step */
  readonly signal?: AbortSignal;
  /** how long disruption budgets may hold up a drain */
  readonly drainTimeoutMs?: number | undefined;
}

/** The shared state of the steps of one run. */
export interface Run {
  readonly layout: Layout;
  readonly isNew: boolean;
  readonly progress: Progress;
  readonly say: Say;
  readonly options: RunOptions;
  readonly outcome: StartOutcome;
  readonly starts: Map<string, Start>;
  /** connects at its first use, when the certificates exist */
  readonly client: () => KubeClient;
}

/** Tells the user that a step is done. */
export type Report = (name: string, what: string) => void;

const quiet = (): void => {};

async function untilAllReady({ layout, outcome, starts, client }: Run, components: readonly Awaited[]): Promise<void> {
  const readiness = readinessChecks(layout, client());
  const wait = ({ component, was }: Awaited): Promise<void> => {
    if (was === 'paused') return outcome.addPaused(component);
    const start = starts.get(component) ?? runningStart(layout, component);
    const ready = untilReady(layout, start, () => readiness(component));
    return outcome.add(component, was === 'running' ? 'was running' : 'ready', ready);
  };
  await Promise.all(components.map(wait));
}

const noMajority = Symbol('no majority');
const [meetingMs, meetingPollMs] = [10_000, 50];

/** No start may wait long for other machines, because they may wait for a person. */
async function meetMachines({ layout, starts }: Run): Promise<typeof noMajority | undefined> {
  await endStart(layout, starts.get(linkName) ?? runningStart(layout, linkName));
  for (
    const endMs = systemClock.monotonicMs() + meetingMs;
    systemClock.monotonicMs() < endMs;
    await sleep(meetingPollMs)
  ) {
    const now = loadState(layout.dataDir);
    refuseRemoved(now.config);
    if (awaitedMachines(now).length === 0) return undefined;
  }
  return noMajority;
}

async function drain({ layout, client, say, options }: Run, nodes: readonly string[], report: Report): Promise<void> {
  const halts = haltsOf(layout);
  const running = nodes.filter((name) => halts[name] === undefined);
  await drainNodes(client(), running, { say, timeoutMs: options.drainTimeoutMs, signal: options.signal });
  report(`${nodesText(nodes)} `, 'drained');
}

/** Heals damaged replicas. If that fails, adds the reason to their faults. */
async function heal({ layout, outcome: { faults } }: Run, report: Report): Promise<void> {
  const damaged = replicasToHeal(layout);
  const obstacle = await healReplicas(layout, quiet).catch(messageOf);
  for (const name of damaged) {
    if (replicasToHeal(layout).includes(name)) {
      faults.set(name, `${faults.get(name) ?? `${name} is damaged`}\n    it cannot heal yet: ${obstacle ?? ''}`);
    } else {
      faults.delete(name);
      report(name, 'healed');
    }
  }
}

async function perform(step: Step, run: Run): Promise<unknown> {
  const { layout, outcome, client, say, progress } = run;
  const began = systemClock.monotonicMs();
  const report = (name: string, what: string): void => progress(name, what, systemClock.monotonicMs() - began);
  switch (step.do) {
    case 'finish':
      return finishWork(loadState(layout.dataDir), say);
    case 'drain':
      return drain(run, step.nodes, report);
    case 'reserve':
      return step.replicas.forEach((name) => setReplicaRole(layout, name, 'joins'));
    case 'stop':
      await Promise.all(
        step.components.filter((name) => name.startsWith('replica-')).map((name) => endClients(layout, name)),
      );
      await stopComponents(layout, step.components);
      return say(`Stopped ${step.components.join(', ')}, because the size of the cluster changes`);
    case 'save':
      saveState(layout.config, everStarted(findState(layout.dataDir) ?? layout));
      keepSchedulerFile(layout);
      if (step.origin !== undefined) noteOrigin(layout.dataDir, step.origin);
      removeLeftCgroups();
      return endUnusedNamespaces(layout); // the next node makes new ones, with the new settings
    case 'load-snapshot':
      return (await import('../snapshots/snapshot-file.ts')).beginWithSnapshotFile(layout.config, step.file);
    case 'certificates':
      await ensurePki(layout, true, step.names);
      return report('certificates', `made ${step.names.length}`);
    case 'kubeconfig':
      return renewKubeconfigs(layout);
    case 'start':
      return run.starts.set(step.component, startNow(layout, step.component));
    case 'restart':
      await restartComponent(layout, step.component, step.allowsOutage);
      return report(step.component, 'restarted');
    case 'skip-lost':
      return outcome.faults.set(step.replica, lossText(replicaNamed(layout, step.replica)));
    case 'meet-machines':
      return meetMachines(run);
    case 'wait':
      return untilAllReady(run, step.components);
    case 'heal':
      return heal(run, report);
    case 'add-learner':
    case 'promote':
    case 'hand-over':
    case 'remove':
    case 'forget':
      return changeMembers(step, run, report);
    case 'objects':
      return ensureFirstObjects(client(), loadState(layout.dataDir), run.isNew);
    case 'nodes':
      return untilAnswered(() => ensureWantedNodes(client(), layout.config));
    case 'copy-volumes':
      return copyRestoredVolumes(client(), layout, (from, ms) => progress('volume', `copied from ${from} `, ms));
    default:
      return step satisfies never;
  }
}

/**
 * Performs the steps in order. If the cluster does not work, stops the components that it has started, and rejects. Otherwise resolves with
 * a text for each faulty component, which names the next step.
 */
export async function runPlan(given: Layout, planned: Plan, options: RunOptions): Promise<readonly string[]> {
  const { progress = quiet, say = quiet, signal } = options;
  const { isNew, voters, wanted } = planned;
  const layout = { ...given, ...layoutDuring(wanted.config, findState(given.dataDir)?.replicas.length) };
  const servers = allReplicas(layout).map(({ apiUrl }) => apiUrl);
  let connected: KubeClient | undefined;
  const client = (): KubeClient => (connected ??= adminClient(layout, servers, 'kuorum-up'));
  const outcome = new StartOutcome({ members: voters, quorum: quorumOf(layout.config, voters), isNew, progress });
  const run: Run = { layout, isNew, progress, say, options, outcome, starts: new Map(), client };
  try {
    for (const step of planned.steps) {
      signal?.throwIfAborted();
      if ((await perform(step, run)) === noMajority) break;
    }
  } catch (error) {
    // do not stop components that have ended by themselves, so that the status still shows why
    const started = planned.stopped.filter((name) => stateOf(layout, name).pid !== undefined);
    if (started.length > 0) await stopComponents(layout, started);
    refuseRemoved(findState(layout.dataDir)?.config ?? layout.config);
    if (voters.length > 1) checkDamage(layout); // a single replica's own message has more details
    throw error;
  } finally {
    await connected?.close();
  }
  if (planned.steps.at(-1)?.do !== 'finish') return [...outcome.faults.values()];
  return runPlan(layout, plan(wanted, observe(layout, loadState(layout.dataDir))), options);
}
