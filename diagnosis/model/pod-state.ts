import { isPodFinished } from '../../api/pods/pod-phase.ts';
import type { ContainerStatus, Pod } from '../../api/types/core-v1.ts';
import { conditionOf } from './object.ts';
import type { AnyObject } from './object.ts';

const endedText = (
  prefix: string,
  { reason, signal, exitCode }: { reason?: string; signal?: number; exitCode?: number },
) => `${prefix}${reason || (signal ? `Signal:${signal}` : `ExitCode:${exitCode ?? 0}`)}`;

/** Returns the state of the first init container that has not finished; undefined if all have. */
function initState({ spec, status }: Pod): string | undefined {
  const planned = spec?.initContainers ?? [];
  for (const [i, container] of (status?.initContainerStatuses ?? []).entries()) {
    const { terminated, waiting } = container.state ?? {};
    const isSidecar = planned.find(({ name }) => name === container.name)?.restartPolicy === 'Always';
    if (terminated?.exitCode === 0 || (isSidecar && container.started)) continue;
    if (terminated) return endedText('Init:', terminated);
    if (waiting?.reason && waiting.reason !== 'PodInitializing') return `Init:${waiting.reason}`;
    return `Init:${i}/${planned.length}`;
  }
  return undefined;
}

function containersState(containers: readonly ContainerStatus[], phase: string, isReady: boolean): string {
  let text = phase;
  let isRunning = false;
  for (const { state, ready } of [...containers].reverse()) {
    if (state?.waiting?.reason) text = state.waiting.reason;
    else if (state?.terminated) text = endedText('', state.terminated);
    else if (ready && state?.running) isRunning = true;
  }
  if (text !== 'Completed' || !isRunning) return text;
  return isReady ? 'Running' : 'NotReady';
}

/** The word under STATUS in `kubectl get pods`. */
export function podStateText(pod: Pod): string {
  const { status, metadata } = pod;
  const phase = status?.reason || status?.phase || 'Pending';
  const scheduled = conditionOf(pod as AnyObject, 'PodScheduled');
  const isReady = conditionOf(pod as AnyObject, 'Ready')?.status === 'True';
  const isOver = isPodFinished(pod);
  if (metadata?.deletionTimestamp !== undefined && !isOver) {
    return status?.reason === 'NodeLost' ? 'Unknown' : 'Terminating';
  }
  if (scheduled?.reason === 'SchedulingGated') return 'SchedulingGated';
  return initState(pod) ?? containersState(status?.containerStatuses ?? [], phase, isReady);
}

/** Returns how many of the pod's containers are ready, such as `1/2`. */
export function podReadyText({ spec, status }: Pod): string {
  const sidecars = (spec?.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always');
  const names = new Set(sidecars.map(({ name }) => name));
  const all = [
    ...(status?.containerStatuses ?? []),
    ...(status?.initContainerStatuses ?? []).filter((s) => names.has(s.name)),
  ];
  return `${all.filter(({ ready }) => ready).length}/${(spec?.containers ?? []).length + sidecars.length}`;
}
