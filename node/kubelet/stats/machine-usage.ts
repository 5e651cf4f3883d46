/** Reads the machine's resource usage from /proc. */
import { readTextOrEmpty } from '../../../base/system/read-or-empty.ts';
import type { InterfaceStats } from './summary-types.ts';

export interface MachineUsage {
  readonly cpuNanoseconds: number;
  readonly memoryBytes: number;
  readonly usedBytes: number;
  /** the used memory without inactive file pages, which the kernel can reclaim at once */
  readonly workingSetBytes: number;
  readonly rssBytes: number;
  readonly swapTotalBytes: number;
  readonly swapUsedBytes: number;
  readonly processesMax: number;
  readonly processes: number;
  readonly interfaces: readonly InterfaceStats[];
}

const nanosecondsPerTick = 1e7;
/**
 * The indexes of the non-idle fields of the `cpu` line in /proc/stat.
 * Its fields are user, nice, system, idle, iowait, irq, softirq, steal.
 */
const busyFields = [0, 1, 2, 5, 6, 7];

export function cpuNanosecondsIn(stat: string): number {
  const ticks = /^cpu +(.*)$/m.exec(stat)?.[1]?.split(' ').map(Number) ?? [];
  return busyFields.reduce((sum, field) => sum + (ticks[field] ?? 0), 0) * nanosecondsPerTick;
}

type Memory = Pick<
  MachineUsage,
  'memoryBytes' | 'usedBytes' | 'workingSetBytes' | 'rssBytes' | 'swapTotalBytes' | 'swapUsedBytes'
>;

export function memoryIn(meminfo: string): Memory {
  const bytes = (name: string): number =>
    Number(new RegExp(`^${name}:\\s+(\\d+) kB$`, 'm').exec(meminfo)?.[1] ?? 0) * 1024;
  const memoryBytes = bytes('MemTotal');
  // like cAdvisor, leave out the kernel's own memory, much of which it frees on demand
  const usedBytes = bytes('AnonPages') + bytes('Cached') + bytes('Buffers');
  return {
    memoryBytes,
    usedBytes,
    workingSetBytes: Math.max(0, usedBytes - bytes('Inactive\\(file\\)')),
    rssBytes: bytes('AnonPages'),
    swapTotalBytes: bytes('SwapTotal'),
    swapUsedBytes: bytes('SwapTotal') - bytes('SwapFree'),
  };
}

/** Parses the content of /proc/net/dev. */
export function interfacesIn(text: string): InterfaceStats[] {
  return text.split('\n').flatMap((line) => {
    const match = /^\s*([^:\s]+):\s*(.*)$/.exec(line);
    const name = match?.[1];
    if (name === undefined || name === 'lo') return [];
    const [rxBytes = 0, , rxErrors = 0, , , , , , txBytes = 0, , txErrors = 0] =
      match?.[2]?.split(/\s+/).map(Number) ?? [];
    return [{ name, rxBytes, rxErrors, txBytes, txErrors }];
  });
}

export async function readMachineUsage(): Promise<MachineUsage> {
  const paths = ['stat', 'meminfo', 'net/dev', 'loadavg', 'sys/kernel/pid_max', 'sys/kernel/threads-max'];
  const texts = await Promise.all(paths.map((path) => readTextOrEmpty(`/proc/${path}`)));
  const [stat = '', meminfo = '', devices = '', load = '', pidMax = '', threadsMax = ''] = texts;
  return {
    cpuNanoseconds: cpuNanosecondsIn(stat),
    ...memoryIn(meminfo),
    processesMax: Math.min(...[pidMax, threadsMax].map(Number).filter((max) => max > 0)),
    processes: Number(/\d+\/(\d+) /.exec(load)?.[1] ?? 0),
    interfaces: interfacesIn(devices),
  };
}
