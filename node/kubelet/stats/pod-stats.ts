import { rfc3339, rfc3339Micro } from '../../../base/clock.ts';
import type { CpuUsage, InterfaceUsage, Measured, MemoryUsage, SwapUsage } from '../../cri/stats-types.ts';
import type {
  ContainerStats as CriContainerStats,
  CriContainer,
  PodSandbox,
  PodSandboxStats,
} from '../../cri/types.ts';
import { podLabels } from '../plan/observed-pod.ts';
import type { ContainerStats, CpuStats, InterfaceStats, MemoryStats, PodStats, SwapStats } from './summary-types.ts';
import type { UsageRates } from './usage-rates.ts';

/** The sandboxes, containers and usage that the runtime reports at one moment. */
export interface RuntimeUsage {
  readonly sandboxes: readonly PodSandbox[];
  readonly containers: readonly CriContainer[];
  /** the usage of pods, if the runtime measures it */
  readonly pods: readonly PodSandboxStats[];
  readonly containerStats: readonly CriContainerStats[];
}

const timeOf = (ns: number): string => rfc3339(ns / 1e6);
/** Formats a timestamp with microseconds, because rounding to seconds would distort the rates that clients compute. */
const exactTimeOf = (ns: number): string => rfc3339Micro(ns / 1e6);

/** Removes the fields that are undefined because the runtime did not measure them. */
const present = <T extends object>(values: { readonly [K in keyof T]: T[K] | undefined }): T =>
  Object.fromEntries(Object.entries(values).filter(([, value]) => value !== undefined)) as T;

const valueOf = (measured: Measured | undefined): number | undefined => measured?.value;

export function cpuStats(id: string, usage: CpuUsage | undefined, rates: UsageRates): CpuStats | undefined {
  const { timestamp = 0, usageCoreNanoSeconds: total, usageNanoCores } = usage ?? {};
  if (total === undefined) return undefined;
  const nanoCores = rates.nanoCores(id, timestamp, total.value) ?? valueOf(usageNanoCores);
  return present<CpuStats>({
    time: exactTimeOf(timestamp),
    usageNanoCores: nanoCores,
    usageCoreNanoSeconds: total.value,
  });
}

const memoryStats = (usage: MemoryUsage | undefined): MemoryStats | undefined =>
  usage?.workingSetBytes === undefined
    ? undefined
    : present<MemoryStats>({
        time: timeOf(usage.timestamp),
        // runtimes report 0 if there is no limit
        availableBytes: valueOf(usage.availableBytes) || undefined,
        usageBytes: valueOf(usage.usageBytes),
        workingSetBytes: usage.workingSetBytes.value,
        rssBytes: valueOf(usage.rssBytes),
        pageFaults: valueOf(usage.pageFaults),
        majorPageFaults: valueOf(usage.majorPageFaults),
      });

const swapStats = (usage: SwapUsage | undefined): SwapStats | undefined =>
  usage?.swapUsageBytes === undefined
    ? undefined
    : present<SwapStats>({
        time: timeOf(usage.timestamp),
        swapAvailableBytes: valueOf(usage.swapAvailableBytes),
        swapUsageBytes: usage.swapUsageBytes.value,
      });

const interfaceStats = ({ name, rxBytes, rxErrors, txBytes, txErrors }: InterfaceUsage): InterfaceStats =>
  present<InterfaceStats>({
    name,
    rxBytes: valueOf(rxBytes),
    rxErrors: valueOf(rxErrors),
    txBytes: valueOf(txBytes),
    txErrors: valueOf(txErrors),
  });

function containerStats(
  container: CriContainer,
  usage: CriContainerStats | undefined,
  rates: UsageRates,
): ContainerStats {
  const { timestamp = 0, usedBytes, inodesUsed } = usage?.writableLayer ?? {};
  const rootfs = usedBytes && {
    time: timeOf(timestamp),
    usedBytes: usedBytes.value,
    ...(inodesUsed && { inodesUsed: inodesUsed.value }),
  };
  return present<ContainerStats>({
    name: container.metadata.name,
    startTime: exactTimeOf(container.createdAt),
    cpu: cpuStats(container.id, usage?.cpu, rates),
    memory: memoryStats(usage?.memory),
    rootfs,
    swap: swapStats(usage?.swap),
  });
}

const sumOf = (values: readonly (number | undefined)[]): number => values.reduce<number>((sum, v) => sum + (v ?? 0), 0);

/** Adds up the containers' usage for runtimes that do not measure pods. The sum lacks the pod's own overhead. */
function sumOfContainers(containers: readonly ContainerStats[]): Pick<PodStats, 'cpu' | 'memory'> {
  const cpus = containers.flatMap(({ cpu }) => cpu ?? []);
  const memories = containers.flatMap(({ memory }) => memory ?? []);
  const cpu = cpus[0];
  const memory = memories[0];
  const hasRates = cpus.some(({ usageNanoCores }) => usageNanoCores !== undefined);
  return {
    ...(cpu && {
      cpu: {
        time: cpu.time,
        usageCoreNanoSeconds: sumOf(cpus.map((each) => each.usageCoreNanoSeconds)),
        ...(hasRates && { usageNanoCores: sumOf(cpus.map((each) => each.usageNanoCores)) }),
      },
    }),
    ...(memory && {
      memory: { time: memory.time, workingSetBytes: sumOf(memories.map((each) => each.workingSetBytes)) },
    }),
  };
}

function podStats(sandbox: PodSandbox, runtime: RuntimeUsage, rates: UsageRates): PodStats {
  const { id, labels, createdAt } = sandbox;
  const pod = runtime.pods.find(({ attributes }) => attributes.id === id)?.linux;
  const usages = [...(pod?.containers ?? []), ...runtime.containerStats];
  const containers = runtime.containers
    .filter(({ podSandboxId }) => podSandboxId === id)
    .map((container) => {
      const usage = usages.find(({ attributes }) => attributes.id === container.id);
      return containerStats(container, usage, rates);
    });
  const { defaultInterface, interfaces, timestamp = 0 } = pod?.network ?? {};
  const processes = valueOf(pod?.process?.processCount);
  const whole = { cpu: cpuStats(id, pod?.cpu, rates), memory: memoryStats(pod?.memory) };
  return present<PodStats>({
    podRef: {
      name: labels[podLabels.name] ?? '',
      namespace: labels[podLabels.namespace] ?? '',
      uid: labels[podLabels.uid] ?? '',
    },
    startTime: timeOf(createdAt),
    containers,
    ...(whole.cpu && whole.memory ? whole : sumOfContainers(containers)),
    network: defaultInterface && {
      time: timeOf(timestamp),
      ...interfaceStats(defaultInterface),
      interfaces: (interfaces?.length ? interfaces : [defaultInterface]).map(interfaceStats),
    },
    process_stats: processes === undefined ? undefined : { process_count: processes },
  });
}

/** Returns the usage of all pods with a ready sandbox, and of their running containers. */
export const podsOf = (runtime: RuntimeUsage, rates: UsageRates): PodStats[] =>
  runtime.sandboxes.map((sandbox) => podStats(sandbox, runtime, rates));
