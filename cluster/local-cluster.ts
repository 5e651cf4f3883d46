import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { removeOrEmpty } from '../base/files/data-folder.ts';
import { namesIn } from './state/folders/folder-content.ts';
import { throwIfFault } from '../base/system/finding.ts';
import { checkLimitsToStart } from '../base/system/limit-checks.ts';
import { UserError, messageOf } from '../base/user-error.ts';
import { unmountBelow } from '../node/kubelet/volumes/memory-volume.ts';
import { hasOwnStore, requireOwnStore } from './state/config/external-store.ts';
import { isCutOff, setCutOff } from './processes/faults/cut-off.ts';
import { isOfCluster } from './state/folders/cluster-names.ts';
import { allReplicas, fleetName, type Layout } from './state/layout/layout.ts';
import { readKubeletConfiguration } from './state/layout/kubelet-configuration.ts';
import { findState, loadState } from './state/layout/state.ts';
import type { ReportProgress } from './members/set-aside.ts';
import { clockWarning } from './state/pki/cluster-pki.ts';
import { killComponent, pauseComponent, resumeComponent } from './processes/component-signals.ts';
import { refuseUnfinishedJoin } from './state/layout/unfinished-join.ts';
import { tableOfLeftData } from './plan/leftover-data.ts';
import { isInFleet, maybeForgetHalts, setHalt, type Halt } from './processes/fleet.ts';
import { checkRunFiles, everyComponent, linesOfLastRun, stateOf, type ComponentState } from './processes/processes.ts';
import { startComponent } from './processes/real-nodes.ts';
import { endLostNamespaces, stopComponents } from './processes/stop-components.ts';
import { checkConfig, checkReplicaSettings } from './plan/check-config.ts';
import { checkKeys, checkKeysOfRunning } from './plan/check-keys.ts';
import { checkRemovals } from './members/sound-data.ts';
import { observe } from './plan/observe.ts';
import { layoutDuring, plan, type Plan } from './plan/plan.ts';
import { planUpgrade } from './plan/plan-upgrade.ts';
import type { Wanted } from './plan/wanted.ts';
import { changeMembers, performSteps, runPlan, withRun } from './plan/run.ts';
import type { RunOptions } from './plan/steps/step-kind.ts';
import { checkNodesSeeProgram, healthyOf, votingInStore } from './plan/start/restart-component.ts';
import { beginStart, endStart, type Start } from './plan/start/start-one.ts';
import { clusterStatus, findLeader, type ClusterStatus } from './members/status/cluster-status.ts';
import { refuseRoot } from './state/folders/cluster-owner.ts';
import { refuseSingleProcess } from './processes/lifecycle/single-process.ts';
import { refuseRemovedReplica } from './members/replica-roles.ts';

const quiet = (): void => {};

/**
 * A cluster on this machine: a data folder and detached background processes. Components are named as in
 * `kuorum status`: `replica-1`, `front`, `node-1`.
 * This class takes no lock: callers serialize changes with members/changes/cluster-lock.ts.
 */
export class Cluster {
  readonly layout: Layout;

  constructor(layout: Layout) {
    this.layout = layout;
  }

  /** Opens the cluster in this folder. Throws a UserError if there is none. */
  static open(dataDir: string): Cluster {
    return new Cluster(loadState(dataDir));
  }

  /**
   * Plans the steps that bring a new or existing cluster to the `wanted` state, without performing them. Throws a
   * UserError if that state cannot be reached.
   */
  static async plan(wanted: Wanted, say: ReportProgress = quiet): Promise<Plan> {
    refuseRoot(wanted.config.dataDir);
    const existing = findState(wanted.config.dataDir);
    if (existing) refuseSingleProcess(existing);
    else refuseUnfinishedJoin(wanted.config.dataDir);
    const machines = existing ? existing.config.machines : tableOfLeftData(wanted.config);
    if (machines !== undefined) wanted = { ...wanted, config: { ...wanted.config, machines } };
    const layout = layoutDuring(wanted.config, existing?.replicas.length);
    await checkConfig(layout, existing, say);
    const warning = clockWarning(layout);
    if (warning !== undefined) say(warning);
    checkRunFiles(layout).forEach(throwIfFault);
    const planned = plan(wanted, observe(layout, existing));
    if (existing && layout.replicas.some(({ name }) => planned.stopped.includes(name)))
      await checkKeysOfRunning(layout, existing);
    const leaving = planned.steps.flatMap((step) => (step.do === 'hand-over' ? step.from : []));
    await checkRemovals(layout, leaving);
    if (planned.stopped.includes('front')) for (const note of checkLimitsToStart()) say(note);
    for (const note of planned.notes) say(note);
    return planned;
  }

