import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pollUntil } from '../../base/time/poll-until.ts';
import { shellQuote } from '../../base/text/shell-quote.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import {
  Cluster,
  PeerNetwork,
  changeCluster,
  describeMember,
  healReplicas,
  onReservedPorts,
  withChoices,
  refuseRemovedReplica,
  removeMerged,
} from '../../cluster/cluster.ts';
import type { Plan, RunState } from '../../cluster/cluster.ts';
import { componentsOf, layoutOf, parseClusterConfig, requireOwnStore, plainName } from '../../cluster/files.ts';
import type { ClusterConfig, Layout, ReplicaPlace } from '../../cluster/files.ts';
import { addressFile } from '../../store/etcd/faults/fault-server.ts';
import { unlessAborted } from '../../base/abort.ts';
import { LoopDisk } from './loop-disk.ts';
import { NodeShell } from './node-shell.ts';
import { otherVersion } from './other-version.ts';

export interface ChaosClusterOptions {
  readonly replicas: number;
  readonly nodes: number;
  readonly runtime: string;
  /** true if pods should be evicted from an unreachable node within seconds instead of minutes */
  readonly movesPodsSoon: boolean;
  /** true if each replica gets a loop device as its disk, so that power cuts can be simulated */
  readonly hasLoopDisks: boolean;
  /** another version of Kuorum, see `otherVersion`. Replicas 1, 3, 5, … start with that version */
  readonly mixWith?: string | undefined;
  readonly dataDir: string;
  readonly signal: AbortSignal;
  readonly progress: (line: string) => void;
}

/** Small, so that members often snapshot and compact their log, and lagging members must catch up from a snapshot. */
export const snapshotCount = 100;
const catchUpEntries = 50;
/** The time until a silent node counts as unreachable. It is long enough for a kubelet to restart on a busy machine. */
const nodeGraceMs = 15_000;
const tolerationSeconds = '5';
const endPollMs = 20;
const faultPointTimeoutMs = 10_000;

function configOf({ replicas, nodes, runtime, movesPodsSoon, dataDir }: ChaosClusterOptions): Promise<ClusterConfig> {
  const defaults = { ...parseClusterConfig('', 'chaos'), dataDir };
  const config = withChoices(defaults, { replicas, nodes, runtime }, 'flags', true);
  const tolerations = {
    'default-not-ready-toleration-seconds': tolerationSeconds,
    'default-unreachable-toleration-seconds': tolerationSeconds,
  };
  return onReservedPorts({
    ...config,
    store: { ...config.store, snapshotCount, catchUpEntries },
    ...(movesPodsSoon && {
      timeouts: { ...config.timeouts, nodeGracePeriod: nodeGraceMs },
      flags: { ...config.flags, 'kube-apiserver': tolerations },
    }),
  });
}

/**
 * The cluster under test: either a new cluster with our proxies between the replicas, or the user's running cluster.
 */
export class ChaosCluster {
  /** the proxies between the replicas; undefined for the user's cluster */
  readonly network: PeerNetwork | undefined;
  readonly #cluster: Cluster;
  readonly #progress: ChaosClusterOptions['progress'];
  /** the components that a fault has stopped, or is about to stop */
  readonly #downByFault = new Set<string>();
  readonly #starts = new Map<string, number>();
  readonly #disks = new Map<string, LoopDisk>();
  /** the program file of each replica that runs the other version; shared with the cluster's layout */
  readonly #programs: Record<string, string | undefined> = {};
  #otherProgram: string | undefined;
  #mounting: Promise<unknown> | undefined;
  #closed = false;

  private constructor(layout: Layout, network: PeerNetwork | undefined, progress: ChaosClusterOptions['progress']) {
    this.#cluster = new Cluster({ ...layout, programs: this.#programs });
    this.network = network;
    this.#progress = progress;
  }

