import { existsSync } from 'node:fs';
import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { sleep, type Clock } from '../../../base/clock.ts';
import { isWarningDue } from '../../../base/is-warning-due.ts';
import { removeFolder } from '../../../base/files/remove-folder.ts';
import type { Log } from '../../../base/log.ts';
import { messageOf } from '../../../base/message-of.ts';
import { GrpcError, grpcCode } from '../../../wire/grpc/server.ts';
import type { ContainerFacts } from '../../cri/messages.ts';
import { containerState, namespaceMode, sandboxState } from '../../cri/types.ts';
import type { ContainerConfig, LinuxContainerResources } from '../../cri/types.ts';
import type { MachineLimits } from '../bundle/container-spec.ts';
import { containerResources } from '../bundle/container-resources.ts';
import { signalForRuntime, signalNumberOf, signalOf } from '../bundle/stop-signals.ts';
import type { OciProcess, OciResources } from '../bundle/spec.ts';
import { isDigest } from '../../images/digest.ts';
import type { StoredImage } from '../../images/image-store.ts';
import { nameOf, parseReference } from '../../images/reference.ts';
import type { Images } from '../images.ts';
import { newId, recordOf } from '../../cri/record-ids.ts';
import type { SandboxRecord, Sandboxes } from '../pod/sandboxes.ts';
import { loadRecords, saveRecord } from '../record-file.ts';
import type { MissingFeatures } from '../missing-features.ts';
import type { Cgroups } from '../oci/cgroups.ts';
import { ContainerLog } from './container-log.ts';
import { killRemainingProcesses } from './container-processes.ts';
import { endLeftoverExecs, type ExecRequest } from './exec-process.ts';
import { removeImageVolumes } from './image-volumes.ts';
import type { OciCommands } from '../oci/oci-runtime.ts';
import { unmountRoot } from '../oci/root-file-system.ts';
import { hasStarted, isAbandoned, lostEnding, startErrorIn, SupervisedProcess } from './supervised-process.ts';
import type { Ending, SupervisedOptions } from './supervised-process.ts';
import { makeTraversable } from '../make-traversable.ts';
import { heldLimits, limitBundle, writeBundle, type BundleFacts } from './write-bundle.ts';

export interface ContainerRecord extends ContainerFacts {
  config: ContainerConfig;
  state: number;
  startedAtMs: number;
  finishedAtMs: number;
  exitCode: number;
  reason?: string;
  message?: string;
  readonly cgroupsPath: string;
  /** a signal's name or number, such as `SIGTERM` or `15` */
  readonly stopSignal: string;
}

export interface ContainersOptions {
  readonly folder: string;
  readonly sandboxes: Sandboxes;
  readonly images: Images;
  readonly cgroups: Cgroups;
  readonly commands: OciCommands;
  readonly machine: MachineLimits;
  readonly shortcomings: MissingFeatures;
  readonly clock: Clock;
  readonly log: Log;
  /** called when a container has exited or was killed */
  readonly onEnd: (record: ContainerRecord) => void;
}

/** The exit code of a process that never ran, as in containerd. */
const notStartedCode = 128;

function markStartError(record: ContainerRecord, message: string, finishedAtMs: number): void {
  const failure = { exitCode: notStartedCode, finishedAtMs, reason: 'StartError', message };
  Object.assign(record, failure, { state: containerState.exited });
}

const hasLimits = ({ cpu = {}, memory = {} }: OciResources): boolean =>
  Object.keys(cpu).length + Object.keys(memory).length > 0;

/** True if the container has its own PID namespace, so that all its processes exit with its init process. */
const ownsProcesses = ({ linux }: ContainerConfig): boolean =>
  (linux?.securityContext?.namespaceOptions?.pid ?? namespaceMode.container) === namespaceMode.container;

/** Chooses one of an image's names, preferably the name that the pod's spec uses. */
function nameFor(asked: string | undefined, { id, names }: StoredImage): string {
  const full = asked && !isDigest(asked) ? nameOf(parseReference(asked)) : '';
  return names.includes(full) ? full : (names[0] ?? id);
}

/** The containers of a runtime. They keep running when the runtime stops, and the restarted runtime adopts them. */
export class Containers {
  readonly records = new Map<string, ContainerRecord>();
  readonly #options: ContainersOptions;
  readonly #running = new Map<string, { process: SupervisedProcess; ended: Promise<void>; isSignaled?: true }>();