  /**
   * Plans the steps that restart the running components with this version of Kuorum, without performing them. Throws a
   * UserError if the restarts would be unsafe.
   */
  async planUpgrade(allowsOutage = false): Promise<Plan> {
    const { layout } = this;
    checkNodesSeeProgram(layout);
    if (layout.config.machines) await checkKeys(layout);
    const leader = hasOwnStore(layout.config) ? await findLeader(layout) : undefined;
    const reached = await healthyOf(layout, allReplicas(layout).slice(layout.replicas.length));
    const observed = observe(layout, layout);
    readKubeletConfiguration(layout.config); // throws if a kubelet of this version would refuse it
    if (layout.replicas.some(({ name }) => observed.outdated.includes(name))) {
      await checkReplicaSettings(layout.config);
      if (layout.replicas.length > 1) await checkKeysOfRunning(layout, layout);
    }
    return planUpgrade(layout, observed, { leader, reached, voting: await votingInStore(layout), allowsOutage });
  }

  /**
   * Waits until no other machine is changing the cluster, and then plans and performs an upgrade.
   * Resolves with false if there is nothing to do.
   */
  upgrade(allowsOutage: boolean, options: RunOptions): Promise<boolean> {
    const { layout } = this;
    return withRun(layout, { ...options, what: '`kuorum upgrade`' }, async (run) => {
      if (observe(layout, layout).outdated.length > 0) {
        await run.lease.hold().catch((error: unknown) => {
          options.signal?.throwIfAborted();
          // without a quorum the lease cannot be taken, but the cluster is already down, so a restart does no harm
          if (allowsOutage) return run.say(`Other machines will not wait for this upgrade: ${messageOf(error)}`);
          throw new UserError(`Nothing was changed: ${messageOf(error)}. To restart anyway, add --allow-outage`);
        });
      }
      // reopen the cluster, because the previous holder of the lease may have removed a machine
      const now = Cluster.open(layout.dataDir);
      const { steps } = await now.planUpgrade(allowsOutage);
      // a second run would find nothing outdated, so the steps after the last restart ignore the signal
      const end = steps.findLastIndex((step) => step.do === 'restart') + 1;
      await performSteps(steps.slice(0, end), { ...run, layout: now.layout });
      await performSteps(steps.slice(end), { ...run, layout: now.layout, options: { ...options, signal: undefined } });
      return steps.length > 0;
    });
  }

  /** Performs a plan for this cluster. Resolves with a message for each non-essential component that failed. */
  run(planned: Plan, options: RunOptions = {}): Promise<readonly string[]> {
    return runPlan(this.layout, planned, options);
  }

  /** Starts a component that has its own process. `endStart` waits until it is ready. */
  async beginStart(name: string): Promise<Start> {
    if (name.startsWith('replica-')) await checkKeysOfRunning(this.layout, this.layout);
    return beginStart(this.layout, name);
  }

  /** Starts a component. Resolves with the milliseconds until it was ready. */
  async startComponent(name: string): Promise<number> {
    return this.#halt(name, undefined) ? 0 : endStart(this.layout, await this.beginStart(name));
  }

  /** Starts the component's process without waiting until it is ready. */
  launch(name: string): Promise<void> {
    return startComponent(this.layout, name);
  }

