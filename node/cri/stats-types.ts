import type { ContainerMetadata, PodSandboxMetadata, StringMap } from './metadata-types.ts';

/** A measurement. Fields of this type are absent if the runtime does not measure them. */
export interface Measured {
  value: number;
}

export interface CpuUsage {
  timestamp: number;
  usageCoreNanoSeconds?: Measured;
  usageNanoCores?: Measured;
}
export interface MemoryUsage {
  timestamp: number;
  workingSetBytes?: Measured;
  availableBytes?: Measured;
  usageBytes?: Measured;
  rssBytes?: Measured;
  pageFaults?: Measured;
  majorPageFaults?: Measured;
}
export interface SwapUsage {
  timestamp: number;
  swapAvailableBytes?: Measured;
  swapUsageBytes?: Measured;
}
export interface FilesystemUsage {
  timestamp: number;
  fsId?: { mountpoint: string };
  usedBytes?: Measured;
  inodesUsed?: Measured;
}
export interface ContainerStats {
  attributes: { id: string; metadata: ContainerMetadata; labels: StringMap; annotations: StringMap };
  cpu?: CpuUsage;
  memory?: MemoryUsage;
  writableLayer?: FilesystemUsage;
  swap?: SwapUsage;
}

export interface InterfaceUsage {
  name: string;
  rxBytes?: Measured;
  rxErrors?: Measured;
  txBytes?: Measured;
  txErrors?: Measured;
}
export interface PodSandboxStats {
  attributes: { id: string; metadata: PodSandboxMetadata; labels: StringMap; annotations: StringMap };
  linux?: {
    cpu?: CpuUsage;
    memory?: MemoryUsage;
    network?: { timestamp: number; defaultInterface?: InterfaceUsage; interfaces?: InterfaceUsage[] };
    process?: { timestamp: number; processCount?: Measured };
    containers?: ContainerStats[];
  };
}

export interface MetricDescriptor {
  name: string;
  help: string;
  labelKeys: string[];
}
export interface Metric {
  name: string;
  timestamp: number;
  /** 0 for a counter, 1 for a gauge */
  metricType: number;
  labelValues: string[];
  value: Measured;
}
export interface PodSandboxMetrics {
  podSandboxId: string;
  metrics: Metric[];
  containerMetrics: { containerId: string; metrics: Metric[] }[];
}
