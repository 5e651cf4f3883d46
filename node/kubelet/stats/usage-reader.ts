import type { Pod } from '../../../api/types/core-v1.ts';
import { rfc3339, rfc3339Micro, type Clock } from '../../../base/clock.ts';
import { GrpcError, grpcCode } from '../../../wire/grpc/server.ts';
import type { CriClient } from '../../cri/client.ts';
import { containerState, sandboxState, type FilesystemUsage } from '../../cri/types.ts';
import type { DiskStats } from './disk-stats.ts';
import { fileSystemOf } from './folder-usage.ts';
import { readMachineUsage, type MachineUsage } from './machine-usage.ts';
import { podsOf, type RuntimeUsage } from './pod-stats.ts';
import type { FsStats, NodeStats, Summary } from './summary-types.ts';
import { UsageRates } from './usage-rates.ts';

export interface UsageReaderOptions {
  readonly cri: CriClient;
  readonly clock: Clock;
  readonly nodeName: string;
  readonly dataDir: string;
  readonly pods: () => readonly Pod[];
  readonly disks: DiskStats;
}

/** Scrapes within this interval share one reading. */
const sharedMs = 1000;

/** Reads the usage of the node and its pods on demand. */
export class UsageReader {
  readonly #options: UsageReaderOptions;
  readonly #rates = new UsageRates();
  readonly #startedMs: number;
  #measuresPods = true;
  #last: { readonly atMs: number; readonly summary: Promise<Summary> } | undefined;

  constructor(options: UsageReaderOptions) {
    this.#options = options;
    this.#startedMs = options.clock.nowMs();
  }

  /** Reads all usage except disk usage, which takes longer to measure. */
  cpuAndMemory(): Promise<Summary> {
    const nowMs = this.#options.clock.monotonicMs();
    if (this.#last === undefined || nowMs - this.#last.atMs >= sharedMs) {
      const summary = this.#read();
      summary.catch(() => (this.#last = undefined));
      this.#last = { atMs: nowMs, summary };
    }
    return this.#last.summary;
  }

  /** Reads all usage, including disks. Cached sizes of volumes and logs are used if they are at most `maxAgeMs` old. */
  async summary(maxAgeMs?: number): Promise<Summary> {
    const { dataDir, clock, disks, cri } = this.#options;
    const { node, pods } = await this.cpuAndMemory();
    const time = rfc3339(clock.nowMs());
    const [fs, images] = await Promise.all([fileSystemOf(dataDir, time), cri.call('ImageFsInfo', {})]);
    const imageFs = await usedBy(images.imageFilesystems, time);
    const containerFs = await usedBy(images.containerFilesystems ?? [], time);
    const specs = new Map(this.#options.pods().map((pod) => [pod.metadata?.uid, pod]));
    const complete = pods.map((stats) => {
      const pod = specs.get(stats.podRef.uid);
      return pod ? disks.complete(stats, pod, fs, maxAgeMs) : Promise.resolve(stats);
    });
    const runtime = { ...(imageFs && { imageFs }), ...(containerFs && { containerFs }) };
    return { node: { ...node, ...(fs && { fs }), runtime }, pods: await Promise.all(complete) };
  }

  async #read(): Promise<Summary> {
    const { clock, nodeName } = this.#options;
    const measured = readMachineUsage().then((machine) => ({ machine, nowMs: clock.nowMs() }));
    const [{ machine, nowMs }, runtime] = await Promise.all([measured, this.#ofRuntime()]);
    this.#rates.forgetOld(clock.nowMs() * 1e6);
    return { node: this.#node(nodeName, machine, nowMs), pods: podsOf(runtime, this.#rates) };
  }

  async #ofRuntime(): Promise<RuntimeUsage> {
    const { cri } = this.#options;
    const [sandboxes, containers, pods] = await Promise.all([
      cri.call('ListPodSandbox', { filter: { state: { state: sandboxState.ready } } }),
      cri.call('ListContainers', { filter: { state: { state: containerState.running } } }),
      this.#podStats(),
    ]);
    // a runtime that measures pods leaves out the simulated ones
    const isComplete = pods !== undefined && pods.length >= sandboxes.items.length;
    const containerStats = isComplete ? [] : (await cri.call('ListContainerStats', { filter: {} })).stats;
    return { sandboxes: sandboxes.items, containers: containers.containers, pods: pods ?? [], containerStats };
  }

  /** Returns undefined if the runtime measures only containers, not whole pods. */
  async #podStats(): Promise<RuntimeUsage['pods'] | undefined> {
    if (!this.#measuresPods) return undefined;
    try {
      return (await this.#options.cri.call('ListPodSandboxStats', { filter: {} })).stats;
    } catch (error) {
      if (error instanceof GrpcError && error.code === grpcCode.unimplemented) this.#measuresPods = false;
      return undefined;
    }
  }

  #node(nodeName: string, machine: MachineUsage, nowMs: number): NodeStats {
    const time = rfc3339(nowMs);
    const usageNanoCores = this.#rates.nanoCores('/', nowMs * 1e6, machine.cpuNanoseconds);
    const [first] = machine.interfaces;
    return {
      nodeName,
      startTime: rfc3339(this.#startedMs),
      cpu: {
        time: rfc3339Micro(nowMs),
        ...(usageNanoCores !== undefined && { usageNanoCores }),
        usageCoreNanoSeconds: machine.cpuNanoseconds,
      },
      memory: {
        time,
        availableBytes: machine.memoryBytes - machine.workingSetBytes,
        usageBytes: machine.usedBytes,
        workingSetBytes: machine.workingSetBytes,
        rssBytes: machine.rssBytes,
      },
      ...(first && { network: { time, ...first, interfaces: machine.interfaces } }),
      rlimit: { time, maxpid: machine.processesMax, curproc: machine.processes },
      swap: {
        time,
        swapAvailableBytes: machine.swapTotalBytes - machine.swapUsedBytes,
        swapUsageBytes: machine.swapUsedBytes,
      },
    };
  }
}

async function usedBy([usage]: readonly FilesystemUsage[], time: string): Promise<FsStats | undefined> {
  if (!usage?.fsId?.mountpoint) return undefined;
  const whole = await fileSystemOf(usage.fsId.mountpoint, time);
  return { time, ...whole, usedBytes: usage.usedBytes?.value ?? 0, inodesUsed: usage.inodesUsed?.value ?? 0 };
}
