import { containerState, sandboxState, type ContainerStatus, type PodSandboxStatus } from '../../cri/types.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import type { Clock } from '../../../base/clock.ts';
import { asElapsed, type CorrectTime } from '../../../base/time/stored-times.ts';
import type { CriClient } from '../../cri/client.ts';
import { GrpcError, grpcCode } from '../../../wire/grpc/server.ts';

/** Labels by which the kubelet finds its pods in a runtime; crictl shows them too. */
export const podLabels = {
  name: 'io.kubernetes.pod.name',
  namespace: 'io.kubernetes.pod.namespace',
  uid: 'io.kubernetes.pod.uid',
  container: 'io.kubernetes.container.name',
} as const;
export const specHashAnnotation = 'io.kubernetes.container.hash';

export interface ObservedContainer extends ContainerStatus {
  readonly sandboxId: string;
  /** its exit time on the `elapsedMs` clock; see withEndTimes */
  readonly endedMs?: number;
}

/** A pod's state in the runtime. Both lists are newest first. */
export interface ObservedPod {
  readonly sandboxes: readonly PodSandboxStatus[];
  readonly containers: readonly ObservedContainer[];
}

export const readySandbox = (observed: ObservedPod): PodSandboxStatus | undefined =>
  observed.sandboxes.find(({ state }) => state === sandboxState.ready);

/** Returns the newest sandbox if new containers can use it: it must be the only ready one, and have an IP address. */
export function usableSandbox({ spec }: Pod, { sandboxes }: ObservedPod): PodSandboxStatus | undefined {
  const ready = sandboxes.filter(({ state }) => state === sandboxState.ready);
  const [newest] = sandboxes;
  if (newest === undefined || ready.length !== 1 || ready[0] !== newest) return undefined;
  const hasAddress = spec?.hostNetwork === true || newest.network?.ip !== '';
  return hasAddress ? newest : undefined;
}

export const isRunning = ({ state }: ContainerStatus): boolean => state === containerState.running;
export const isExited = ({ state }: ContainerStatus): boolean =>
  state === containerState.exited || state === containerState.unknown;

/** Returns the newest container of that name. With `sandboxId`, searches only that sandbox. */
export const newestOf = (observed: ObservedPod, name: string, sandboxId?: string): ObservedContainer | undefined =>
  observed.containers.find(
    (container) => container.metadata.name === name && (sandboxId === undefined || container.sandboxId === sandboxId),
  );

const isGone = (error: unknown): boolean => error instanceof GrpcError && error.code === grpcCode.notFound;

/** Resolves with undefined if the object was removed since it was listed. */
export async function unlessGone<T>(promise: Promise<T>): Promise<T | undefined> {
  try {
    return await promise;
  } catch (error) {
    if (isGone(error)) return undefined;
    throw error;
  }
}

async function containersOf(cri: CriClient, uid: string): Promise<ObservedContainer[]> {
  const { containers } = await cri.call('ListContainers', { filter: { labelSelector: { [podLabels.uid]: uid } } });
  const found = await Promise.all(
    containers.map(async ({ id, podSandboxId }) => {
      const answer = await unlessGone(cri.call('ContainerStatus', { containerId: id }));
      return answer && { ...answer.status, sandboxId: podSandboxId };
    }),
  );
  return found.filter((container) => container !== undefined);
}

/** Sorts by attempt number, and only then by creation time, because the clock may have been set back. */
const newestFirst = <T extends PodSandboxStatus | ContainerStatus>(a: T, b: T): number =>
  b.metadata.attempt - a.metadata.attempt || b.createdAt - a.createdAt;

export const finishedMsOf = ({ endedMs, finishedAt, createdAt }: ObservedContainer): number =>
  endedMs ?? (finishedAt || createdAt) / 1e6;

/** Sets `endedMs` on exited containers. Restart back-offs count from it, so it must ignore wall-clock jumps. */
export const withEndTimes = (observed: ObservedPod, correct: CorrectTime, clock: Clock): ObservedPod => ({
  ...observed,
  containers: observed.containers.map((each) =>
    isExited(each) ? { ...each, endedMs: asElapsed(correct(each.id, finishedMsOf(each)), clock) } : each,
  ),
});

export const unknownEnd = { exitCode: 137, reason: 'ContainerStatusUnknown' } as const;

/** A runtime that has lost track of a container may report exit code 0, which must not count as success. */
const failedIfUnknown = (found: ObservedContainer): ObservedContainer =>
  found.state === containerState.unknown ? { ...found, ...unknownEnd } : found;

/** Reads all sandboxes and containers of a pod from the runtime. */
export async function observePod(cri: CriClient, uid: string): Promise<ObservedPod> {
  const listed = await cri.call('ListPodSandbox', { filter: { labelSelector: { [podLabels.uid]: uid } } });
  const answers = await Promise.all(
    listed.items.map(({ id }) => unlessGone(cri.call('PodSandboxStatus', { podSandboxId: id }))),
  );
  const sandboxes = answers.filter((answer) => answer !== undefined);
  // Runtimes that set `timestamp` in PodSandboxStatus also list the containers there.
  // For other runtimes, the containers need separate calls.
  const complete = sandboxes.every(({ timestamp }) => (timestamp ?? 0) > 0);
  const containers = complete
    ? sandboxes.flatMap(({ status, containersStatuses }) =>
        (containersStatuses ?? []).map((container) => ({ ...container, sandboxId: status.id })),
      )
    : await containersOf(cri, uid);
  return {
    sandboxes: sandboxes.map(({ status }) => status).sort(newestFirst),
    containers: containers.map(failedIfUnknown).sort(newestFirst),
  };
}
