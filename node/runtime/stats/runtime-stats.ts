import { Slices } from '../../../base/time/slices.ts';
import { containerStatsMessage, nanoseconds, usageMessage, type ProcessUsage } from '../../cri/messages.ts';
import type { ContainerStats, InterfaceUsage, PodSandboxStats } from '../../cri/stats-types.ts';
import type { ContainerRecord } from '../container/containers.ts';
import type { OciContainerRuntime } from '../oci-container-runtime.ts';
import { interfaceOf } from '../pod/pod-network.ts';
import type { SandboxRecord } from '../pod/sandboxes.ts';
import { DiskUsages } from './disk-usages.ts';
import { ProcessUsages } from './process-usages.ts';
import type { Traffic } from '../pod/traffic.ts';

type Used = ProcessUsage & { readonly threads?: number };

const sum = (numbers: readonly number[]): number => numbers.reduce((total, each) => total + each, 0);

const interfaceUsage = (traffic: Traffic): InterfaceUsage => ({
  name: 'eth0',
  rxBytes: { value: traffic.rxBytes },
  rxErrors: { value: traffic.rxErrors },
  txBytes: { value: traffic.txBytes },
  txErrors: { value: traffic.txErrors },
});

/** Reads the resource usage of pods and containers from their cgroups or, without cgroups, from their processes. */
export class RuntimeStats {
  readonly #runtime: OciContainerRuntime;
  readonly #disks: DiskUsages;

  constructor(runtime: OciContainerRuntime) {
    this.#runtime = runtime;
    this.#disks = new DiskUsages(runtime.options.clock);
  }

  async ofContainers(records: readonly ContainerRecord[]): Promise<ContainerStats[]> {
    const processes = await this.#begin(records);
    return this.#ofContainers(records, processes);
  }

  async ofPods(sandboxes: readonly SandboxRecord[]): Promise<PodSandboxStats[]> {
    const { containers, network } = this.#runtime;
    const [traffic, processes] = await Promise.all([
      network.traffic(),
      this.#begin(sandboxes.flatMap((sandbox) => containers.runningIn(sandbox))),
    ]);
    const slices = new Slices();
    const found: PodSandboxStats[] = [];
    for (const sandbox of sandboxes) {
      found.push(await this.#ofPod(sandbox, traffic.get(interfaceOf(sandbox.id)), processes));
      if (slices.isOver) await slices.next();
    }
    return found;
  }

  /**
   * Starts measuring the disk usage of all containers in one pass, which is faster than one pass per container.
   * Returns the usage of all processes from /proc if there are no cgroups, and otherwise undefined.
   */
  async #begin(records: readonly ContainerRecord[]): Promise<ProcessUsages | undefined> {
    const { containers, cgroups } = this.#runtime;
    const folderOf = ({ id }: ContainerRecord): string => containers.writtenFolderOf(id);
    this.#disks.keepOnly(new Set([...containers.records.values()].map(folderOf)));
    this.#disks.prepare(records.map(folderOf));
    return cgroups.areThere ? undefined : await ProcessUsages.now();
  }

  #ofContainers(records: readonly ContainerRecord[], processes: ProcessUsages | undefined): Promise<ContainerStats[]> {
    const { containers, nowMs } = this.#runtime;
    return Promise.all(
      records.map(async (record) => {
        const used =
          processes === undefined ? this.#byCgroup(record.cgroupsPath) : await this.#byProcesses(record, processes);
        const disk = await this.#disks.of(containers.writtenFolderOf(record.id));
        return containerStatsMessage(record, nowMs, { ...used, ...disk });
      }),
    );
  }

  async #ofPod(
    sandbox: SandboxRecord,
    traffic: Traffic | undefined,
    processes: ProcessUsages | undefined,
  ): Promise<PodSandboxStats> {
    const { containers, cgroups, nowMs } = this.#runtime;
    const running = containers.runningIn(sandbox);
    const stats = await this.#ofContainers(running, processes);
    const used = cgroups.areThere
      ? this.#byCgroup(sandbox.cgroup)
      : {
          cpuNanoseconds: sum(stats.map(({ cpu }) => cpu?.usageCoreNanoSeconds?.value ?? 0)),
          workingSetBytes: sum(stats.map(({ memory }) => memory?.workingSetBytes?.value ?? 0)),
          threads: running.length,
        };
    const timestamp = nanoseconds(nowMs);
    const { metadata, labels, annotations } = sandbox.config;
    const { cpu, memory } = usageMessage(nowMs, used);
    const eth0 = traffic && interfaceUsage(traffic);
    return {
      attributes: { id: sandbox.id, metadata, labels, annotations },
      linux: {
        ...(cpu && { cpu }),
        ...(memory && { memory }),
        ...(eth0 && { network: { timestamp, defaultInterface: eth0, interfaces: [eth0] } }),
        process: { timestamp, processCount: { value: used.threads ?? 0 } },
        containers: stats,
      },
    };
  }

  #byCgroup(path: string): Used {
    const reading = this.#runtime.cgroups.read(
      path,
      'cpuNs',
      'memoryBytes',
      'droppableBytes',
      'rssBytes',
      'memoryLimitBytes',
      'swapBytes',
      'pageFaults',
      'majorPageFaults',
      'threads',
    );
    const { cpuNs, droppableBytes, ...more } = reading;
    return { ...more, cpuNanoseconds: cpuNs, workingSetBytes: Math.max(0, more.memoryBytes - droppableBytes) };
  }

  async #byProcesses({ id }: ContainerRecord, processes: ProcessUsages): Promise<Used> {
    const pid = this.#runtime.containers.pidOf(id);
    if (pid === undefined) return { cpuNanoseconds: 0, workingSetBytes: 0 };
    const { cpuNs, rssBytes } = await processes.usageOf(pid);
    return { cpuNanoseconds: cpuNs, workingSetBytes: rssBytes, rssBytes, memoryBytes: rssBytes };
  }
}
