import { rmSync } from 'node:fs';
import { dirname } from 'node:path';
import pLimit from 'p-limit';
import { makeFolderSync } from '../base/files/make-folder.ts';
import { advanceWallClock, wallClockAheadMs, dayMs } from '../base/clock.ts';
import { endSignals } from '../base/system/end-signals.ts';
import { ownDurationMs } from '../base/time/go-duration.ts';
import { createLog } from '../base/log.ts';
import { pollUntil } from '../base/time/poll-until.ts';
import { UserError, messageOf } from '../base/user-error.ts';
import { ApiError, type KubeClient } from '../client/types.ts';
import {
  Cluster,
  PeerNetwork,
  adminClient,
  changeCluster,
  ensurePki,
  knownComponent,
  onReservedPorts,
  removeMerged,
  runningComponents,
  withChoices,
  withClusterLock,
} from '../cluster/cluster.ts';
import type { Plan, RunOptions } from '../cluster/cluster.ts';
import {
  everyPlace,
  findState,
  hasCluster,
  hasOwnStore,
  layoutOf,
  parseClusterConfig,
  refuse,
  saveState,
  takenNamesFault,
} from '../cluster/files.ts';
import type { ClusterConfig, Layout } from '../cluster/files.ts';
import {
  Snapshots,
  beginWithSnapshotFile,
  fitsOneProcess,
  runWholeCluster,
  saveSnapshotFile,
} from '../cluster/host.ts';
import type { StoredState } from '../cluster/host.ts';
import {
  componentOptionsVariable,
  exitOnUncaughtError,
  machineErrorText,
  readableErrorText,
} from '../cluster/process.ts';
import type { ComponentOptions, FlagChecker, FlagReader } from '../cluster/process.ts';
import { applyObjects } from './apply-objects.ts';
import type { Answer, HostCalls, HostOptions, Place, Request, Warning } from './messages.ts';
import { readManifests } from './read-manifests.ts';
import type { ObjectRequest } from './testkit/messages.ts';
import { ObjectServer } from './testkit/object-server.ts';
import type { Manifest, ScaleOptions } from './types.ts';

const settleWithinMs = 1000;
const leaderWithinMs = 30_000;
const pollMs = 20;
/** Each `apply` opens its own connection. Hundreds of TLS handshakes at once would time out on a busy machine. */
const applying = pLimit(8);
/** Restores run one at a time. Each writes only differences, so two at once would leave a mix of both snapshots. */
const restoring = pLimit(1);
/** Each `scale` plans from the result of the one before. */
const scaling = pLimit(1);
/** How long `stop()` waits for the current step of a `scale`, which may still start a process. */
const scaleStepMs = 5000;
/** The limit for all `advanceClock` calls together. It keeps dates far below the year 9999, where RFC 3339 ends. */
const advanceMsMax = 1000 * 366 * dayMs;

const warn = (warning: string): void => void (process.connected && process.send?.({ warning } satisfies Warning));

const alreadyRunningText = (dataDir: string): string =>
  `the cluster in ${dataDir} is already running. The options flags and controllers do not apply to it, ` +
  'partition() does not affect it, and it stops with stop() or with this program, even if other programs use it';

async function configOf(options: HostOptions): Promise<ClusterConfig> {
  const { replicas, controllers, nodes, runtime, dataDir } = options;
  const existing = findState(dataDir)?.config;
  if (existing) return withChoices(existing, { replicas, nodes, runtime }, 'names', false);
  const choices = {
    replicas: replicas ?? 1,
    nodes: nodes ?? (controllers === false ? 0 : 1),
    runtime: runtime ?? 'simulated',
  };
  const config = withChoices({ ...parseClusterConfig('', 'startCluster'), dataDir }, choices, 'names', true);
  return onReservedPorts(config);
}

/** The cluster that this process hosts for a program that uses the library. It stops when that program exits. */
class HostedCluster implements HostCalls {
  #layout: Layout | undefined;
  /** undefined if the whole cluster runs in this process */
  #processes: Cluster | undefined;
  #isTemporary = false;
  #objects: ObjectServer | undefined;
  #network: PeerNetwork | undefined;
  #opened: Snapshots | undefined;
  readonly #taken = new Map<number, StoredState>();
  #lastSnapshot = 0;
  readonly #ending = new AbortController();
  /** the controllers to run, in the format of `--controllers` */
  #controllers: readonly string[] = [];

