import { join } from 'node:path';
import type { Log } from '../../base/log.ts';
import { rfc3339, type Clock } from '../../base/clock.ts';
import { GrpcError, grpcCode } from '../../wire/grpc/server.ts';
import { simulationOf } from '../../api/pods/simulation.ts';
import { addressesOf } from '../cri/messages.ts';
import { containerEventType, containerState, namespaceMode, sandboxState } from '../cri/types.ts';
import type { ContainerConfig, PodSandboxConfig } from '../cri/types.ts';
import { criLogLine, loggedLines, writeLog } from './container-log.ts';
import { ContainerTimes } from './container-times.ts';
import { foundByPrefix, newId, recordOf } from '../cri/record-ids.ts';
import { keptConfig, recordsOf, type EarlierPod } from './earlier-pod.ts';
import { ImageStore } from './image-store.ts';
import { PodAddresses } from '../cri/pod-addresses.ts';
import {
  argvOf,
  exitCodeSigkill,
  exitCodeStartError,
  runsToCompletionAnnotation,
  simulatedBecauseAnnotation,
  simulatedProcess,
} from './simulated-process.ts';
import type { SimulatedProcess } from './simulated-process.ts';
import { StateFile } from './state-file.ts';
import type { SandboxRecord, ContainerRecord } from './records.ts';

interface SavedState {
  readonly podCidr: string | undefined;
  readonly sandboxes: SandboxRecord[];
  readonly containers: ContainerRecord[];
  readonly images: string[];
}
export interface RuntimeEvent {
  readonly type: number;
  readonly sandboxId: string;
  readonly containerId: string;
  readonly atMs: number;
}

export interface EmbeddedRuntimeOptions {
  readonly statePath: string;
  /** the address range for pods; UpdateRuntimeConfig can also set it later */
  readonly podCidr?: string;
  readonly clock: Clock;
  readonly log: Log;
}

/**
 * The delay between `endInput` and the program's exit. When an attach fails as unsupported, the client retries with
 * another protocol. The delay ensures that the retry gets the same error, not one about an exited container.
 */
const inputEndsAfterMs = 1000;
export const containersMax = 10_000;

/** A container runtime that starts no processes. It only records the state of pods, and changes it on timers. */
export class EmbeddedRuntime {
  readonly sandboxes = new Map<string, SandboxRecord>();
  readonly containers = new Map<string, ContainerRecord>();
  readonly images = new ImageStore();
  readonly #clock: Clock;
  readonly #times: ContainerTimes;
  readonly #log: Log;
  readonly #file: StateFile<SavedState>;
  readonly #timers = new Map<string, () => void>();
  readonly #watchers = new Set<(event: RuntimeEvent) => void>();
  readonly #exitWaiters = new Map<string, (() => void)[]>();
  #addresses: PodAddresses | undefined;
  #logging: Promise<void> = Promise.resolve();

  private constructor(options: EmbeddedRuntimeOptions, saved: SavedState | undefined) {
    this.#clock = options.clock;
    this.#times = new ContainerTimes(options.clock, this.containers);
    this.#log = options.log;
    this.#file = new StateFile(
      options.statePath,
      options.clock,
      () => this.#saved(),
      (error) => options.log.error({ err: error, path: options.statePath }, "cannot write the runtime's state"),
    );
    for (const image of saved?.images ?? []) this.images.add(image);
    for (const sandbox of saved?.sandboxes ?? []) this.sandboxes.set(sandbox.id, sandbox);
    for (const container of saved?.containers ?? []) this.containers.set(container.id, container);
    this.setPodCidr(options.podCidr ?? saved?.podCidr ?? '');
    const scheduleAll = (): void => this.containers.forEach((container) => this.#schedule(container));
    scheduleAll();
    this.#timers.set('the clock', options.clock.onAdvance?.(scheduleAll) ?? (() => {}));
  }

  static async open(options: EmbeddedRuntimeOptions): Promise<EmbeddedRuntime> {
    return new EmbeddedRuntime(options, await StateFile.load<SavedState>(options.statePath));
  }

