import { parseTime } from '../../../api/meta/time.ts';
import { allContainers, allContainerStatuses } from '../../../api/pods/containers.ts';
import type { Container, ContainerStateTerminated, ContainerStatus, Pod } from '../../../api/types/core-v1.ts';
import { simulatedRuntimeName } from '../../../api/extensions/simulated-runtime.ts';

/** One run of a simulated container, as recorded in a pod's status. */
export interface EarlierContainer {
  readonly container: Container;
  readonly attempt: number;
  readonly id: string;
  readonly startedAtMs: number;
  /** undefined if it was still running */
  readonly end: { readonly atMs: number; readonly exitCode: number } | undefined;
}

const idOf = (containerId = ''): string | undefined =>
  containerId.startsWith(`${simulatedRuntimeName}://`) ? containerId.slice(simulatedRuntimeName.length + 3) : undefined;

const msOf = (time: string | undefined): number => (time === undefined ? 0 : parseTime(time).seconds * 1000);

function ended(container: Container, attempt: number, end: ContainerStateTerminated): EarlierContainer[] {
  const id = idOf(end.containerID);
  if (id === undefined) return [];
  const { startedAt, finishedAt, exitCode } = end;
  return [{ container, attempt, id, startedAtMs: msOf(startedAt), end: { atMs: msOf(finishedAt), exitCode } }];
}

/** Returns a container's last two runs. For a waiting container, only the run in `lastState` is known. */
function runsOf(container: Container, status: ContainerStatus): EarlierContainer[] {
  const { state = {}, lastState, restartCount } = status;
  const id = idOf(status.containerID);
  const before = lastState?.terminated;
  if (state.waiting) return before ? ended(container, restartCount, before) : [];
  const earlier = before ? ended(container, restartCount - 1, before) : [];
  if (state.terminated) return [...earlier, ...ended(container, restartCount, state.terminated)];
  if (state.running === undefined || id === undefined) return earlier;
  const startedAtMs = msOf(state.running.startedAt);
  return [...earlier, { container, attempt: restartCount, id, startedAtMs, end: undefined }];
}

/**
 * Returns the runs of simulated containers that a pod's status records.
 * After a restore from a snapshot, the kubelet uses them to resume the pod with its old container ids.
 */
export function earlierContainers(pod: Pod): EarlierContainer[] {
  const statuses = allContainerStatuses(pod);
  return allContainers(pod).flatMap((container) => {
    const found = statuses.find(({ name }) => name === container.name);
    return found ? runsOf(container, found) : [];
  });
}
