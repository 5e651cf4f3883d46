import type { KubeletReading, Use } from './kubelet-reading.ts';

/** The CPU and memory usage of a node or container. The CPU usage is an average over a time window. */
export interface Usage {
  /** billionths of a CPU */
  readonly nanoCores: number;
  readonly memoryBytes: number;
  /** the end of the window, in milliseconds since 1970 */
  readonly atMs: number;
  readonly windowMs: number;
}

export interface NodeUsage {
  readonly node: Usage | undefined;
  /** by `containerKey` */
  readonly containers: ReadonlyMap<string, Usage>;
}

/** Shorter windows are too inexact, because kubelets do not read the clock and the CPU counter at the same instant. */
export const windowMsMin = 500;

/**
 * Returns the average usage between two readings of a container.
 * If the container started between the readings, the window begins at its start:
 *
 *     readings   before |-------------------| now      `before` is missing, or is from before a restart
 *     window                    |-----------|          from the container's start
 */
function usageOf(before: Use | undefined, now: Use): Usage | undefined {
  const isSame =
    before !== undefined && before.cpuSeconds <= now.cpuSeconds && (now.startedMs ?? -Infinity) <= before.atMs;
  const fromStart = now.startedMs === undefined ? undefined : { cpuSeconds: 0, atMs: now.startedMs };
  const from = isSame ? before : fromStart;
  if (from === undefined || now.atMs - from.atMs < windowMsMin) return undefined;
  const windowMs = now.atMs - from.atMs;
  const nanoCores = Math.round(((now.cpuSeconds - from.cpuSeconds) * 1e12) / windowMs);
  return { nanoCores, memoryBytes: now.memoryBytes, atMs: now.atMs, windowMs };
}

/**
 * Returns the usage of a node and its containers between two readings. Omits containers whose window is unknown or
 * shorter than `windowMsMin`.
 */
export function usageBetween(before: KubeletReading, now: KubeletReading): NodeUsage {
  const containers = [...now.containers].flatMap(([key, use]): [string, Usage][] => {
    const usage = usageOf(before.containers.get(key), use);
    return usage === undefined ? [] : [[key, usage]];
  });
  return { node: now.node && usageOf(before.node, now.node), containers: new Map(containers) };
}
