import { parseTime } from '../../../api/meta/time.ts';
import { containerNamed } from '../../../api/pods/containers.ts';
import { amountOf } from '../../../api/pods/pod-resources.ts';
import type { Container, Pod } from '../../../api/types/core-v1.ts';
import { metric, type Labels } from '../../../base/metrics/metrics-text.ts';
import { podCgroupPath } from '../cgroups/cgroup-names.ts';
import type { Machine } from '../node/machine.ts';
import { resourcesOf } from '../containers/security-context.ts';
import { containerStatusOf, runtimeIdOf } from '../server/log-container.ts';
import type { ContainerStats, FsStats, InterfaceStats, PodStats, Summary } from '../stats/summary-types.ts';

interface Row {
  readonly labels: Labels;
  readonly stats: Pick<ContainerStats, 'cpu' | 'memory' | 'rootfs' | 'swap'>;
  readonly startMs: number;
  readonly pod?: PodStats;
  readonly spec?: { readonly pod: Pod; readonly container: Container };
}

const msOf = (time: string): number => parseTime(time).seconds * 1000;

function rowsOfPod(stats: PodStats, pod: Pod | undefined): Row[] {
  const { name, namespace } = stats.podRef;
  const cgroup = pod ? podCgroupPath(pod) : '';
  const own = { container: '', id: cgroup, image: '', name: '', namespace, pod: name };
  const containers = stats.containers.map((container): Row => {
    const { image = '', containerID } = containerStatusOf(pod ?? {}, container.name) ?? {};
    const id = containerID ? runtimeIdOf(containerID) : '';
    const spec = pod && containerNamed(pod, container.name);
    return {
      labels: { container: container.name, id: `${cgroup}/${id}`, image, name: id, namespace, pod: name },
      stats: container,
      startMs: msOf(container.startTime),
      ...(pod && spec && { spec: { pod, container: spec } }),
    };
  });
  return [{ labels: own, stats, startMs: msOf(stats.startTime), pod: stats }, ...containers];
}

interface Column {
  readonly name: string;
  readonly kind: 'gauge' | 'counter';
  readonly help: string;
  readonly more?: Labels;
  readonly value: (row: Row) => number | undefined;
}

const gauge = (name: string, help: string, value: Column['value']): Column => ({ name, kind: 'gauge', help, value });
const cpuSeconds = ({ stats }: Row): number | undefined =>
  stats.cpu?.usageCoreNanoSeconds === undefined ? undefined : stats.cpu.usageCoreNanoSeconds / 1e9;

function usageColumns(nowMs: number): Column[] {
  return [
    {
      name: 'container_cpu_usage_seconds_total',
      kind: 'counter',
      help: 'Cumulative cpu time consumed in seconds.',
      more: { cpu: 'total' },
      value: cpuSeconds,
    },
    gauge('container_last_seen', 'Last time a container was seen by the exporter', () => Math.floor(nowMs / 1000)),
    gauge('container_memory_rss', 'Size of RSS in bytes.', ({ stats }) => stats.memory?.rssBytes),
    gauge('container_memory_swap', 'Container swap usage in bytes.', ({ stats }) => stats.swap?.swapUsageBytes),
    gauge('container_memory_usage_bytes', 'Memory in use in bytes.', ({ stats }) => stats.memory?.usageBytes),
    gauge(
      'container_memory_working_set_bytes',
      'Current working set in bytes.',
      ({ stats }) => stats.memory?.workingSetBytes,
    ),
    gauge('container_fs_usage_bytes', 'Bytes of the writable layer.', ({ stats }) => stats.rootfs?.usedBytes),
    gauge('container_processes', 'Processes in the container.', ({ pod }) => pod?.process_stats?.process_count),
    gauge('container_start_time_seconds', 'Start time of the container, since 1970.', ({ startMs }) => startMs / 1000),
  ];
}

