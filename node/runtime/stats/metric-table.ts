import type { LinuxContainerResources } from '../../cri/types.ts';
import type { DiskUsage } from '../container/disk-usage.ts';
import type { Quantity, Reading } from '../oci/cgroup-reading.ts';
import type { OpenFiles } from './process-usages.ts';
import type { Traffic } from '../pod/traffic.ts';

export interface ContainerFacts {
  readonly reading: Reading;
  readonly nowMs: number;
  readonly startedAtMs: number;
  readonly resources: LinuxContainerResources;
  readonly processes: number;
  readonly open: OpenFiles;
  readonly disk: DiskUsage;
  readonly machineDisk: {
    readonly bsize: number;
    readonly blocks: number;
    readonly files: number;
    readonly ffree: number;
  };
}

/**
 * A metric with cAdvisor's name. If `label` is set, `values` returns one `[sample value, label value]` pair for each
 * time series.
 */
export interface MetricRow<Facts> {
  readonly name: string;
  readonly help: string;
  readonly isGauge?: boolean;
  readonly label?: string;
  readonly values: (facts: Facts) => readonly (readonly [number, ...string[]])[];
}

type Row = MetricRow<ContainerFacts>;
const seconds = 1e-9;

const counter = (name: string, help: string, quantity: Quantity, factor = 1): Row => ({
  name: `container_${name}`,
  help,
  values: ({ reading }) => [[reading[quantity] * factor]],
});
const gauge = (name: string, help: string, value: (facts: ContainerFacts) => number): Row => ({
  name: `container_${name}`,
  help,
  isGauge: true,
  values: (facts) => [[value(facts)]],
});
const ofReading = (name: string, help: string, quantity: Quantity): Row =>
  gauge(name, help, ({ reading }) => reading[quantity]);

export const containerMetrics: readonly Row[] = [
  counter('cpu_usage_seconds_total', 'CPU time in seconds', 'cpuNs', seconds),
  counter('cpu_user_seconds_total', 'user CPU time in seconds', 'cpuUserNs', seconds),
  counter('cpu_system_seconds_total', 'system CPU time in seconds', 'cpuSystemNs', seconds),
  counter('cpu_cfs_periods_total', 'elapsed CPU quota periods', 'cpuPeriods'),
  counter('cpu_cfs_throttled_periods_total', 'periods in which the container was throttled', 'throttledPeriods'),
  counter('cpu_cfs_throttled_seconds_total', 'throttled time in seconds', 'throttledNs', seconds),
  ofReading('memory_usage_bytes', 'memory usage, including the page cache', 'memoryBytes'),
  gauge('memory_working_set_bytes', 'memory usage without inactive file pages', ({ reading }) =>
    Math.max(0, reading.memoryBytes - reading.droppableBytes),
  ),
  ofReading('memory_rss', 'anonymous memory (RSS)', 'rssBytes'),
  ofReading('memory_cache', 'page cache memory', 'cacheBytes'),
  ofReading('memory_mapped_file', 'size of memory-mapped files', 'mappedBytes'),
  ofReading('memory_kernel_usage', 'memory that the kernel uses for the container', 'kernelBytes'),
  ofReading('memory_max_usage_bytes', 'peak memory usage', 'memoryPeakBytes'),
  ofReading('memory_swap', 'swap usage', 'swapBytes'),
  counter('memory_failcnt', 'how often the memory limit was hit', 'limitHits'),
  counter('oom_events_total', 'processes killed by the OOM killer', 'oomKills'),
  {
    name: 'container_memory_failures_total',
    help: 'page faults',
    label: 'failure_type',
    values: ({ reading }) => [
      [reading.pageFaults, 'pgfault'],
      [reading.majorPageFaults, 'pgmajfault'],
    ],
  },
  {
    name: 'container_blkio_device_usage_total',
    help: 'bytes read from and written to disks',
    label: 'operation',
    values: ({ reading }) => [
      [reading.readBytes, 'Read'],
      [reading.writtenBytes, 'Write'],
    ],
  },
  counter('fs_reads_bytes_total', 'bytes read from disks', 'readBytes'),
  counter('fs_reads_total', 'reads from disks', 'reads'),
  counter('fs_writes_bytes_total', 'bytes written to disks', 'writtenBytes'),
  counter('fs_writes_total', 'writes to disks', 'writes'),
  gauge('fs_usage_bytes', 'size of the writable layer', ({ disk }) => disk.diskBytes),
  gauge('fs_limit_bytes', 'size of the file system', ({ machineDisk }) => machineDisk.bsize * machineDisk.blocks),
  gauge('fs_inodes_total', 'inodes of the file system', ({ machineDisk }) => machineDisk.files),
  gauge('fs_inodes_free', 'free inodes of the file system', ({ machineDisk }) => machineDisk.ffree),
  gauge('file_descriptors', 'open files', ({ open }) => open.files),
  gauge('sockets', 'open sockets', ({ open }) => open.sockets),
  gauge('processes', 'processes', ({ processes }) => processes),
  ofReading('threads', 'threads', 'threads'),
  ofReading('threads_max', 'threads that the container may have; 0 means no limit', 'threadsMax'),
  gauge('last_seen', 'time of this measurement', ({ nowMs }) => nowMs / 1000),
  gauge('start_time_seconds', 'start time of the container', ({ startedAtMs }) => startedAtMs / 1000),
  gauge('spec_cpu_period', 'period of the CPU quota in microseconds', ({ resources }) => resources.cpuPeriod ?? 0),
  gauge('spec_cpu_quota', 'CPU quota per period in microseconds', ({ resources }) => resources.cpuQuota ?? 0),
  gauge('spec_cpu_shares', 'CPU shares (relative weight)', ({ resources }) => resources.cpuShares ?? 0),
  gauge('spec_memory_limit_bytes', 'memory limit; 0 means none', ({ resources }) => resources.memoryLimitInBytes ?? 0),
  gauge(
    'spec_memory_swap_limit_bytes',
    'combined memory and swap limit; 0 means none',
    ({ resources }) => resources.memorySwapLimitInBytes ?? 0,
  ),
];

const network = (name: string, help: string, field: keyof Traffic): MetricRow<Traffic> => ({
  name: `container_network_${name}_total`,
  help,
  label: 'interface',
  values: (traffic) => [[traffic[field], 'eth0']],
});

export const podMetrics: readonly MetricRow<Traffic>[] = [
  network('receive_bytes', 'bytes received', 'rxBytes'),
  network('receive_packets', 'packets received', 'rxPackets'),
  network('receive_errors', 'errors while receiving', 'rxErrors'),
  network('receive_packets_dropped', 'received packets that were dropped', 'rxDropped'),
  network('transmit_bytes', 'bytes sent', 'txBytes'),
  network('transmit_packets', 'packets sent', 'txPackets'),
  network('transmit_errors', 'errors while sending', 'txErrors'),
  network('transmit_packets_dropped', 'outgoing packets that were dropped', 'txDropped'),
];
