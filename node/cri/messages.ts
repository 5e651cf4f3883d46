import { containerState, namespaceMode, type StatusResponse } from './types.ts';
import type {
  ContainerConfig,
  ContainerFilter,
  ContainerStats,
  ContainerStatus,
  CriContainer,
  PodSandbox,
  PodSandboxConfig,
  PodSandboxFilter,
  PodSandboxStatus,
} from './types.ts';
import type { StringMap } from './metadata-types.ts';

/** A runtime's record of a sandbox. Times are milliseconds since 1970. */
export interface SandboxFacts {
  readonly id: string;
  readonly config: PodSandboxConfig;
  readonly runtimeHandler: string;
  readonly createdAtMs: number;
  /** '' for a pod on the host's network */
  readonly ip: string;
  /** for a dual-stack pod: its addresses of the other IP family */
  readonly additionalIps?: readonly string[];
  readonly state: number;
}
export interface ContainerFacts {
  readonly id: string;
  readonly sandboxId: string;
  readonly config: ContainerConfig;
  readonly imageRef: string;
  readonly imageId: string;
  /** the image name to show to users; present if `config` refers to the image only by its id */
  readonly imageName?: string;
  readonly createdAtMs: number;
  readonly state: number;
  readonly startedAtMs: number;
  readonly finishedAtMs: number;
  readonly exitCode: number;
  /** why the container ended, if the exit code does not explain it */
  readonly reason?: string;
  readonly message?: string;
  readonly user?: { readonly uid: number; readonly gid: number; readonly additionalGids?: readonly number[] };
  /** the stop signal, as a value of CRI's `Signal` enum */
  readonly stopSignalNumber?: number;
}

/** Returns a pod's IP addresses. A pod on the host's network has none. */
export const addressesOf = ({ ip, additionalIps = [] }: Pick<SandboxFacts, 'ip' | 'additionalIps'>): string[] =>
  ip === '' ? [] : [ip, ...additionalIps];

export const nanoseconds = (ms: number): number => ms * 1e6;

/** A runtime's network is ready once it knows the pod CIDR. */
export function runtimeStatusMessage(podCidr: string | undefined): StatusResponse['status'] {
  const ready = { status: true, reason: '', message: '' };
  const network = podCidr
    ? ready
    : { status: false, reason: 'NetworkPluginNotReady', message: 'no pod CIDR is known yet' };
  return {
    conditions: [
      { type: 'RuntimeReady', ...ready },
      { type: 'NetworkReady', ...network },
    ],
  };
}

export const sandboxMessage = (sandbox: SandboxFacts): PodSandbox => ({
  id: sandbox.id,
  metadata: sandbox.config.metadata,
  state: sandbox.state,
  createdAt: nanoseconds(sandbox.createdAtMs),
  labels: sandbox.config.labels,
  annotations: sandbox.config.annotations,
  runtimeHandler: sandbox.runtimeHandler,
});

export const sandboxStatusMessage = (sandbox: SandboxFacts): PodSandboxStatus => ({
  ...sandboxMessage(sandbox),
  network: {
    ip: sandbox.ip,
    additionalIps: addressesOf(sandbox)
      .slice(1)
      .map((ip) => ({ ip })),
  },
  linux: {
    namespaces: {
      options: sandbox.config.linux?.securityContext?.namespaceOptions ?? {
        network: namespaceMode.pod,
        pid: namespaceMode.container,
        ipc: namespaceMode.pod,
      },
    },
  },
});

export const containerMessage = (container: ContainerFacts): CriContainer => ({
  id: container.id,
  podSandboxId: container.sandboxId,
  metadata: container.config.metadata,
  image: container.config.image,
  imageRef: container.imageRef,
  imageId: container.imageId,
  state: container.state,
  createdAt: nanoseconds(container.createdAtMs),
  labels: container.config.labels,
  annotations: container.config.annotations,
});

function reasonOf(container: ContainerFacts): string {
  if (container.state !== containerState.exited) return '';
  if (container.reason !== undefined) return container.reason;
  return container.exitCode === 0 ? 'Completed' : 'Error';
}

const userMessage = ({ uid, gid, additionalGids = [] }: NonNullable<ContainerFacts['user']>) => ({
  uid,
  gid,
  supplementalGroups: [...additionalGids],
});

