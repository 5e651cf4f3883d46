import type { ContainerStatus, Pod } from '../../api/types/core-v1.ts';
import type { LogSource } from './types.ts';

export interface ContainerChoice {
  /** default: all */
  readonly includes?: (container: string) => boolean;
  /** whether to include init containers; default true */
  readonly init?: boolean;
}

export interface PodSources {
  /** the current run of each container, or its last run if it is not running */
  readonly current: readonly LogSource[];
  /** the run in `lastState`. While a container waits for its restart, this is the same run as in `current` */
  readonly previous: readonly LogSource[];
}

function statusesOf({ status }: Pod, { includes = () => true, init = true }: ContainerChoice): ContainerStatus[] {
  const { initContainerStatuses, containerStatuses, ephemeralContainerStatuses } = status ?? {};
  return [init ? initContainerStatuses : [], containerStatuses, ephemeralContainerStatuses]
    .flatMap((statuses) => statuses ?? [])
    .filter(({ name }) => includes(name));
}

/** Lists the logs that the API server can serve for a pod. Containers that have not run yet have none. */
export function sourcesOfPod(pod: Pod, choice: ContainerChoice = {}): PodSources {
  const { name = '', namespace = '', uid = '' } = pod.metadata ?? {};
  const current: LogSource[] = [];
  const previous: LogSource[] = [];
  for (const { name: container, containerID, state, lastState } of statusesOf(pod, choice)) {
    const add = (to: LogSource[], containerId: string | undefined, isRunning: boolean): void => {
      if (!containerId) return;
      to.push({ namespace, pod: name, podUid: uid, container, containerId, node: pod.spec?.nodeName ?? '', isRunning });
    };
    const lastId = lastState?.terminated?.containerID;
    if (state?.running) add(current, containerID, true);
    else add(current, state?.terminated?.containerID || lastId, false);
    add(previous, lastId, false);
  }
  return { current, previous };
}