  get podCidr(): string | undefined {
    return this.#addresses?.cidr;
  }

  get nowMs(): number {
    return this.#times.nowMs();
  }

  setPodCidr(cidr: string): void {
    if (cidr === '' || cidr === this.#addresses?.cidr) return;
    const addresses = new PodAddresses(cidr);
    for (const sandbox of this.sandboxes.values()) {
      if (sandbox.state === sandboxState.ready) addresses.reserve(addressesOf(sandbox));
    }
    this.#addresses = addresses;
    this.#file.changed();
  }

  /** Stops the simulation and writes the state. Running containers continue after the next `open`. */
  async close(): Promise<void> {
    for (const cancel of this.#timers.values()) cancel();
    this.#timers.clear();
    this.#file.changed();
    await this.#file.flush();
    await this.#logging;
  }

  onEvent(watcher: (event: RuntimeEvent) => void): () => void {
    this.#watchers.add(watcher);
    return () => this.#watchers.delete(watcher);
  }

  sandbox(id: string): SandboxRecord {
    return recordOf('sandbox', this.sandboxes, id);
  }

  container(id: string): ContainerRecord {
    return recordOf('container', this.containers, id);
  }

  containersOf(sandboxId: string): ContainerRecord[] {
    return [...this.containers.values()].filter((container) => container.sandboxId === sandboxId);
  }

  runSandbox(config: PodSandboxConfig, runtimeHandler: string): string {
    const onHost = config.linux?.securityContext?.namespaceOptions?.network === namespaceMode.node;
    const ips = onHost ? (this.#addresses?.gateways ?? []) : this.#addresses?.take();
    if (ips === undefined) {
      const why = this.#addresses ? `no free address in ${this.#addresses.cidr}` : 'no pod CIDR is known yet';
      throw new GrpcError(grpcCode.unknown, `failed to setup network for sandbox: ${why}`);
    }
    const id = newId();
    const [ip = '', ...additionalIps] = ips;
    const { ready } = sandboxState;
    const sandbox = { id, config, runtimeHandler, createdAtMs: this.nowMs, ip, additionalIps, state: ready as number };
    this.sandboxes.set(id, sandbox);
    this.#emit(containerEventType.created, id, id);
    this.#emit(containerEventType.started, id, id);
    return id;
  }

  /** Recreates a pod that ran earlier, with its addresses and containers. Programs with a fixed run time start over. */
  resume(pod: EarlierPod): void {
    const { sandbox, containers } = recordsOf(pod, this.images, this.nowMs);
    this.sandboxes.set(sandbox.id, sandbox);
    if (sandbox.state === sandboxState.ready) this.#addresses?.reserve(pod.ips);
    for (const container of containers) {
      this.containers.set(container.id, container);
      const { exit, lines } = this.#process(container);
      const hasExited = container.state === containerState.exited;
      // the container prints all its lines again, so replace its old log if that still exists
      this.#print(container, hasExited ? lines : [], 'w');
      if (exit && !hasExited) container.ending = { atMs: this.nowMs + exit.afterMs, code: exit.code };
      this.#schedule(container);
    }
    this.#file.changed();
  }

  stopSandbox(prefix: string): void {
    const sandbox = foundByPrefix(this.sandboxes, prefix);
    if (sandbox === undefined) return;
    const { id } = sandbox;
    for (const container of this.containersOf(id)) this.#exit(container, exitCodeSigkill);
    if (sandbox.state === sandboxState.notReady) return;
    sandbox.state = sandboxState.notReady;
    this.#release(sandbox);
    this.#emit(containerEventType.stopped, id, id);
  }

  removeSandbox(prefix: string): void {
    const id = foundByPrefix(this.sandboxes, prefix)?.id;
    if (id === undefined) return;
    this.stopSandbox(id);
    for (const container of this.containersOf(id)) this.removeContainer(container.id);
    this.#emit(containerEventType.deleted, id, id); // emit first: the event needs the sandbox's labels
    this.sandboxes.delete(id);
  }

  createContainer(sandboxId: string, config: ContainerConfig): string {
    const sandbox = this.sandbox(sandboxId);
    if (sandbox.state !== sandboxState.ready) {
      throw new GrpcError(grpcCode.unknown, `sandbox container "${sandboxId}" is not running`);
    }
    if (this.containers.size >= containersMax) {
      throw new GrpcError(grpcCode.resourceExhausted, `the embedded runtime holds ${containersMax} containers at most`);
    }
    const image = this.images.get(config.image.image);
    if (image === undefined) {
      throw new GrpcError(grpcCode.notFound, `failed to resolve image "${config.image.image}": not found`);
    }
    const id = newId();
    this.containers.set(id, {
      id,
      sandboxId: sandbox.id,
      config: keptConfig(config),
      imageRef: image.repoDigests[0] ?? image.id,
      imageId: image.id,
      createdAtMs: this.nowMs,
      state: containerState.created,
      startedAtMs: 0,
      finishedAtMs: 0,
      exitCode: 0,
      linesLogged: 0,
    });
    this.#emit(containerEventType.created, sandbox.id, id);
    return id;
  }

  startContainer(id: string): void {
    const container = this.container(id);
    if (container.state !== containerState.created) {
      throw new GrpcError(grpcCode.unknown, `container "${id}" is not in created state`);
    }
    const process = this.#process(container);
    container.state = containerState.running;
    if (process.startFails) {
      this.#exit(container, exitCodeStartError);
      const text = 'failed to create containerd task: simulated failure to start (start=fail)';
      throw new GrpcError(grpcCode.unknown, text);
    }
    container.startedAtMs = this.nowMs;
    if (process.exit) container.ending = { atMs: this.nowMs + process.exit.afterMs, code: process.exit.code };
    this.#emit(containerEventType.started, container.sandboxId, container.id);
    this.#schedule(container);
  }

  /** Resolves when the container has exited. */
  async stopContainer(id: string, timeoutMs: number): Promise<void> {
    const container = foundByPrefix(this.containers, id);
    if (container?.state !== containerState.running) return;
    const { termCode, termAfterMs } = this.#process(container);
    const obeys = termCode !== undefined && timeoutMs > 0 && termAfterMs <= timeoutMs;
    const atMs = this.nowMs + (obeys ? termAfterMs : timeoutMs);
    if (container.ending === undefined || atMs < container.ending.atMs) {
      container.ending = { atMs, code: obeys ? termCode : exitCodeSigkill };
    }
    this.#schedule(container);
    if ((container.state as number) === containerState.exited) return;
    await new Promise<void>((resolve) => this.#exitWaiters.getOrInsert(container.id, []).push(resolve));
  }

  /**
   * If the container has `stdin: true`, makes its simulated program exit soon, as if it had read EOF. Users cannot
   * attach to the program, so it would otherwise wait for input forever.
   */
  endInput(id: string): void {
    const container = this.container(id);
    if (container.state !== containerState.running || !container.config.stdin || container.ending) return;
    container.ending = { atMs: this.nowMs + inputEndsAfterMs, code: 0 };
    this.#schedule(container);
  }

  removeContainer(id: string): void {
    const container = foundByPrefix(this.containers, id);
    if (container === undefined) return;
    this.#exit(container, exitCodeSigkill);
    this.containers.delete(container.id);
    this.#emit(containerEventType.deleted, container.sandboxId, container.id);
  }

  pullImage(reference: string, annotations: Record<string, string>): string {
    if (reference === '') throw new GrpcError(grpcCode.invalidArgument, 'image reference is empty');
    if (simulationOf(annotations, '')['pull'] === 'fail') {
      throw new GrpcError(
        grpcCode.notFound,
        `failed to pull and unpack image "${reference}": simulated failure (pull=fail)`,
      );
    }
    const image = this.images.add(reference);
    this.#file.changed();
    return image.repoDigests[0] ?? image.id;
  }

  removeImage(reference: string): void {
    this.images.remove(reference);
    this.#file.changed();
  }

  #process(container: ContainerRecord): SimulatedProcess {
    const { config } = container;
    const annotations = { ...this.sandboxes.get(container.sandboxId)?.config.annotations, ...config.annotations };
    const image = config.image.userSpecifiedImage || config.image.image;
    const configuredArgv = [...(config.command ?? []), ...(config.args ?? [])];
    const argv = argvOf(config, image);
    const runsToCompletion = config.annotations[runsToCompletionAnnotation] === 'true';
    const process = simulatedProcess(argv, simulationOf(annotations, config.metadata.name), runsToCompletion);
    return { ...process, lines: loggedLines(process, configuredArgv, image, annotations[simulatedBecauseAnnotation]) };
  }

  /**
   * Releases a stopped sandbox's addresses, unless a ready sandbox uses them too. Two sandboxes can share an address
   * after a pod was resumed with its old address.
   */
  #release(sandbox: SandboxRecord): void {
    const used = [...this.sandboxes.values()].filter(({ state }) => state === sandboxState.ready).flatMap(addressesOf);
    this.#addresses?.release(addressesOf(sandbox).filter((address) => !used.includes(address)));
  }

  /** Writes a container's log lines that are due, ends it if its exit is due, and sets a timer for the next step. */
  #schedule(container: ContainerRecord): void {
    this.#timers.get(container.id)?.();
    this.#timers.delete(container.id);
    if (container.state !== containerState.running) return;
    const { lines } = this.#process(container);
    // read the clock only once. Otherwise the container could exit before its last line is logged
    const { nowMs } = this;
    const untilMs = Math.min(nowMs, container.ending?.atMs ?? Infinity) - container.startedAtMs;
    const due = lines.slice(container.linesLogged).filter((line) => line.atMs <= untilMs);
    if (due.length > 0) {
      container.linesLogged += due.length;
      this.#file.changed();
      this.#print(container, due);
    }
    if (container.ending && container.ending.atMs <= nowMs) {
      this.#exit(container, container.ending.code);
      return;
    }
    const nextLine = lines[container.linesLogged];
    const nextAtMs = Math.min(
      container.ending?.atMs ?? Infinity,
      nextLine ? container.startedAtMs + nextLine.atMs : Infinity,
    );
    if (nextAtMs === Infinity) return;
    const delayMs = Math.max(0, nextAtMs - nowMs);
    this.#timers.set(
      container.id,
      this.#clock.after(delayMs, () => this.#schedule(container)),
    );
  }

