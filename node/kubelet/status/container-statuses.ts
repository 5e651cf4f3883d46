import { containerNamed } from '../../../api/pods/containers.ts';
import { isSidecar } from '../../../api/pods/restart-policy.ts';
import type {
  Container,
  ContainerState,
  ContainerStateTerminated,
  ContainerStatus,
  ContainerUser,
  LinuxContainerUser,
  Pod,
  VolumeMount,
  VolumeMountStatus,
} from '../../../api/types/core-v1.ts';
import { rfc3339 } from '../../../base/clock.ts';
import { goDurationText } from '../../../base/time/go-duration.ts';
import { containerState } from '../../cri/types.ts';
import { finalStatusOfLost } from '../plan/lost-container.ts';
import { finishedMsOf, isExited, isRunning, newestOf } from '../plan/observed-pod.ts';
import type { ObservedContainer, ObservedPod } from '../plan/observed-pod.ts';
import { hasCompleted, restartsAfter } from '../plan/plan.ts';
import type { PodRecord, ProbeResults } from '../plan/pod-record.ts';
import { resourcesNow } from '../plan/resize.ts';
import { backoffLeftMs } from '../plan/restart-backoff.ts';
import { currentRound, newestOfRound, roundOf } from '../plan/restart-round.ts';

export interface StatusInput {
  readonly pod: Pod;
  readonly observed: ObservedPod;
  readonly record: Pick<
    PodRecord,
    | 'waiting'
    | 'restarts'
    | 'failure'
    | 'startTime'
    | 'startHooks'
    | 'replaced'
    | 'allocated'
    | 'resources'
    | 'podResources'
    | 'resizePending'
    | 'resizeFailure'
    | 'simulatedBecause'
  >;
  readonly probes: (containerId: string) => ProbeResults;
  /** returns the text in a container's termination message file */
  readonly terminationMessage?: (containerId: string) => string;
  /** the prefix of container ids */
  readonly runtimeName: string;
  readonly hostIps: readonly string[];
  readonly nowMs: number;
  /** the current time from `elapsedMs()` in base/clock.ts, for the back-offs in `record`; default: `nowMs` */
  readonly elapsedMs?: number;
  /** true if the pod is terminating, in which case no container restarts */
  readonly ending: boolean;
}

const restartingAll = 'RestartingAllContainers';
const restartingAllMessage = 'The container is removed because RestartAllContainers in place';

const timeOf = (nanoseconds: number): string => rfc3339(nanoseconds / 1e6);

function terminated(container: ObservedContainer, input: StatusInput): ContainerStateTerminated {
  const message = input.terminationMessage?.(container.id) || container.message;
  return {
    exitCode: container.exitCode,
    reason: container.reason || (container.exitCode === 0 ? 'Completed' : 'Error'),
    ...(message ? { message } : {}),
    startedAt: timeOf(container.startedAt || container.createdAt),
    finishedAt: timeOf(container.finishedAt || container.createdAt),
    containerID: `${input.runtimeName}://${container.id}`,
  };
}

function waitingState(input: StatusInput, container: Container): ContainerState {
  const failed = input.record.waiting.get(container.name);
  if (failed) return { waiting: { reason: failed.reason, ...(failed.message ? { message: failed.message } : {}) } };
  const hasInit = (input.pod.spec?.initContainers?.length ?? 0) > 0;
  return { waiting: { reason: hasInit ? 'PodInitializing' : 'ContainerCreating' } };
}

/** Returns the CrashLoopBackOff state, or undefined if no back-off is delaying the container's restart. */
function crashLoop(input: StatusInput, container: Container, found: ObservedContainer): ContainerState | undefined {
  const { pod, record, nowMs, elapsedMs = nowMs, ending } = input;
  if (ending || !restartsAfter(input, container, found)) return undefined;
  const entry = record.restarts.get(container.name);
  if (!entry || backoffLeftMs(entry, finishedMsOf(found), elapsedMs) === 0) return undefined;
  const { name, namespace, uid } = pod.metadata ?? {};
  const what = `container=${container.name} pod=${name}_${namespace}(${uid})`;
  return {
    waiting: {
      reason: 'CrashLoopBackOff',
      message: `back-off ${goDurationText(entry.delayMs)} restarting failed ${what}`,
    },
  };
}

function stateOf(
  input: StatusInput,
  container: Container,
  found: ObservedContainer | undefined,
): { state: ContainerState; lastState: ContainerState } {
  const { observed, record, ending } = input;
  const isNew = found === undefined || found.state === containerState.created;
  const before = observed.containers.find(
    (c) => c.metadata.name === container.name && (isNew || c.id !== found.id) && isExited(c),
  );
  const failed = ending ? undefined : record.waiting.get(container.name);
  const lastState: ContainerState = before ? { terminated: terminated(before, input) } : {};
  if (isNew) {
    if (ending && before) return { state: lastState, lastState: {} };
    return { state: waitingState(input, container), lastState };
  }
  // A container is reported as waiting until its postStart hook has succeeded.
  if (isRunning(found) && record.startHooks.has(found.id) && !ending)
    return { state: waitingState(input, container), lastState };
  if (!isExited(found)) return { state: { running: { startedAt: timeOf(found.startedAt) } }, lastState };
  const ended: ContainerState = { terminated: terminated(found, input) };
  if (!ending && roundOf(found) < currentRound(input)) {
    return { state: { waiting: { reason: restartingAll, message: restartingAllMessage } }, lastState: ended };
  }
  // a container that could not start counts as crashed, and gets the same back-off
  const hasCrashed = failed === undefined || failed.reason === 'RunContainerError';
  // A container that the kubelet replaces is waiting. Otherwise a pod with restartPolicy Never would count as ended.
  const isReplaced = !ending && record.replaced.has(found.id);
  const waits = isReplaced || (failed !== undefined && restartsAfter(input, container, found));
  const backoff = hasCrashed ? crashLoop(input, container, found) : undefined;
  const waiting = backoff ?? (waits ? waitingState(input, container) : undefined);
  return waiting ? { state: waiting, lastState: ended } : { state: ended, lastState };
}

