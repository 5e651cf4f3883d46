import { join } from 'node:path';
import type { Node, Pod } from '../../api/types/core-v1.ts';
import { amountsOf } from '../../api/pods/pod-resources.ts';
import type { EventRecorder } from '../../client/events.ts';
import { nodes, pods as podResource } from '../../client/resources.ts';
import type { Lister } from '../../client/types.ts';
import { sharesOf } from './cgroups/cgroup-limits.ts';
import { PodCgroups } from './cgroups/pod-cgroups.ts';
import { UsageHistory } from './history/usage-history.ts';
import { Housekeeping } from './housekeeping/housekeeping.ts';
import type { KubeletOptions } from './kubelet-options.ts';
import { KubeletReports } from './kubelet-reports.ts';
import type { PodFiles } from './pod-files.ts';
import type { PodWorkers } from './pods/pod-workers.ts';
import { KubeletServer } from './server/kubelet-server.ts';
import { DiskStats } from './stats/disk-stats.ts';
import { UsageReader } from './stats/usage-reader.ts';
import { StaticPods } from './static/static-pods.ts';
import type { KubeletEnvironment } from './kubelet-environment.ts';

/** The parts of a kubelet that its static pods, its server and its housekeeping depend on. */
export interface ServiceParts {
  readonly options: KubeletOptions;
  readonly surroundings: KubeletEnvironment;
  readonly files: PodFiles;
  readonly workers: PodWorkers;
  readonly recorder: EventRecorder;
  readonly pods: () => readonly Pod[];
  readonly podNamed: (namespace: string, name: string) => Pod | undefined;
  /** the API server's pods, including mirrors of static ones */
  readonly apiPods: Lister<Pod>;
  readonly node: () => Node | undefined;
  /** called when the node's conditions have changed */
  readonly nodeChanged: () => void;
}

export interface KubeletServices {
  readonly staticPods: StaticPods;
  /** undefined if the kubelet does not listen on a port */
  readonly server: KubeletServer | undefined;
  /** undefined if the node simulates its pods */
  readonly housekeeping: Housekeeping | undefined;
}

/** Throws a ConfigurationError for invalid settings. */
export function makeServices(parts: ServiceParts): KubeletServices {
  const { options, surroundings, files, pods } = parts;
  const { clock, runtime, dataDir, isSimulated } = surroundings;
  const { nodeName } = options;
  const disks = new DiskStats({ files, clock });
  const usage = new UsageReader({ cri: runtime.cri, clock, nodeName, dataDir, pods, disks });
  const path = join(dataDir, 'usage-history');
  const history = isSimulated
    ? undefined
    : new UsageHistory({ clock, log: surroundings.log, path, read: () => usage.cpuAndMemory() });
  return {
    staticPods: makeStaticPods(parts),
    server: makeServer(parts, usage, history),
    housekeeping: history && makeHousekeeping(parts, usage, history),
  };
}

function makeStaticPods({ options, surroundings, apiPods, node, workers }: ServiceParts): StaticPods {
  const { client, nodeName } = options;
  const { staticPodPath: path, fileCheckFrequency: periodMs } = surroundings.settings;
  return new StaticPods({ ...surroundings, client, nodeName, path, periodMs, apiPods, node, runner: workers });
}

function makeServer(parts: ServiceParts, usage: UsageReader, history?: UsageHistory): KubeletServer | undefined {
  const { surroundings, workers, pods } = parts;
  const podNamed: ServiceParts['podNamed'] = (namespace, name) => {
    const pod = parts.podNamed(namespace, name);
    return pod && workers.withLatestStatus(pod);
  };
  const { client, nodeName, server } = parts.options;
  if (server === undefined) return undefined;
  const { cri } = surroundings.runtime;
  const reports = new KubeletReports({ ...surroundings, cri, requests: parts.options.requests, nodeName, usage, pods });
  const node = { nodeName, cri, podNamed, pods, reports, deletedLogs: parts.files.deletedLogs, history };
  return new KubeletServer({ ...surroundings, ...server, client, nodeAt: () => node });
}

function makeHousekeeping(parts: ServiceParts, usage: UsageReader, history: UsageHistory): Housekeeping {
  const { surroundings, workers, recorder, pods, node, nodeChanged } = parts;
  const { runtime, activity } = surroundings;
  return new Housekeeping({
    ...surroundings,
    cri: runtime.cri,
    isSimulated: runtime.isSimulated,
    history,
    pods,
    usage: (maxAgeMs) => usage.summary(maxAgeMs),
    evict(pod, failure, signal) {
      if (!workers.disrupt(pod.metadata?.uid ?? '', failure)) return;
      activity.evicted(signal);
      recorder.event(podResource, pod, 'Warning', failure.reason, failure.message);
    },
    end: (pod, failure) => void workers.disrupt(pod.metadata?.uid ?? '', failure),
    hasEnded: (pod) => workers.hasEnded(pod.metadata?.uid ?? ''),
    isUnmounted: (pod) => workers.isUnmounted(pod.metadata?.uid ?? ''),
    warn(reason, message) {
      const own = node();
      if (own) recorder.event(nodes, own, 'Warning', reason, message);
    },
    changed: nodeChanged,
  });
}

/** Returns undefined if the node simulates its pods, or if `cgroupsPerQOS` is off. */
export function podCgroupsOf(
  { settings, resources, cgroups, isSimulated, log }: KubeletEnvironment,
  pods: () => readonly Pod[],
) {
  if (isSimulated || !settings.cgroupsPerQOS) return undefined;
  const isEnforced = settings.enforceNodeAllocatable.includes('pods');
  const { cpu, memory } = amountsOf(isEnforced ? resources.allocatable : resources.capacity);
  const allPods = { cpuShares: sharesOf(cpu ?? 0), memoryBytes: memory };
  return new PodCgroups({ ...cgroups, log, pidsMax: settings.podPidsLimit, allPods, pods });
}
