import { allContainerStatuses } from '../../../api/pods/containers.ts';
import type { ContainerStatus, Pod } from '../../../api/types/core-v1.ts';

export const containerStatusOf = (pod: Pod, name: string): ContainerStatus | undefined =>
  allContainerStatuses(pod).find((each) => each.name === name);

const pullMessages: Readonly<Record<string, string>> = {
  ErrImagePull: "image can't be pulled",
  ImagePullBackOff: 'trying and failing to pull image',
};

/** Returns `abc` for `containerd://abc`. */
export const runtimeIdOf = (containerId: string): string => containerId.slice(containerId.indexOf('://') + 3);

/**
 * Returns the CRI id of the container whose log the client wants: the running one, or else the last that ran.
 * If none has run yet, it throws with Kubernetes' message.
 */
export function logContainerId(pod: Pod, name: string, previous: boolean): string {
  const inPod = `container ${JSON.stringify(name)} in pod ${JSON.stringify(pod.metadata?.name ?? '')}`;
  const status = containerStatusOf(pod, name);
  if (status === undefined) throw new Error(`${inPod} is not available`);
  const last = status.lastState?.terminated;
  const { waiting, running, terminated } = status.state ?? {};
  if (previous) {
    if (!last?.containerID) throw new Error(`previous terminated ${inPod} not found`);
    return runtimeIdOf(last.containerID);
  }
  if (running !== undefined) return runtimeIdOf(status.containerID ?? '');
  if (terminated !== undefined || last !== undefined) {
    // if the container's latest start failed, only `lastState` has an id
    const id = terminated?.containerID || last?.containerID;
    if (!id) throw new Error(`${inPod} is terminated`);
    return runtimeIdOf(id);
  }
  if (waiting === undefined) throw new Error(`${inPod} is waiting to start - no logs yet`);
  const reason = waiting.reason ?? '';
  throw new Error(`${inPod} is waiting to start: ${pullMessages[reason] ?? reason}`);
}