  /** Stops components gracefully, by default all. After `graceMs`, kills those that still run. */
  async stop(names?: readonly string[], graceMs?: number): Promise<void> {
    const processes = (names ?? everyComponent(this.layout).reverse()).filter((name) => !this.#halt(name, 'stopped'));
    if (processes.length > 0) await stopComponents(this.layout, processes, graceMs);
    if (processes.includes(fleetName)) maybeForgetHalts(this.layout);
    if (names === undefined) await endLostNamespaces(this.layout);
  }

  /**
   * Kills a component, like a power cut. `kubeletOnly` keeps a node's containers running.
   * Resolves with the PID, if the component has its own process.
   */
  async kill(name: string, kubeletOnly = false): Promise<number | undefined> {
    return this.#halt(name, 'killed') ? undefined : killComponent(this.layout, name, kubeletOnly);
  }

  async pause(name: string): Promise<number | undefined> {
    return this.#halt(name, 'paused') ? undefined : pauseComponent(this.layout, name);
  }

  async resume(name: string): Promise<number | undefined> {
    return this.#halt(name, undefined) ? undefined : resumeComponent(this.layout, name);
  }

  /** Disconnects a replica's store member from the other members, until `connect` is called or the replica restarts. */
  cutOff(name: string): void {
    requireOwnStore(this.layout.config, 'a partition');
    setCutOff(this.layout, name, true);
  }

  connect(name: string): void {
    setCutOff(this.layout, name, false);
  }

  isCutOff(name: string): boolean {
    return isCutOff(this.layout, name);
  }

  /** Replaces a replica by a new member, which copies the data of the others. */
  async replace(name: string): Promise<void> {
    if (!this.layout.replicas.some((each) => each.name === name)) throw new UserError(`unknown replica "${name}"`);
    await changeMembers(this.layout, { do: 'replace', replica: name }, { say: quiet, what: '`kuorum replace`' });
  }

  /** Returns the component's last log lines since its start. */
  lastLines(name: string, count: number): string[] {
    return linesOfLastRun(this.layout, name, count);
  }

  stateOf(name: string): ComponentState {
    return stateOf(this.layout, name);
  }

  async status(): Promise<ClusterStatus> {
    if (this.layout.config.machines === undefined) return clusterStatus(this.layout);
    return (await import('./machines/machine-status.ts')).statusOfMachines(this.layout);
  }

  /** Resolves with the replica that leads the store. Undefined if there is no leader. */
  async leader(): Promise<string | undefined> {
    requireOwnStore(this.layout.config, 'a leading replica', 'Name a replica instead');
    if (this.layout.config.machines === undefined) return findLeader(this.layout);
    const leaders = (await this.status()).replicas.filter(({ role }) => role === 'leader');
    return leaders.sort((a, b) => (b.term ?? 0) - (a.term ?? 0))[0]?.name;
  }

  /** Deletes the files of a stopped cluster. Unrelated files in its folder stay. */
  async delete(): Promise<void> {
    const { dataDir, stateFile } = this.layout;
    const own = readdirSync(dataDir).filter((name) => isOfCluster(name) && join(dataDir, name) !== stateFile);
    const nodes = own.filter((name) => name.startsWith('node-')).map((name) => join(dataDir, name));
    // unmount pods' volumes first. If a replica's folder is a mount point, keep it mounted: it is emptied below
    for (const name of own) {
      const inside = /^replica-\d+$/.test(name) ? namesIn(join(dataDir, name)) : [''];
      for (const each of inside) await unmountBelow(join(dataDir, name, each));
    }
    if (process.getuid?.() !== 0 && nodes.some((node) => existsSync(join(node, 'kubelet')))) {
      const { removeAsRoot } = await import('../node/namespaces/container-files.ts');
      await removeAsRoot(nodes);
    }
    // delete the state file last, so that an interrupted deletion can be repeated
    for (const path of [...own.map((name) => join(dataDir, name)), stateFile]) removeOrEmpty(path);
  }

  /**
   * Simulates a kill, pause or stop of a node in a fleet (simulated nodes that share one process). An undefined `halt`
   * resumes the node. Does nothing and returns false if the component has its own process. Throws a UserError for a
   * removed replica, unless it is to be stopped, and for a node that cannot resume because its fleet does not run.
   */
  #halt(name: string, halt: Halt | undefined): boolean {
    if (halt !== 'stopped') refuseRoot(this.layout.dataDir); // sudo may stop a user's components, and nothing else
    if (halt !== 'stopped' && this.stateOf(name).state === 'stopped') refuseRemovedReplica(this.layout, name);
    if (!isInFleet(this.layout, name)) return false;
    const { state } = this.stateOf(fleetName);
    if (halt === undefined && state !== 'running') {
      const command = `kuorum ${state === 'paused' ? 'resume' : 'start'} ${fleetName}`;
      throw new UserError(`${name} runs in the process \`${fleetName}\`, which is ${state}. Run \`${command}\``);
    }
    setHalt(this.layout, name, halt);
    return true;
  }
}