  private constructor(options: ContainersOptions) {
    this.#options = options;
  }

  static async open(options: ContainersOptions): Promise<Containers> {
    await makeTraversable(options.folder);
    const containers = new Containers(options);
    const { records, unfinished } = await loadRecords(options.folder);
    for (const id of unfinished) await containers.#clear(id);
    for (const record of records as ContainerRecord[]) containers.records.set(record.id, record);
    await Promise.all([...containers.records.values()].map((record) => containers.#takeOver(record)));
    return containers;
  }

  get(id: string): ContainerRecord {
    return recordOf('container', this.records, id);
  }

  of(sandbox: SandboxRecord): ContainerRecord[] {
    return [...this.records.values()].filter(({ sandboxId }) => sandboxId === sandbox.id);
  }

  runningIn(sandbox: SandboxRecord): ContainerRecord[] {
    return this.of(sandbox).filter(({ state }) => state === containerState.running);
  }

  /** The folder with the files that the container has written. */
  writtenFolderOf(id: string): string {
    return join(this.folderOf(id), 'upper');
  }

  async create(sandbox: SandboxRecord, config: ContainerConfig): Promise<ContainerRecord> {
    const { images, clock } = this.#options;
    if (sandbox.state !== sandboxState.ready) throw new Error(`sandbox container "${sandbox.id}" is not running`);
    const image = await images.resolve(config.image.image);
    if (image === undefined) {
      throw new GrpcError(grpcCode.notFound, `failed to resolve image "${config.image.image}": not found`);
    }
    const id = newId();
    const folder = this.folderOf(id);
    const cgroupsPath = `${sandbox.cgroup}/${id}`;
    const stopSignal = config.stopSignal ? signalOf(config.stopSignal) : image.config.StopSignal || 'SIGTERM';
    await mkdir(folder, { mode: 0o711 });
    try {
      await images.use(id, image.id);
      const { user, mounts } = await this.#writeBundle(id, cgroupsPath, sandbox, config, image);
      const record: ContainerRecord = {
        id,
        sandboxId: sandbox.id,
        // the record omits the environment variables, which may be secret and long. They are in the OCI bundle
        config: { ...config, envs: [], mounts: [...mounts] },
        user,
        imageRef: image.digests[0] ?? image.id,
        imageId: image.id,
        imageName: nameFor(config.image.userSpecifiedImage, image),
        createdAtMs: clock.nowMs(),
        state: containerState.created,
        startedAtMs: 0,
        finishedAtMs: 0,
        exitCode: 0,
        cgroupsPath,
        stopSignal,
        stopSignalNumber: config.stopSignal || signalNumberOf(stopSignal),
      };
      await saveRecord(folder, record);
      this.records.set(id, record);
      return record;
    } catch (error) {
      await this.#clear(id);
      throw error;
    }
  }

  async start(record: ContainerRecord): Promise<void> {
    const { commands, clock } = this.#options;
    if (record.state !== containerState.created) throw new Error(`container "${record.id}" is not in created state`);
    const folder = this.folderOf(record.id);
    record.state = containerState.running;
    record.startedAtMs = clock.nowMs();
    const supervision = this.#supervision(record);
    try {
      await saveRecord(folder, record);
      await supervision.log.open();
      const process = await SupervisedProcess.start({
        ...supervision,
        command: commands.foreground(folder, record.id),
        owner: this.#options.sandboxes.get(record.sandboxId).ids?.first,
        hasInput: record.config.stdin === true,
        hasTerminal: record.config.tty === true,
      });
      this.#follow(record, process);
    } catch (error) {
      await supervision.log.close().catch(() => {}); // report the start error, not this one
      const message = messageOf(error);
      markStartError(record, message, clock.nowMs());
      await Promise.all([saveRecord(folder, record), commands.remove(record.id)]);
      throw new Error(`failed to start the container: ${message}`, { cause: error });
    }
  }

  /**
   * Sends the container's stop signal, and SIGKILL after `graceMs`. Resolves when the container has ended. Like
   * containerd, it sends the stop signal only once, because many programs exit at once on a second one.
   */
  async stop(record: ContainerRecord, graceMs: number): Promise<void> {
    const running = this.#running.get(record.id);
    if (running === undefined) return;
    const { commands, clock } = this.#options;
    if (graceMs > 0) {
      if (!running.isSignaled) {
        running.isSignaled = true;
        await commands.kill(record.id, signalForRuntime(record.stopSignal));
      }
      const given = new AbortController();
      const graceOver = sleep(graceMs, clock, given.signal).catch(() => {});
      await Promise.race([running.ended, graceOver]);
      given.abort();
    }
    if (record.state !== containerState.running) return;
    await commands.kill(record.id, 'SIGKILL');
    await running.ended;
  }

  async remove(record: ContainerRecord): Promise<void> {
    await this.stop(record, 0);
    await this.#clear(record.id);
    this.records.delete(record.id);
  }

  async updateResources(record: ContainerRecord, asked: LinuxContainerResources): Promise<void> {
    const { cpuShares, cpuQuota, cpuPeriod, cpusetCpus, cpusetMems, memoryLimitInBytes } = asked;
    const memorySwapLimitInBytes = asked.memorySwapLimitInBytes || memoryLimitInBytes;
    const all = { cpuShares, cpuQuota, cpuPeriod, cpusetCpus, cpusetMems, memoryLimitInBytes, memorySwapLimitInBytes };
    const changes = Object.fromEntries(Object.entries(all).filter(([, value]) => value));
    if (record.state === containerState.exited) throw new Error(`container "${record.id}" has exited`);
    const resources = { ...record.config.linux?.resources, ...changes };
    const { commands, cgroups, shortcomings } = this.#options;
    const folder = this.folderOf(record.id);
    if (record.state === containerState.running) {
      const held = heldLimits(containerResources(changes), cgroups, shortcomings);
      if (hasLimits(held)) await commands.update(record.id, held, join(folder, 'limits.json'));
    } else await limitBundle(folder, resources, cgroups, shortcomings);
    record.config = { ...record.config, linux: { ...record.config.linux, resources } };
    await saveRecord(this.folderOf(record.id), record);
  }

  /** Returns the process of a running container. Throws if it is not running. */
  processOf(record: ContainerRecord): SupervisedProcess {
    const running = this.#running.get(record.id);
    if (running === undefined) throw new Error(`container "${record.id}" is not running`);
    return running.process;
  }

  /** Returns the PID of the init process, or undefined if the container is not running. */
  pidOf(id: string): number | undefined {
    return this.#running.get(id)?.process.pid;
  }

  /** Reopens the log after its file was renamed, as during rotation. */
  async reopenLog(record: ContainerRecord): Promise<void> {
    await this.processOf(record).reopenLog();
  }

  /** Returns what is needed to run `args` in a container, with the configuration of the container's init process. */
  async execRequest(
    { id }: ContainerRecord,
    args: readonly string[],
  ): Promise<Omit<ExecRequest, 'hasTerminal' | 'hasInput'>> {
    const folder = this.folderOf(id);
    const { process } = JSON.parse(await readFile(join(folder, 'config.json'), 'utf8')) as { process: OciProcess };
    return { commands: this.#options.commands, containerId: id, folder, process, args };
  }

  folderOf(id: string): string {
    return join(this.#options.folder, id);
  }

  /** Detaches from all containers, which keep running. */
  async release(): Promise<void> {
    await Promise.all([...this.#running.values()].map(({ process }) => process.release()));
  }

  #supervision(record: ContainerRecord): SupervisedOptions {
    const { sandboxes, clock, log } = this.#options;
    const { logDirectory = '' } = sandboxes.records.get(record.sandboxId)?.config ?? {};
    const { logPath } = record.config;
    const path = logDirectory === '' || logPath === '' ? '' : join(logDirectory, logPath);
    let losses = 0;
    return {
      folder: this.folderOf(record.id),
      log: new ContainerLog(path, clock),
      onLogError(error) {
        if (isWarningDue(++losses)) log.warn({ err: error, path, losses }, 'lost part of a container log');
      },
      ...(!ownsProcesses(record.config) && { onExit: () => killRemainingProcesses(record.id) }),
    };
  }

  #follow(record: ContainerRecord, process: SupervisedProcess): void {
    const ended = process.ended.then((ending) => this.#ended(record, ending));
    this.#running.set(record.id, { process, ended });
  }

  async #ended(record: ContainerRecord, { code, atMs, isLost }: Ending): Promise<void> {
    const { cgroups, clock, commands, log, onEnd } = this.#options;
    const isOutOfMemory = cgroups.oomKills(record.cgroupsPath) > 0 && code !== 0;
    const reason = isOutOfMemory ? 'OOMKilled' : isLost ? 'Unknown' : undefined;
    const exit = {
      state: containerState.exited,
      exitCode: code,
      finishedAtMs: atMs ?? clock.nowMs(), // as in containerd, an unknown exit time defaults to now
      ...(reason && { reason }),
    };
    // save first, because the clean-up deletes the evidence of an OOM kill and of an interrupted start
    await this.#saveExit({ ...record, ...exit });
    await commands.remove(record.id).catch((error: unknown) => {
      log.warn({ err: error, container: record.id }, 'cannot clean up after an exited container');
    });
    this.#running.delete(record.id);
    await cgroups.removeEmpty(record.cgroupsPath);
    Object.assign(record, exit);
    onEnd(record);
  }

  /** Never rejects, so that a node can end its containers, and restart, on a full disk. */
  async #saveExit(record: ContainerRecord): Promise<void> {
    await saveRecord(this.folderOf(record.id), record).catch((error: unknown) => {
      this.#options.log.error({ err: error, container: record.id }, 'cannot save the exit status of a container');
    });
  }

  /** Adopts a container of the previous runtime process, which may have been killed while it started the container. */
  async #takeOver(record: ContainerRecord): Promise<void> {
    if (record.state !== containerState.running) return;
    const folder = this.folderOf(record.id);
    const { commands, clock, log } = this.#options;
    const isStarted = await hasStarted(folder);
    // a copy of the data folder may lack the pipes
    if (isStarted && existsSync(join(folder, 'stdout'))) {
      const hasEnded = isAbandoned(folder);
      await endLeftoverExecs(folder, record.id).catch((err: unknown) => log.warn({ err }, 'cannot end earlier execs'));
      this.#follow(record, await SupervisedProcess.resume(this.#supervision(record)));
      // never report it as running: the kubelet would stop it, and restart it even if it had succeeded
      if (hasEnded) await this.#running.get(record.id)?.ended;
      return;
    }
    const message = await startErrorIn(folder);
    if (message !== undefined) {
      markStartError(record, message, clock.nowMs());
      await this.#saveExit(record);
      await commands.remove(record.id);
    } else if (!isStarted && isAbandoned(folder) && !commands.mayHaveStarted(record.id)) {
      // its program has not run, so the kubelet may start it even if the pod's restartPolicy is Never
      Object.assign(record, { state: containerState.created, startedAtMs: 0 });
    } else await this.#ended(record, lostEnding);
  }

  #writeBundle(
    id: string,
    cgroupsPath: string,
    sandbox: SandboxRecord,
    config: ContainerConfig,
    image: StoredImage,
  ): Promise<BundleFacts> {
    const { sandboxes, machine, cgroups, commands, shortcomings, images } = this.#options;
    const namespaces = sandboxes.namespacesOf(sandbox);
    const { pid, targetId = '' } = config.linux?.securityContext?.namespaceOptions ?? {};
    if (pid === namespaceMode.target) namespaces.pid = `/proc/${this.processOf(this.get(targetId)).pid}/ns/pid`;
    return writeBundle({
      containerId: id,
      folder: this.folderOf(id),
      images,
      cgroup: cgroupsPath,
      config,
      image,
      hostname: sandbox.hostname,
      ownsHostname: sandbox.own.includes('network'),
      files: sandboxes.filesOf(sandbox),
      namespaces,
      ids: sandbox.ids,
      podUid: sandbox.config.metadata.uid,
      machine,
      cgroups,
      commands,
      shortcomings,
    });
  }

  async #clear(id: string): Promise<void> {
    await this.#options.commands.remove(id);
    await unmountRoot(this.folderOf(id));
    const { images } = this.#options;
    await removeImageVolumes({ containerId: id, folder: this.folderOf(id), images });
    // remove the folder last: after a kill, only the folder tells the next runtime to release the image
    await images.release(id);
    await removeFolder(this.folderOf(id));
  }
}
