import { join } from 'node:path';
import { textOrEmpty } from '../../../base/system/text-or-empty.ts';

/**
 * Where to find a number in a file. Without `word`, it is the whole content. A string `word` is the key before the
 * number on a line, and a RegExp captures the number. `factor` converts the number's unit.
 */
interface Place {
  readonly file: string;
  readonly word?: string | RegExp;
  readonly factor?: number;
}
interface Source {
  /** in cgroup v1, which has a folder for each controller */
  readonly v1: Place & { readonly controller: string };
  readonly v2: Place;
}

const at = (file: string, word?: string | RegExp, factor?: number): Place => ({
  file,
  ...(word !== undefined && { word }),
  ...(factor !== undefined && { factor }),
});
const of = (controller: string, file: string, word?: string | RegExp, factor?: number): Source['v1'] => ({
  controller,
  ...at(file, word, factor),
});
const microseconds = 1e3;
const ticks = 1e7;
const ioBytes = 'blkio.throttle.io_service_bytes_recursive';
const ioCount = 'blkio.throttle.io_serviced_recursive';

/** The kernel's counters for a cgroup and its descendants. Times are nanoseconds. A limit of 0 means no limit. */
const sources = {
  cpuNs: { v1: of('cpuacct', 'cpuacct.usage'), v2: at('cpu.stat', 'usage_usec', microseconds) },
  cpuUserNs: { v1: of('cpuacct', 'cpuacct.stat', 'user', ticks), v2: at('cpu.stat', 'user_usec', microseconds) },
  cpuSystemNs: { v1: of('cpuacct', 'cpuacct.stat', 'system', ticks), v2: at('cpu.stat', 'system_usec', microseconds) },
  cpuPeriods: { v1: of('cpu', 'cpu.stat', 'nr_periods'), v2: at('cpu.stat', 'nr_periods') },
  throttledPeriods: { v1: of('cpu', 'cpu.stat', 'nr_throttled'), v2: at('cpu.stat', 'nr_throttled') },
  throttledNs: { v1: of('cpu', 'cpu.stat', 'throttled_time'), v2: at('cpu.stat', 'throttled_usec', microseconds) },
  memoryBytes: { v1: of('memory', 'memory.usage_in_bytes'), v2: at('memory.current') },
  memoryPeakBytes: { v1: of('memory', 'memory.max_usage_in_bytes'), v2: at('memory.peak') },
  memoryLimitBytes: { v1: of('memory', 'memory.limit_in_bytes'), v2: at('memory.max') },
  /** inactive file pages, which the kernel can reclaim at once */
  droppableBytes: {
    v1: of('memory', 'memory.stat', 'total_inactive_file'),
    v2: at('memory.stat', 'inactive_file'),
  },
  rssBytes: { v1: of('memory', 'memory.stat', 'total_rss'), v2: at('memory.stat', 'anon') },
  cacheBytes: { v1: of('memory', 'memory.stat', 'total_cache'), v2: at('memory.stat', 'file') },
  mappedBytes: { v1: of('memory', 'memory.stat', 'total_mapped_file'), v2: at('memory.stat', 'file_mapped') },
  kernelBytes: { v1: of('memory', 'memory.kmem.usage_in_bytes'), v2: at('memory.stat', 'kernel') },
  swapBytes: { v1: of('memory', 'memory.stat', 'total_swap'), v2: at('memory.swap.current') },
  pageFaults: { v1: of('memory', 'memory.stat', 'total_pgfault'), v2: at('memory.stat', 'pgfault') },
  majorPageFaults: { v1: of('memory', 'memory.stat', 'total_pgmajfault'), v2: at('memory.stat', 'pgmajfault') },
  limitHits: { v1: of('memory', 'memory.failcnt'), v2: at('memory.events', 'max') },
  oomKills: { v1: of('memory', 'memory.oom_control', 'oom_kill'), v2: at('memory.events', 'oom_kill') },
  readBytes: { v1: of('blkio', ioBytes, /Read (\d+)/g), v2: at('io.stat', /rbytes=(\d+)/g) },
  writtenBytes: { v1: of('blkio', ioBytes, /Write (\d+)/g), v2: at('io.stat', /wbytes=(\d+)/g) },
  reads: { v1: of('blkio', ioCount, /Read (\d+)/g), v2: at('io.stat', /rios=(\d+)/g) },
  writes: { v1: of('blkio', ioCount, /Write (\d+)/g), v2: at('io.stat', /wios=(\d+)/g) },
  threads: { v1: of('pids', 'pids.current'), v2: at('pids.current') },
  threadsMax: { v1: of('pids', 'pids.max'), v2: at('pids.max') },
} as const satisfies Record<string, Source>;

export type Quantity = keyof typeof sources;
export const quantities = Object.keys(sources) as Quantity[];
export type Reading<Q extends Quantity = Quantity> = Readonly<Record<Q, number>>;

/** in cgroup v1, larger values mean "no limit" */
const limitMax = 2 ** 62;

/** Extracts a number from a cgroup file. Several matches, such as one for each device, are added up. */
export function numberAt({ word, factor = 1 }: Place, text: string): number {
  const pattern = typeof word === 'string' ? new RegExp(`^${word} (\\d+)$`, 'gm') : word;
  const found = pattern === undefined ? [text.trim()] : [...text.matchAll(pattern)].map(([, digits = '']) => digits);
  const number = found.reduce((sum, digits) => sum + Number(digits || 0), 0) * factor;
  return Number.isFinite(number) && number < limitMax ? number : 0;
}

/**
 * Reads the given counters of a cgroup; unreadable ones are 0. `folderOf` returns a controller's folder in cgroup v1,
 * or undefined if the controller uses cgroup v2.
 */
export function readCgroup<Q extends Quantity>(
  quantities: readonly Q[],
  folderOf: (controller: string) => string | undefined,
  unifiedFolder: string,
): Reading<Q> {
  const texts = new Map<string, string>();
  const textAt = (path: string): string => texts.getOrInsertComputed(path, () => textOrEmpty(path));
  const values = quantities.map((quantity) => {
    const { v1, v2 } = sources[quantity];
    const folder = folderOf(v1.controller);
    const place = folder === undefined ? v2 : v1;
    return [quantity, numberAt(place, textAt(join(folder ?? unifiedFolder, place.file)))] as const;
  });
  return Object.fromEntries(values) as Reading<Q>;
}