  static async start(options: ChaosClusterOptions): Promise<ChaosCluster> {
    const plan = await Cluster.plan({ config: await configOf(options) });
    const plain = layoutOf(plan.wanted.config);
    mkdirSync(plain.dataDir, { recursive: true, mode: 0o700 });
    const network = await PeerNetwork.start(plain);
    const environment = Object.fromEntries(
      plain.replicas.map(({ name }) => [
        name,
        {
          KUORUM_PEER_DIAL: network.dialOverrides(name),
          KUORUM_CLOCK_SHIFT_FILE: clockFile(plain, name),
          GOFAIL_HTTP: '127.0.0.1:0',
        },
      ]),
    );
    const cluster = new ChaosCluster({ ...plain, environment }, network, options.progress);
    try {
      await unlessAborted(cluster.#start(plan, options), options.signal);
    } catch (error) {
      await cluster.close(0);
      throw error;
    }
    return cluster;
  }

  /** Opens the user's cluster. Throws a UserError if a component is down, paused or cut off. */
  static open(dataDir: string, progress: ChaosClusterOptions['progress']): ChaosCluster {
    const cluster = Cluster.open(dataDir);
    requireOwnStore(cluster.layout.config, '`kuorum chaos`', 'Leave out --data-dir to test a new cluster');
    const unhealthy = componentsOf(cluster.layout).filter(
      (name) => cluster.stateOf(name).state !== 'running' || cluster.isCutOff(name),
    );
    if (unhealthy.length === 0) return new ChaosCluster(cluster.layout, undefined, progress);
    for (const name of unhealthy) refuseRemovedReplica(cluster.layout, name);
    const flag = `--data-dir ${shellQuote(dataDir)}`;
    if (isStopped(cluster))
      throw new UserError(
        `the cluster is stopped. Run \`kuorum up --detach ${flag}\`, or name an empty folder for a new one`,
      );
    throw new UserError(
      `faults need a healthy cluster, but these are down, paused or cut off: ${unhealthy.join(', ')}\n` +
        `To restart the cluster with its data, run \`kuorum down ${flag}\` and \`kuorum up --detach ${flag}\`. ` +
        'To repair it without a full restart, see `kuorum why`',
    );
  }

  async #start(plan: Plan, { hasLoopDisks, mixWith, progress, signal }: ChaosClusterOptions): Promise<void> {
    if (mixWith !== undefined) {
      progress(`preparing ${mixWith}`);
      this.#otherProgram = await otherVersion(mixWith, join(this.layout.dataDir, 'other-version'));
      for (const name of this.names.filter((_, i) => i % 2 === 0)) this.switchVersion(name);
    }
    for (const { name, dir } of hasLoopDisks ? this.layout.replicas : []) {
      signal.throwIfAborted();
      this.#mounting = LoopDisk.create(dir).then((disk) => this.#disks.set(name, disk));
      await this.#mounting;
    }
    const problems = await this.#cluster.run(plan, {
      signal,
      progress: (name, what, ms) => progress(`${plainName(name)} ${what} in ${ms | 0} ms`),
    });
    if (problems.length > 0) throw new UserError(problems.join('\n'));
  }

  get layout(): Layout {
    return this.#cluster.layout;
  }

  get names(): readonly string[] {
    return this.layout.replicas.map((replica) => replica.name);
  }

  get nodeNames(): readonly string[] {
    return this.layout.nodes.map((node) => node.name);
  }

  /** Kills a node and all its containers. With `kubeletOnly`, the containers keep running. */
  async killNode(name: string, kubeletOnly: boolean): Promise<void> {
    await this.#cluster.kill(name, kubeletOnly);
  }

  shellOf(node: string): NodeShell {
    return new NodeShell(this.layout, node);
  }

  /** Starts a node or replica, and resolves when it is ready. */
  async startAndWait(name: string): Promise<void> {
    if (this.#closed) return;
    // no fault stops the balancer, so if all components are stopped, the user has run `kuorum down`
    if (isStopped(this.#cluster)) throw new Error('another command has stopped the cluster');
    await this.#cluster.startComponent(name);
  }

  setCutOff(name: string, isCut: boolean): void {
    if (isCut) this.#cluster.cutOff(name);
    else this.#cluster.connect(name);
  }

  place(name: string): ReplicaPlace {
    const place = this.layout.replicas.find((replica) => replica.name === name);
    if (place === undefined) throw new Error(`there is no ${name}`);
    return place;
  }

  /** Returns how often `start`, `replace` or `heal` has restarted the replica, which identifies its current process. */
  restartCountOf(name: string): number {
    return this.#starts.get(name) ?? 0;
  }

  stateOf(name: string): RunState {
    return this.#cluster.stateOf(name).state;
  }

  isRunning(name: string): boolean {
    return this.stateOf(name) !== 'stopped';
  }

  /** Marks the component's exit as caused by a fault. `start` removes the mark. */
  expectEnd(name: string): void {
    this.#downByFault.add(name);
  }

  /** Undoes `expectEnd`, for a component that did not exit after all. */
  cancelExpectedEnd(name: string): void {
    this.#downByFault.delete(name);
  }

  isExpectedDown(name: string): boolean {
    return this.#downByFault.has(name);
  }

  async kill(name: string): Promise<void> {
    this.expectEnd(name);
    if (this.isRunning(name)) await this.#cluster.kill(name);
    await this.ended(name, 5000);
  }

  async stop(name: string): Promise<void> {
    this.expectEnd(name);
    await this.#cluster.stop([name]);
  }

  async pause(name: string): Promise<void> {
    await this.#cluster.pause(name);
  }

  async resume(name: string): Promise<void> {
    if (this.isRunning(name) || this.nodeNames.includes(name)) await this.#cluster.resume(name);
  }

  /** Starts a component without waiting for it. The `Sampler` detects when the component is up. */
  start(name: string): void {
    if (this.#closed) return; // a fault may heal after the run was aborted
    this.#starts.set(name, this.restartCountOf(name) + 1);
    this.#cluster.launch(name).catch((error: unknown) => this.#progress(`${name} did not start: ${messageOf(error)}`));
    this.#downByFault.delete(name);
  }

  /** Starts replicas. In the user's cluster, it works like `kuorum start` and waits until they are ready. */
  async restart(names: readonly string[]): Promise<undefined> {
    for (const name of names) this.cancelExpectedEnd(name);
    if (this.network === undefined) await Promise.all(names.map((name) => this.startAndWait(name)));
    else for (const name of names) this.start(name);
    return undefined;
  }

  /**
   * Cleans up after a failed fault injection: restarts the replicas marked with `expectEnd`. A restart clears their
   * fault points (gofail failpoints), which may be set even if the request got no response.
   */
  async recover(names: readonly string[]): Promise<void> {
    for (const name of names.filter((each) => this.isExpectedDown(each))) {
      await this.kill(name);
      this.start(name);
    }
  }

  /** Replaces a member whose process and data are gone. Throws the same errors as `kuorum replace`. */
  async replace(name: string): Promise<void> {
    this.#starts.set(name, this.restartCountOf(name) + 1);
    await this.#cluster.replace(name);
    this.#downByFault.delete(name);
  }

  /** Heals a replica whose data is damaged, as `kuorum start` does, and throws the same errors. */
  async heal(name: string): Promise<void> {
    this.#starts.set(name, this.restartCountOf(name) + 1);
    const quiet = (): void => {};
    await healReplicas(this.layout, { withLock: (step) => changeCluster(this.layout.dataDir, step, quiet) });
    this.#downByFault.delete(name);
  }

  /** Kills a replica, and discards all writes that it has not synced to its disk. */
  async cutPower(name: string): Promise<void> {
    // kill the replica first, because an fsync that overlaps the power cut can succeed and still lose its data
    await this.kill(name);
    await this.#disks.get(name)?.cutPower();
  }

  runsOtherVersion(name: string): boolean {
    return this.#programs[name] !== undefined;
  }

  /** Switches a replica between this Kuorum version and the one of `--mix-with`. Takes effect at its next start. */
  switchVersion(name: string): void {
    this.#programs[name] = this.runsOtherVersion(name) ? undefined : this.#otherProgram;
  }

  /** Resolves with true if the process ends within `timeoutMs`. */
  ended(name: string, timeoutMs: number): Promise<boolean> {
    return pollUntil(() => !this.isRunning(name), timeoutMs, endPollMs);
  }

  /** True if the replica's store answers. It does so only after it has read its files. */
  async answers(name: string): Promise<boolean> {
    return (await describeMember(this.layout, this.place(name)).catch(() => undefined)) !== undefined;
  }

  /** Returns the last lines that the component has logged since its latest start. */
  logTail(name: string, lines = 3): string {
    return this.#cluster.lastLines(name, lines).join('\n');
  }

  shiftClock(name: string, shiftMs: number): void {
    mkdirSync(this.layout.runDir, { recursive: true });
    writeFileSync(clockFile(this.layout, name), `${shiftMs}`);
    const { pid } = this.#cluster.stateOf(name);
    if (pid !== undefined) process.kill(pid, 'SIGUSR2');
  }

  /** Sets a fault point through gofail's HTTP interface. If `terms` is undefined, turns the fault point off. */
  async faultPoint(name: string, point: string, terms: string | undefined): Promise<void> {
    await this.#askFaultPoints(
      name,
      point,
      terms === undefined ? { method: 'DELETE' } : { method: 'PUT', body: terms },
    );
  }

  /** Returns how often the fault point was triggered since the start of the process. */
  async faultHits(name: string, point: string): Promise<number> {
    return Number(await this.#askFaultPoints(name, `${point}/count`, {}));
  }

  async #askFaultPoints(name: string, path: string, request: { method?: string; body?: string }): Promise<string> {
    const file = join(this.place(name).dir, addressFile);
    if (!existsSync(file)) throw new Error(`${name} serves no fault points`);
    const url = `http://${readFileSync(file, 'utf8').trim()}/${path}`;
    const answer = await fetch(url, { ...request, signal: AbortSignal.timeout(faultPointTimeoutMs) });
    const text = await answer.text();
    if (!answer.ok) throw new Error(`${url}: ${answer.status} ${text}`);
    return text;
  }

  /** Stops all processes, and keeps the data. */
  async close(graceMs: number): Promise<void> {
    this.#closed = true;
    for (const name of componentsOf(this.layout)) this.expectEnd(name);
    await this.#cluster.stop(undefined, graceMs);
    await this.network?.close();
    await this.#mounting?.catch(() => {}); // an interrupted start may still mount a disk
    await Promise.all([...this.#disks.values()].map((disk) => disk.close()));
  }

  /** Deletes the data. */
  async remove(): Promise<void> {
    await removeMerged(this.layout);
    await this.#cluster.delete();
    rmSync(this.layout.dataDir, { recursive: true, force: true, maxRetries: 3 });
  }
}

const isStopped = (cluster: Cluster): boolean =>
  componentsOf(cluster.layout).every((name) => cluster.stateOf(name).state === 'stopped');

const clockFile = (layout: Layout, name: string): string => join(layout.runDir, `${name}.clock`);

/** The parts of a cluster that the clients and their checks use. */
export type ClusterUnderLoad = Pick<ChaosCluster, 'layout' | 'restartCountOf'>;