export const containerStatusMessage = (container: ContainerFacts, logDirectory: string): ContainerStatus => ({
  id: container.id,
  metadata: container.config.metadata,
  state: container.state,
  createdAt: nanoseconds(container.createdAtMs),
  startedAt: nanoseconds(container.startedAtMs),
  finishedAt: nanoseconds(container.finishedAtMs),
  exitCode: container.exitCode,
  image: { ...container.config.image, ...(container.imageName !== undefined && { image: container.imageName }) },
  imageRef: container.imageRef,
  imageId: container.imageId,
  reason: reasonOf(container),
  message: container.message ?? '',
  labels: container.config.labels,
  annotations: container.config.annotations,
  mounts: container.config.mounts ?? [],
  logPath: container.config.logPath === '' ? '' : `${logDirectory}/${container.config.logPath}`,
  ...(container.config.linux?.resources && { resources: { linux: container.config.linux.resources } }),
  ...(container.user && { user: { linux: userMessage(container.user) } }),
  ...(container.stopSignalNumber !== undefined && { stopSignal: container.stopSignalNumber }),
});

/** True if `labels` contains every key-value pair of `selector`. */
export const hasLabels = (labels: StringMap, selector: StringMap | undefined): boolean =>
  Object.entries(selector ?? {}).every(([key, value]) => labels[key] === value);

export const isWantedContainer = (container: ContainerFacts, filter: ContainerFilter | null | undefined): boolean =>
  (!filter?.id || container.id.startsWith(filter.id)) &&
  (!filter?.podSandboxId || container.sandboxId.startsWith(filter.podSandboxId)) &&
  (!filter?.state || container.state === filter.state.state) &&
  hasLabels(container.config.labels, filter?.labelSelector);

export const isWantedSandbox = (sandbox: SandboxFacts, filter: PodSandboxFilter | null | undefined): boolean =>
  (!filter?.id || sandbox.id.startsWith(filter.id)) &&
  (!filter?.state || sandbox.state === filter.state.state) &&
  hasLabels(sandbox.config.labels, filter?.labelSelector);

/**
 * The resource usage of processes; `cpuNanoseconds` is their CPU time since they started. Unknown values are absent.
 */
export interface ProcessUsage {
  readonly cpuNanoseconds: number;
  readonly workingSetBytes: number;
  readonly memoryBytes?: number;
  readonly rssBytes?: number;
  /** 0 for no limit */
  readonly memoryLimitBytes?: number;
  readonly swapBytes?: number;
  readonly pageFaults?: number;
  readonly majorPageFaults?: number;
}
export interface ContainerUsage extends ProcessUsage {
  readonly diskBytes: number;
  readonly files: number;
}

export function usageMessage(nowMs: number, usage: ProcessUsage): Pick<ContainerStats, 'cpu' | 'memory' | 'swap'> {
  const timestamp = nanoseconds(nowMs);
  const { workingSetBytes, memoryLimitBytes, rssBytes, memoryBytes, swapBytes, pageFaults, majorPageFaults } = usage;
  const availableBytes = memoryLimitBytes ? Math.max(0, memoryLimitBytes - workingSetBytes) : undefined;
  const optional = { availableBytes, usageBytes: memoryBytes, rssBytes, pageFaults, majorPageFaults };
  const memory = Object.entries(optional).flatMap(([name, value]) =>
    value === undefined ? [] : [[name, { value }] as const],
  );
  return {
    cpu: { timestamp, usageCoreNanoSeconds: { value: usage.cpuNanoseconds } },
    memory: { timestamp, workingSetBytes: { value: workingSetBytes }, ...Object.fromEntries(memory) },
    ...(swapBytes !== undefined && { swap: { timestamp, swapUsageBytes: { value: swapBytes } } }),
  };
}

export function containerStatsMessage(
  { id, config }: ContainerFacts,
  nowMs: number,
  usage: ContainerUsage,
): ContainerStats {
  const timestamp = nanoseconds(nowMs);
  const { metadata, labels, annotations } = config;
  return {
    attributes: { id, metadata, labels, annotations },
    ...usageMessage(nowMs, usage),
    writableLayer: { timestamp, usedBytes: { value: usage.diskBytes }, inodesUsed: { value: usage.files } },
  };
}