  #exit(container: ContainerRecord, code: number): void {
    if (container.state !== containerState.running) return;
    this.#timers.get(container.id)?.();
    this.#timers.delete(container.id);
    container.state = containerState.exited;
    container.finishedAtMs = this.nowMs;
    container.exitCode = code;
    delete container.ending;
    this.#emit(containerEventType.stopped, container.sandboxId, container.id);
    for (const resolve of this.#exitWaiters.get(container.id) ?? []) resolve();
    this.#exitWaiters.delete(container.id);
  }

  #print(container: ContainerRecord, lines: SimulatedProcess['lines'], flag: 'a' | 'w' = 'a'): void {
    const folder = this.sandboxes.get(container.sandboxId)?.config.logDirectory;
    if (!folder || !container.config.logPath) return;
    const text = lines
      .map((line) => criLogLine(rfc3339(container.startedAtMs + line.atMs), 'stdout', line.text))
      .join('');
    const path = join(folder, container.config.logPath);
    this.#logging = this.#logging.then(() =>
      writeLog(path, text, flag).catch((error: unknown) =>
        this.#log.warn({ err: error, path }, 'cannot write a container log'),
      ),
    );
  }

  #emit(type: number, sandboxId: string, containerId: string): void {
    this.#file.changed();
    const event = { type, sandboxId, containerId, atMs: this.nowMs };
    for (const watcher of this.#watchers) watcher(event);
  }

  #saved(): SavedState {
    return {
      podCidr: this.podCidr,
      sandboxes: [...this.sandboxes.values()],
      containers: [...this.containers.values()],
      images: this.images.names(),
    };
  }
}
