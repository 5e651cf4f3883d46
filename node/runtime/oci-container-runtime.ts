import { join } from 'node:path';
import type { Clock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import { addressesOf, containerStatusMessage, nanoseconds, sandboxStatusMessage } from '../cri/messages.ts';
import type { Subscribe } from '../cri/service-methods.ts';
import { containerEventType, sandboxState } from '../cri/types.ts';
import type { ContainerConfig, ContainerEvent, ContainerStatus, PodSandboxConfig } from '../cri/types.ts';
import { Cgroups } from './oci/cgroups.ts';
import { Containers, type ContainerRecord } from './container/containers.ts';
import { findOciRuntime } from './oci/find-oci-runtime.ts';
import { type OciRuntime, OciCommands } from './oci/oci-runtime.ts';
import { unmountRoot } from './oci/root-file-system.ts';
import type { Images } from './images.ts';
import { makeTraversable } from './make-traversable.ts';
import { machineLimits } from './machine-limits.ts';
import { HostPorts } from './pod/host-ports.ts';
import { PodNetwork } from './pod/pod-network.ts';
import { podRanges } from './pod/pod-users.ts';
import { Sandboxes, type SandboxRecord } from './pod/sandboxes.ts';
import { MissingFeatures } from './missing-features.ts';
import type { StreamingAddress } from './streaming/streaming-server.ts';

export interface OciContainerRuntimeOptions {
  /** the folder for sandboxes, containers and their state */
  readonly folder: string;
  readonly images: Images;
  /** the low-level runtime, such as runc; default: the best one that works on this machine */
  readonly oci?: OciRuntime;
  /** where the pods' bridge is: in a separate network namespace (`own`), or in that of this process (`current`) */
  readonly network: 'own' | 'current';
  readonly podCidr?: string;
  /** where to serve exec, attach and port-forward for clients outside this process's network namespace */
  readonly streaming?: StreamingAddress;
  readonly clock: Clock;
  readonly log: Log;
}

interface Parts {
  readonly network: PodNetwork;
  readonly cgroups: Cgroups;
  readonly commands: OciCommands;
  readonly sandboxes: Sandboxes;
  readonly containers: Containers;
  readonly shortcomings: MissingFeatures;
  readonly hostPorts: HostPorts;
  readonly hasPodUsers: boolean;
}

/** Runs the pods and containers of one node, and sends their events to subscribers. */
export class OciContainerRuntime {
  readonly options: OciContainerRuntimeOptions;
  readonly network: PodNetwork;
  readonly cgroups: Cgroups;
  readonly commands: OciCommands;
  readonly sandboxes: Sandboxes;
  readonly containers: Containers;
  readonly shortcomings: MissingFeatures;
  /** True if pods can get their own user namespaces. */
  readonly hasPodUsers: boolean;
  readonly #hostPorts: HostPorts;
  readonly #listeners = new Set<(event: ContainerEvent) => void>();

  private constructor(options: OciContainerRuntimeOptions, parts: Parts) {
    this.options = options;
    this.network = parts.network;
    this.cgroups = parts.cgroups;
    this.commands = parts.commands;
    this.sandboxes = parts.sandboxes;
    this.containers = parts.containers;
    this.shortcomings = parts.shortcomings;
    this.hasPodUsers = parts.hasPodUsers;
    this.#hostPorts = parts.hostPorts;
  }

  /** Opens the runtime and adopts the pods and containers that an earlier runtime left in the same folder. */
  static async open(options: OciContainerRuntimeOptions): Promise<OciContainerRuntime> {
    const { folder, images, clock, log, podCidr = '' } = options;
    await makeTraversable(folder);
    const network =
      options.network === 'own' ? await PodNetwork.own(join(folder, 'network')) : await PodNetwork.current();
    const cgroups = await Cgroups.ofMachine();
    const commands = new OciCommands(options.oci ?? (await findOciRuntime()), join(folder, 'oci'), cgroups.areThere);
    const shared = { cgroups, commands, clock, log };
    const shortcomings = new MissingFeatures(log);
    const hostPorts = new HostPorts(folder, options.network === 'own' ? network.namespace : undefined);
    const machine = await machineLimits();
    const ofPods = { folder: join(folder, 'sandboxes'), network, hostPorts, users: machine };
    const sandboxes = await Sandboxes.open({ ...shared, ...ofPods });
    let made: OciContainerRuntime | undefined;
    const containers = await Containers.open({
      ...shared,
      folder: join(folder, 'containers'),
      sandboxes,
      images,
      machine,
      shortcomings,
      onEnd: (record) => made?.emit(containerEventType.stopped, record.sandboxId, record.id),
    });
    // a power failure can empty a sandbox's record, and the kubelet finds containers only through their sandbox
    for (const record of containers.records.values()) {
      if (!sandboxes.records.has(record.sandboxId)) await containers.remove(record);
    }
    const runtime = new OciContainerRuntime(options, {
      network,
      cgroups,
      commands,
      sandboxes,
      containers,
      shortcomings,
      hostPorts,
      hasPodUsers: podRanges(machine, 1).length > 0,
    });
    made = runtime;
    await runtime.setPodCidr(podCidr);
    return runtime;
  }

  readonly subscribe: Subscribe = (listener) => {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  };

  get nowMs(): number {
    return this.options.clock.nowMs();
  }

  async setPodCidr(cidr: string): Promise<void> {
    const taken = [...this.sandboxes.records.values()].flatMap(addressesOf);
    await this.network.setPodCidr(cidr, taken);
  }

  async runSandbox(config: PodSandboxConfig, runtimeHandler: string): Promise<string> {
    const { id } = await this.sandboxes.run(config, runtimeHandler);
    this.emit(containerEventType.created, id, id);
    this.emit(containerEventType.started, id, id);
    return id;
  }

  async stopSandbox(sandbox: SandboxRecord): Promise<void> {
    const containers = this.containers.of(sandbox);
    await Promise.all(containers.map((container) => this.containers.stop(container, 0)));
    if (!(await this.sandboxes.stop(sandbox))) return;
    this.emit(containerEventType.stopped, sandbox.id, sandbox.id);
    // a finished pod can stay for weeks, and each new container copies all mounts of its node
    await Promise.all(containers.map(({ id }) => unmountRoot(this.containers.folderOf(id))));
  }

  async removeSandbox(sandbox: SandboxRecord): Promise<void> {
    await this.stopSandbox(sandbox);
    for (const container of this.containers.of(sandbox)) await this.removeContainer(container);
    await this.sandboxes.remove(sandbox);
    this.emit(containerEventType.deleted, sandbox.id, sandbox.id, sandbox);
  }

  async createContainer(sandboxId: string, config: ContainerConfig): Promise<string> {
    const { id, sandboxId: sandbox } = await this.containers.create(this.sandboxes.get(sandboxId), config);
    this.emit(containerEventType.created, sandbox, id);
    return id;
  }

  async startContainer(container: ContainerRecord): Promise<void> {
    await this.containers.start(container);
    this.emit(containerEventType.started, container.sandboxId, container.id);
  }

  async removeContainer(container: ContainerRecord): Promise<void> {
    await this.containers.remove(container);
    this.emit(containerEventType.deleted, container.sandboxId, container.id);
  }

  statusOf(container: ContainerRecord): ContainerStatus {
    const { logDirectory = '' } = this.sandboxes.records.get(container.sandboxId)?.config ?? {};
    return containerStatusMessage(container, logDirectory);
  }

  statusesIn(sandbox: SandboxRecord): ContainerStatus[] {
    return this.containers.of(sandbox).map((container) => this.statusOf(container));
  }

  /**
   * Sends an event to the subscribers.
   * The event must include the sandbox, whose labels tell the kubelet which pod it is about. So pass `sandbox` if it
   * can no longer be looked up by its id.
   */
  emit(type: number, sandboxId: string, containerId: string, sandbox = this.sandboxes.records.get(sandboxId)): void {
    const event: ContainerEvent = {
      containerId,
      containerEventType: type,
      createdAt: nanoseconds(this.nowMs),
      ...(sandbox && { podSandboxStatus: sandboxStatusMessage(sandbox), containersStatuses: this.statusesIn(sandbox) }),
    };
    for (const listener of this.#listeners) listener(event);
  }

  /**
   * Stops all containers at the same time, and kills those that still run after `graceMs`. Pods keep their sandboxes.
   */
  async stopContainers(graceMs: number): Promise<void> {
    await Promise.all([...this.containers.records.values()].map((record) => this.containers.stop(record, graceMs)));
  }

  /** Closes this runtime, but leaves its pods and containers running. */
  async close(): Promise<void> {
    await this.#hostPorts.closeAll();
    await this.containers.release();
  }

  /** Ends all pods and removes their files, mounts and networks. */
  async removeAll(): Promise<void> {
    for (const sandbox of this.sandboxes.records.values()) await this.removeSandbox(sandbox);
    await this.network.remove();
  }

  get readySandboxes(): SandboxRecord[] {
    return [...this.sandboxes.records.values()].filter(({ state }) => state === sandboxState.ready);
  }
}