function mountStatusOf(mount: VolumeMount, found: ObservedContainer | undefined): VolumeMountStatus {
  const { name, mountPath, readOnly, recursiveReadOnly } = mount;
  if (!readOnly) return { name, mountPath };
  const isRecursive =
    recursiveReadOnly === 'Enabled' ||
    found?.mounts?.some((each) => each.containerPath === mountPath && each.recursiveReadOnly) === true;
  return { name, mountPath, readOnly, recursiveReadOnly: isRecursive ? 'Enabled' : 'Disabled' };
}

const userOf = ({ uid, gid, supplementalGroups }: LinuxContainerUser): ContainerUser => ({
  linux: { uid, gid, ...(supplementalGroups?.length && { supplementalGroups }) },
});

function statusOf(input: StatusInput, container: Container): ContainerStatus {
  const lost = finalStatusOfLost(input, container);
  if (lost) return lost;
  const found = newestOf(input.observed, container.name);
  const { state, lastState } = stateOf(input, container, found);
  const isInit = input.pod.spec?.initContainers?.includes(container) ?? false;
  const probes = found ? input.probes(found.id) : undefined;
  const running = state.running !== undefined && found !== undefined && isRunning(found);
  const done = isInit && !isSidecar(container);
  // a container that does not run needs no resize, and may never start again to get its new resources
  const allocated = found && isExited(found) ? containerNamed(input.record.allocated ?? {}, container.name) : undefined;
  const resources = allocated?.resources ?? (found && resourcesNow(input, container, found));
  return {
    name: container.name,
    state,
    lastState,
    ready: done ? state.terminated?.exitCode === 0 : running && probes?.ready === true && probes.started,
    restartCount: found?.metadata.attempt ?? 0,
    image: found?.image.image || (container.image ?? ''),
    imageID: found?.imageRef ?? '',
    ...(found ? { containerID: `${input.runtimeName}://${found.id}` } : {}),
    started: running && probes?.started === true,
    ...(container.volumeMounts?.length && {
      volumeMounts: container.volumeMounts.map((mount) => mountStatusOf(mount, found)),
    }),
    ...(found?.user?.linux && { user: userOf(found.user.linux) }),
    ...(resources && { resources: { ...resources } }),
    ...(resources?.requests && { allocatedResources: resources.requests }),
  };
}

/** An ephemeral container never restarts, has no probes, and does not affect the pod's readiness. */
function ephemeralStatusOf(input: StatusInput, container: Container): ContainerStatus {
  const { started: _, ...status } = statusOf(input, container);
  const found = newestOf(input.observed, container.name);
  const ended = found && isExited(found) ? { state: { terminated: terminated(found, input) }, lastState: {} } : {};
  return { ...status, ...ended, ready: false };
}

/** True if the init containers are done, which is certain once a regular container exists in the current sandbox. */
export function isInitialized(input: StatusInput): boolean {
  const { pod, observed } = input;
  const sandbox = observed.sandboxes[0];
  const round = currentRound(input);
  if (pod.spec?.containers.some(({ name }) => newestOfRound(observed, round, name, sandbox?.id))) return true;
  if (pod.spec?.containers.every((container) => finalStatusOfLost(input, container))) return true;
  const last = pod.spec?.initContainers?.at(-1);
  if (last === undefined) return true;
  const found = newestOfRound(observed, round, last.name, sandbox?.id);
  if (found === undefined) return false;
  return isSidecar(last) ? isRunning(found) && input.probes(found.id).started : hasCompleted(input.record, found);
}

/** Returns the last reported status of a container that has ended and was then removed from the runtime. */
function lastReportedStatus(input: StatusInput, { name }: Container): ContainerStatus | undefined {
  const { pod, observed, record, ending } = input;
  // a pod that lost its containers or its sandbox starts over. The old status would then hide why a start fails
  const startsOver = !ending && (observed.containers.length === 0 || record.waiting.has(name));
  if (startsOver || newestOf(observed, name) !== undefined) return undefined;
  const { containerStatuses = [], initContainerStatuses = [] } = pod.status ?? {};
  // unless the pod is terminating, keep only the statuses of completed init containers, because all others run again
  const kept = ending
    ? [...containerStatuses, ...initContainerStatuses]
    : initContainerStatuses.filter(({ ready }) => ready);
  return kept.find((status) => status.name === name && status.state?.terminated !== undefined);
}

export interface ContainerStatuses {
  readonly initialized: boolean;
  readonly init: ContainerStatus[];
  readonly containers: ContainerStatus[];
  readonly ephemeral: ContainerStatus[];
}

const byName = (a: ContainerStatus, b: ContainerStatus): number => (a.name < b.name ? -1 : 1);

export function containerStatuses(input: StatusInput): ContainerStatuses {
  const all = (containers: readonly Container[] | undefined): ContainerStatus[] =>
    (containers ?? []).map((container) => lastReportedStatus(input, container) ?? statusOf(input, container));
  return {
    initialized: isInitialized(input),
    init: all(input.pod.spec?.initContainers),
    // Kubernetes sorts container statuses by name, and scripts that read `containerStatuses[0]` rely on that
    containers: all(input.pod.spec?.containers).sort(byName),
    ephemeral: (input.pod.spec?.ephemeralContainers ?? []).map((each) => ephemeralStatusOf(input, each)).sort(byName),
  };
}
