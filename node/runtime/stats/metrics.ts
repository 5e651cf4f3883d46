import { statfs } from 'node:fs/promises';
import { nanoseconds } from '../../cri/messages.ts';
import type { Metric, MetricDescriptor, PodSandboxMetrics } from '../../cri/stats-types.ts';
import { diskUsages, type DiskUsage } from '../container/disk-usage.ts';
import type { ContainerRecord } from '../container/containers.ts';
import type { OciContainerRuntime } from '../oci-container-runtime.ts';
import { interfaceOf } from '../pod/pod-network.ts';
import type { SandboxRecord } from '../pod/sandboxes.ts';
import { type Reading, quantities } from '../oci/cgroup-reading.ts';
import { containerMetrics, podMetrics, type ContainerFacts, type MetricRow } from './metric-table.ts';
import { ProcessUsages } from './process-usages.ts';
import type { Traffic } from '../pod/traffic.ts';

const labelKeys = ['container', 'id', 'image', 'name', 'namespace', 'pod'];
const rows = [...containerMetrics, ...podMetrics] as readonly MetricRow<never>[];

export const metricDescriptors = (): MetricDescriptor[] =>
  rows.map(({ name, help, label }) => ({
    name,
    help,
    labelKeys: [...labelKeys, ...(label === undefined ? [] : [label])],
  }));

function made<F>(rows: readonly MetricRow<F>[], facts: F, labels: readonly string[], nowMs: number): Metric[] {
  return rows.flatMap(({ name, isGauge = false, values }) =>
    values(facts).map(([value, ...own]) => ({
      name,
      timestamp: nanoseconds(nowMs),
      metricType: isGauge ? 1 : 0,
      labelValues: [...labels, ...own],
      value: { value: Math.round(value) },
    })),
  );
}

async function factsOf(
  runtime: OciContainerRuntime,
  record: ContainerRecord,
  processes: ProcessUsages,
  diskOf: (folder: string) => DiskUsage,
): Promise<ContainerFacts> {
  const { containers, cgroups, nowMs } = runtime;
  const reading: Reading = cgroups.read(record.cgroupsPath, ...quantities);
  const pid = containers.pidOf(record.id) ?? 0;
  return {
    reading,
    nowMs,
    startedAtMs: record.startedAtMs,
    resources: record.config.linux?.resources ?? {},
    processes: (await processes.pidsOf(pid)).length,
    open: await processes.openFilesOf(pid),
    disk: diskOf(containers.writtenFolderOf(record.id)),
    machineDisk: await statfs(runtime.options.folder),
  };
}

/** Returns cAdvisor-style container metrics, for kubelets that get these metrics through CRI. */
export async function metricsOf(runtime: OciContainerRuntime): Promise<PodSandboxMetrics[]> {
  const { containers, network, nowMs } = runtime;
  const traffic = await network.traffic();
  const processes = await ProcessUsages.now();
  const all = runtime.readySandboxes.flatMap((sandbox) => containers.runningIn(sandbox));
  const diskOf = await diskUsages(all.map(({ id }) => containers.writtenFolderOf(id)));
  const ofPod = async (sandbox: SandboxRecord): Promise<PodSandboxMetrics> => {
    const { namespace, name: pod } = sandbox.config.metadata;
    const labels = (container: string, id: string, image: string): string[] => [
      container,
      id,
      image,
      id,
      namespace,
      pod,
    ];
    const passed: Traffic | undefined = traffic.get(interfaceOf(sandbox.id));
    return {
      podSandboxId: sandbox.id,
      metrics: passed === undefined ? [] : made(podMetrics, passed, labels('', sandbox.id, ''), nowMs),
      containerMetrics: await Promise.all(
        containers.runningIn(sandbox).map(async (record) => ({
          containerId: record.id,
          metrics: made(
            containerMetrics,
            await factsOf(runtime, record, processes, diskOf),
            labels(record.config.metadata.name, record.id, record.config.image.userSpecifiedImage ?? ''),
            nowMs,
          ),
        })),
      ),
    };
  };
  return Promise.all(runtime.readySandboxes.map(ofPod));
}