  readonly #readFlags: FlagReader;
  readonly #checkFlagNames: FlagChecker;

  constructor(readFlags: FlagReader, checkFlagNames: FlagChecker) {
    this.#readFlags = readFlags;
    this.#checkFlagNames = checkFlagNames;
  }

  async create(options: HostOptions): Promise<Place> {
    refuse(takenNamesFault(options.dataDir));
    if (!findState(options.dataDir)) return this.#open(options);
    if (options.snapshot !== undefined) {
      throw new UserError(`${options.dataDir} has a cluster already, and only a new one can start from a snapshot`);
    }
    return changeCluster(options.dataDir, () => this.#open(options), warn);
  }

  async #open(options: HostOptions): Promise<Place> {
    const config = await configOf(options);
    this.#isTemporary = options.isTemporary;
    this.#layout = layoutOf(config);
    if (!options.isTemporary && runningComponents(this.#layout).length > 0) warn(alreadyRunningText(options.dataDir));
    const chosen = options.flags?.['kube-controller-manager']?.['controllers'] ?? '*';
    this.#controllers = options.controllers === false ? [] : (String(chosen).match(/[^,\s]+/g) ?? []);
    const components: ComponentOptions = { controllers: options.controllers, flags: options.flags };
    if (components.flags) for (const note of await this.#checkFlagNames(this.#layout, components)) warn(note);
    if (options.isTemporary && options.separateProcesses !== true && fitsOneProcess(this.#layout)) {
      const layout = saveState(config);
      if (options.snapshot !== undefined) await beginWithSnapshotFile(config, options.snapshot);
      // create the certificates first, because flags may refer to their files
      if (components.flags) await ensurePki(layout, false);
      const settings = components.flags && (await this.#readFlags(layout, components, createLog('cluster')));
      await runWholeCluster(layout, { controllers: components.controllers, ...settings });
    } else await this.#startProcesses(await Cluster.plan({ config, snapshot: options.snapshot }), components);
    const { kubeconfig, balancerUrl } = this.#layout;
    return { kubeconfig, server: balancerUrl };
  }

  /** Starts a multi-process cluster. It passes `components` to the replicas in an environment variable. */
  async #startProcesses(plan: Plan, components: ComponentOptions): Promise<void> {
    const layout = this.#createdLayout;
    const replicas = everyPlace(layout); // includes replicas that `scale()` may add later
    const network = (this.#network = await PeerNetwork.start({ replicas }));
    const variablesOf = (name: string): Record<string, string> => ({
      [componentOptionsVariable]: JSON.stringify(components),
      KUORUM_PEER_DIAL: network.dialOverrides(name),
    });
    const environment = Object.fromEntries(replicas.map(({ name }) => [name, variablesOf(name)]));
    this.#processes = new Cluster({ ...layout, environment });
    await this.#run(plan);
  }

  async #run(plan: Plan, options?: RunOptions): Promise<void> {
    const { layout } = this.#multiProcess;
    try {
      const faults = await this.#multiProcess.run(plan, options);
      if (faults.length > 0) throw new UserError(faults.join('\n'));
    } finally {
      this.#layout = findState(layout.dataDir) ?? layout;
      this.#processes = new Cluster({ ...layout, ...this.#layout });
    }
  }

  scale(options: ScaleOptions): Promise<void> {
    return scaling(() => this.#scale(options));
  }

  async #scale({ replicas, nodes, drainTimeoutMs }: ScaleOptions): Promise<void> {
    const config = withChoices(this.#multiProcess.layout.config, { replicas, nodes }, 'names', false);
    await this.#opened?.close(); // reopen it later, as it knows only the old list of replicas
    this.#opened = undefined;
    // a new replica must not inherit the partition of a removed one
    for (const { name } of everyPlace({ config }).slice(this.#multiProcess.layout.replicas.length))
      this.#network?.heal(name);
    await this.#run(await Cluster.plan({ config }), { drainTimeoutMs, signal: this.#ending.signal });
  }

  async apply(manifests: readonly Manifest[]): Promise<void> {
    const objects = await readManifests(manifests, warn);
    await applying(() => applyObjects((onWarning) => this.#connect(onWarning), objects, warn));
  }

  objects(request: ObjectRequest): Promise<unknown> {
    this.#objects ??= new ObjectServer(this.#connect(warn), this.#createdLayout.dataDir, warn);
    return this.#objects.answer(request);
  }

  async advanceClock(duration: unknown): Promise<void> {
    if (this.#processes !== undefined)
      throw new UserError(
        'only a cluster in a single process has a clock to advance: it needs one replica, simulated nodes, ' +
          'and neither `dataDir` nor `separateProcesses`',
      );
    const ms = typeof duration === 'string' ? ownDurationMs(duration) : undefined;
    const given = JSON.stringify(duration);
    if (ms === undefined) throw new UserError(`${given} is not a duration such as 90s, 1h30m or 720h`);
    if (wallClockAheadMs() + ms > advanceMsMax)
      throw new UserError(`${given} is too long: the clock advances by at most 1000 years`);
    // otherwise the controllers would see the latest changes, and the previous jump, only after this jump
    if (hasOwnStore(this.#createdLayout.config)) await this.#snapshots.untilQuiet(settleWithinMs);
    advanceWallClock(ms);
  }

  async takeSnapshot(): Promise<number> {
    const id = ++this.#lastSnapshot;
    this.#taken.set(id, await this.#snapshots.take(this.#controllers));
    return id;
  }

  async restoreSnapshot(id: number): Promise<void> {
    const content = this.#contentOf(id);
    await restoring(() => this.#snapshots.restore(content)).catch((cause: unknown) => {
      throw new UserError(
        'restore() did not finish, so the cluster may be partly restored. Call restore() again to finish it, once ' +
          `the cluster has a leader. The cause: ${machineErrorText(cause) ?? messageOf(cause)}`,
        1,
        { cause },
      );
    });
  }

  async saveSnapshot(id: number, file: string): Promise<void> {
    makeFolderSync(dirname(file));
    await saveSnapshotFile(this.#contentOf(id), file);
  }

  #contentOf(snapshot: number): StoredState {
    const content = this.#taken.get(snapshot);
    if (content === undefined) throw new UserError('this snapshot was deleted');
    return content;
  }

  deleteSnapshot(id: number): Promise<void> {
    this.#taken.delete(id);
    return Promise.resolve();
  }

  async killLeader(): Promise<string> {
    const leader = await this.#leader();
    await this.#multiProcess.kill(leader);
    return leader;
  }

  async pause(component?: string): Promise<string> {
    const name = this.#known(component ?? (await this.#leader()));
    await this.#multiProcess.pause(name);
    return name;
  }

  async resume(component: string): Promise<void> {
    await this.#multiProcess.resume(this.#known(component));
  }

  async partition(replica?: string): Promise<string> {
    const name = replica ?? (await this.#leader());
    this.#networkOf(name).cutOff(name);
    return name;
  }

  heal(replica: string): Promise<void> {
    this.#networkOf(replica).heal(replica);
    return Promise.resolve();
  }

  async start(component: string): Promise<void> {
    await this.#multiProcess.startComponent(this.#known(component));
  }

  keepFolder(): Promise<void> {
    this.#isTemporary = false;
    return Promise.resolve();
  }

  async end(): Promise<void> {
    await this.#opened?.close();
    let stopping: Promise<void> | undefined;
    const stop = (): Promise<void> => (stopping ??= this.#stopProcesses());
    // The lock makes the next program wait until the cluster has stopped. If locking fails, stop anyway.
    const kept = this.#isTemporary ? undefined : this.#processes?.layout.dataDir;
    await (kept !== undefined && hasCluster(kept) ? withClusterLock(kept, stop).catch(stop) : stop());
    await this.#network?.close();
    if (!this.#isTemporary || this.#layout === undefined) return;
    for (const problem of await removeMerged(this.#layout)) warn(problem);
    await this.#processes?.delete();
    rmSync(this.#layout.dataDir, { recursive: true, force: true, maxRetries: 3 });
  }

  async #stopProcesses(): Promise<void> {
    // a temporary cluster needs no clean shutdown, because its data is deleted next
    const stop = async (): Promise<void> => this.#processes?.stop(undefined, this.#isTemporary ? 0 : undefined);
    const isScaling = (): boolean => scaling.activeCount > 0;
    const wasScaling = isScaling();
    this.#ending.abort(new UserError('the cluster has stopped'));
    await stop();
    if (!wasScaling) return;
    await pollUntil(() => !isScaling(), scaleStepMs, pollMs);
    await stop();
  }

  #connect(onWarning: (text: string) => void): KubeClient {
    return adminClient(this.#createdLayout, [this.#createdLayout.balancerUrl], 'kuorum-library', { onWarning });
  }

  get #createdLayout(): Layout {
    if (this.#layout === undefined) throw new Error('the cluster has not been created');
    return this.#layout;
  }

  get #snapshots(): Snapshots {
    const { balancerUrl, replicas } = this.#createdLayout;
    const running = (): string[] =>
      replicas.filter(({ name }) => this.#multiProcess.stateOf(name).state === 'running').map(({ apiUrl }) => apiUrl);
    this.#opened ??= new Snapshots(this.#createdLayout, this.#processes === undefined ? () => [balancerUrl] : running);
    return this.#opened;
  }

  #known(component: string): string {
    return knownComponent(this.#multiProcess.layout, component);
  }

  #networkOf(replica: string): PeerNetwork {
    const { replicas } = this.#multiProcess.layout;
    if (!replicas.some(({ name }) => name === replica)) throw new UserError(`there is no replica "${replica}"`);
    if (this.#network === undefined || replicas.length === 1)
      throw new UserError('a partition needs `replicas: 3` or more');
    return this.#network;
  }

  get #multiProcess(): Cluster {
    if (this.#processes !== undefined) return this.#processes;
    throw new UserError(
      'this cluster is a single process. Start several processes with `replicas: 3`, or with `separateProcesses: true`',
    );
  }

  async #leader(): Promise<string> {
    let leader: string | undefined;
    await pollUntil(async () => (leader = await this.#multiProcess.leader()) !== undefined, leaderWithinMs, pollMs);
    if (leader === undefined) throw new UserError('no replica is the leader');
    return leader;
  }
}

/** Advises the method `resume` instead of the command, which would not find a temporary cluster. */
const withLibraryAdvice = (text: string): string => text.replace(/`kuorum resume ([\w-]+)`/g, "`resume('$1')`");

async function answerTo(cluster: HostedCluster, { id, call, args }: Request): Promise<Answer> {
  try {
    const perform = cluster[call] as (...args: unknown[]) => Promise<unknown>;
    return { id, value: await perform.apply(cluster, [...args]) };
  } catch (error) {
    const api = [error, (error as Error | undefined)?.cause].find((each) => each instanceof ApiError);
    return {
      id,
      error: error instanceof ApiError ? error.message : withLibraryAdvice(readableErrorText(error)),
      isUserError: error instanceof UserError || error instanceof ApiError || machineErrorText(error) !== undefined,
      refusal: api && { code: api.code, reason: api.reason },
    };
  }
}

/** Serves the requests of the parent process, until the parent disconnects or exits. */
export function hostCluster(readFlags: FlagReader, checkFlagNames: FlagChecker): Promise<never> {
  process.title = 'kuorum cluster';
  exitOnUncaughtError(createLog('cluster'));
  const cluster = new HostedCluster(readFlags, checkFlagNames);
  process.on('message', (request: Request) => {
    void answerTo(cluster, request).then((answer) => process.connected && process.send?.(answer));
  });
  return new Promise(() => {
    let ending: Promise<void> | undefined;
    const end = (): void => void (ending ??= cluster.end().then(() => process.exit(0)));
    process.once('disconnect', end);
    for (const name of endSignals) process.once(name, end);
  });
}
