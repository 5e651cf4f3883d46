import { containerNamed } from '../../../api/pods/containers.ts';
import { isRunning, readySandbox, type ObservedPod } from '../plan/observed-pod.ts';
import type { PodRecord } from '../plan/pod-record.ts';
import { podIpsOf } from '../status/pod-ips.ts';
import type { ProbeManager } from './probe-manager.ts';

/** Starts the probes of a pod's running containers, and stops those of its ended or removed ones. */
export function watchProbes(
  { probes, hostIps }: { readonly probes: ProbeManager; readonly hostIps: readonly string[] },
  record: PodRecord,
  observed: ObservedPod,
): void {
  const { pod } = record;
  const ids = observed.containers.map(({ id }) => id);
  for (const id of record.containerIds) if (!ids.includes(id)) probes.forget(id);
  record.containerIds = ids;
  for (const found of observed.containers) {
    const container = pod && containerNamed(pod, found.metadata.name);
    if (!pod || !container || !isRunning(found)) {
      probes.forget(found.id);
      continue;
    }
    if (record.startHooks.has(found.id)) continue; // probes begin only after the postStart hook
    const [podIp = ''] = podIpsOf(pod, readySandbox(observed), hostIps);
    probes.watch({ pod, container, containerId: found.id, podIp }, found.startedAt / 1e6);
  }
}