function specColumns(machineMemory: number): Column[] {
  const resource =
    (read: (resources: ReturnType<typeof resourcesOf>) => number | undefined): Column['value'] =>
    ({ spec }) =>
      spec && read(resourcesOf(spec.pod, spec.container, machineMemory));
  const reserved: Column['value'] = ({ spec }) =>
    spec && amountOf('memory', spec.container.resources?.requests?.['memory'] ?? '0');
  return [
    gauge(
      'container_spec_cpu_period',
      'CPU period of the container.',
      resource(({ cpuPeriod }) => cpuPeriod),
    ),
    gauge(
      'container_spec_cpu_quota',
      'CPU quota of the container.',
      resource(({ cpuQuota }) => cpuQuota || undefined),
    ),
    gauge(
      'container_spec_cpu_shares',
      'CPU share of the container.',
      resource(({ cpuShares }) => cpuShares),
    ),
    gauge(
      'container_spec_memory_limit_bytes',
      'Memory limit for the container, or 0 if it has none.',
      resource(({ memoryLimitInBytes }) => memoryLimitInBytes),
    ),
    gauge('container_spec_memory_reservation_limit_bytes', 'Memory that the container requests.', reserved),
  ];
}

function columnText({ name, kind, help, more, value }: Column, rows: readonly Row[]): string {
  const samples = rows.flatMap((row) => {
    const found = value(row);
    return found === undefined ? [] : [[{ ...more, ...row.labels }, found] as const];
  });
  return samples.length === 0 ? '' : metric(name, kind, help, samples);
}

type Counter = Exclude<keyof InterfaceStats, 'name'>;
const networkColumns: readonly (readonly [name: string, help: string, field: Counter])[] = [
  ['container_network_receive_bytes_total', 'Cumulative count of bytes received', 'rxBytes'],
  ['container_network_receive_errors_total', 'Cumulative count of errors encountered while receiving', 'rxErrors'],
  ['container_network_transmit_bytes_total', 'Cumulative count of bytes transmitted', 'txBytes'],
  ['container_network_transmit_errors_total', 'Cumulative count of errors encountered while transmitting', 'txErrors'],
];

function networkText(rows: readonly Row[]): string {
  const interfaces = rows.flatMap(({ labels, pod }) =>
    (pod?.network?.interfaces ?? []).map((each) => ({ labels: { ...labels, interface: each.name }, each })),
  );
  if (interfaces.length === 0) return '';
  return networkColumns
    .map(([name, help, field]) =>
      metric(
        name,
        'counter',
        help,
        interfaces.map(({ labels, each }) => [labels, each[field] ?? 0] as const),
      ),
    )
    .join('');
}

function machineText(machine: Machine, swap: number, fs: FsStats | undefined): string {
  const labels = { boot_id: machine.bootId, machine_id: machine.machineId, system_uuid: machine.machineId };
  const one = (name: string, help: string, value: number): string => metric(name, 'gauge', help, [[labels, value]]);
  const versions = { kernelVersion: machine.kernelVersion, osVersion: machine.osImage };
  return [
    metric('cadvisor_version_info', 'gauge', "Always 1, with the machine's versions as labels.", [[versions, 1]]),
    one('machine_cpu_cores', 'Number of logical CPU cores.', machine.cpus),
    one('machine_memory_bytes', 'Amount of memory installed on the machine.', machine.memoryBytes),
    one('machine_swap_bytes', 'Amount of swap memory available on the machine.', swap),
    metric('machine_scrape_error', 'gauge', '1 if there was an error while getting machine metrics.', [[{}, 0]]),
    fs === undefined
      ? ''
      : metric('container_fs_limit_bytes', 'gauge', 'Size of the file system that containers write to.', [
          [{ container: '', id: '/', image: '', name: '', namespace: '', pod: '' }, fs.capacityBytes ?? 0],
        ]),
  ].join('');
}

export interface CadvisorInput {
  readonly summary: Summary;
  readonly pods: readonly Pod[];
  readonly machine: Machine;
  readonly nowMs: number;
}

/** Returns the body of GET /metrics/cadvisor: the subset of cAdvisor's metrics that our runtime measures. */
export function cadvisorMetrics({ summary, pods, machine, nowMs }: CadvisorInput): string {
  const { node } = summary;
  const byUid = new Map(pods.map((pod) => [pod.metadata?.uid, pod]));
  const root: Row = {
    labels: { container: '', id: '/', image: '', name: '', namespace: '', pod: '' },
    stats: node,
    startMs: msOf(node.startTime),
  };
  const rows = [root, ...summary.pods.flatMap((stats) => rowsOfPod(stats, byUid.get(stats.podRef.uid)))];
  const columns = [...usageColumns(nowMs), ...specColumns(machine.memoryBytes)];
  const swap = (node.swap?.swapAvailableBytes ?? 0) + (node.swap?.swapUsageBytes ?? 0);
  return (
    machineText(machine, swap, node.fs) + columns.map((column) => columnText(column, rows)).join('') + networkText(rows)
  );
}
