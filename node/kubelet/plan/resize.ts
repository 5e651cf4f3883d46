/** Changes the resources of running containers: https://kep.k8s.io/1287 */
import { allContainerStatuses, mainAndInit } from '../../../api/pods/containers.ts';
import { hasPodLevelResources } from '../../../api/pods/pod-quantities.ts';
import { amountOf, podRequests, type Amounts } from '../../../api/pods/pod-resources.ts';
import { isSidecar } from '../../../api/pods/restart-policy.ts';
import type { Container, Pod, PodCondition, ResourceRequirements } from '../../../api/types/core-v1.ts';
import { messageOf } from '../../../client/api-errors.ts';
import type { CriClient } from '../../cri/client.ts';
import { isRunning, newestOf, type ObservedContainer, type ObservedPod } from './observed-pod.ts';
import type { PodRecord, ResizePending } from './pod-record.ts';
import { nextRetry } from './restart-backoff.ts';

const resizeRetryMsFirst = 2000;
const resizable = ['cpu', 'memory'] as const;
type Resizable = (typeof resizable)[number];

interface ResizeInput {
  readonly pod: Pod;
  readonly record: Pick<PodRecord, 'resources' | 'podResources'>;
}

/** Returns a container's current resources from the kubelet's record or, after a kubelet restart, the pod's status. */
export function resourcesNow(
  { pod, record }: ResizeInput,
  container: Container,
  { id }: Pick<ObservedContainer, 'id'>,
): ResourceRequirements {
  const known = record.resources.get(id);
  if (known !== undefined) return known;
  const statuses = allContainerStatuses(pod);
  return statuses.find(({ containerID }) => containerID?.endsWith(id))?.resources ?? container.resources ?? {};
}

/** Returns the pod-level resources that are in effect for a container. Undefined if the pod specifies none. */
export function podResourcesNow(
  { pod, record }: ResizeInput,
  found: Pick<ObservedContainer, 'id'> | undefined,
): ResourceRequirements | undefined {
  const wanted = hasPodLevelResources(pod.spec) ? pod.spec?.resources : undefined;
  return wanted && found ? (record.podResources.get(found.id) ?? pod.status?.resources ?? wanted) : wanted;
}

export function noteResources(
  record: ResizeInput['record'],
  id: string,
  { spec }: Pod,
  { resources = {} }: Container,
): void {
  record.resources.set(id, resources);
  record.podResources.set(id, spec?.resources ?? {});
}

const isSame = (name: Resizable, a: ResourceRequirements, b: ResourceRequirements): boolean =>
  (['requests', 'limits'] as const).every(
    (kind) => amountOf(name, a[kind]?.[name] ?? '0') === amountOf(name, b[kind]?.[name] ?? '0'),
  );

/** A container without a limit inherits its pod's limit. */
const within = (ofPod: ResourceRequirements = {}, own: ResourceRequirements = {}): ResourceRequirements => ({
  ...own,
  limits: { ...ofPod.limits, ...own.limits },
});

/** Returns whether a resize updates a running container in place or restarts it. Undefined if it needs no resize. */
export function resizeOf(
  input: ResizeInput,
  container: Container,
  found: Pick<ObservedContainer, 'id'>,
): 'update' | 'restart' | undefined {
  const ofPod = podResourcesNow(input, found) ?? {};
  const now = within(ofPod, resourcesNow(input, container, found));
  const changed = resizable.filter(
    (name) => !isSame(name, now, within(input.pod.spec?.resources, container.resources)),
  );
  const isPodSame = resizable.every((name) => isSame(name, ofPod, input.pod.spec?.resources ?? {}));
  if (changed.length === 0 && isPodSame) return undefined;
  const restarts = container.resizePolicy?.some(
    ({ resourceName, restartPolicy }) =>
      restartPolicy === 'RestartContainer' && changed.some((name) => name === resourceName),
  );
  return restarts ? 'restart' : 'update';
}

/** True if a container's resources differ from the pod's spec. Ignores init containers that have finished. */
export function asksForResize(input: ResizeInput, observed: ObservedPod): boolean {
  const { containers = [], initContainers = [] } = input.pod.spec ?? {};
  return [...containers, ...initContainers].some((container) => {
    const found = newestOf(observed, container.name);
    if (found === undefined) return false;
    const isDone = initContainers.includes(container) && !isSidecar(container) && !isRunning(found);
    return !isDone && resizeOf(input, container, found) !== undefined;
  });
}

/** Returns a copy of the pod in which each container's resources are taken from its entry in `statuses`. */
export function withResourcesOf(pod: Pod, statuses: readonly Pick<Container, 'name' | 'resources'>[]): Pod {
  const { spec } = pod;
  if (spec === undefined) return pod;
  const held = (container: Container): Container => ({
    ...container,
    resources: statuses.find(({ name }) => name === container.name)?.resources ?? container.resources,
  });
  const containers = spec.containers.map(held);
  const initContainers = spec.initContainers?.map(held);
  return { ...pod, spec: { ...spec, containers, initContainers } };
}

/**
 * Returns the pod with the resources that the node has granted to it: those of `allocated` or, after a kubelet restart,
 * those in its status. The kubelet uses them when it starts a container or admits another pod.
 */
export function allocatedPod(pod: Pod, allocated?: Pod): Pod {
  const { spec, status = {} } = pod;
  if (allocated === pod || spec === undefined) return pod;
  const granted = allocated ? allocated.spec?.resources : status.resources;
  const resources = hasPodLevelResources(spec) ? (granted ?? spec.resources) : spec.resources;
  const containers = allocated ? mainAndInit(allocated.spec) : allContainerStatuses(pod);
  return withResourcesOf({ ...pod, spec: { ...spec, resources } }, containers);
}

export function requestsMore(pod: Pod, before: Pod): boolean {
  const wanted = podRequests(pod);
  const held = podRequests(before);
  return resizable.some((name) => (wanted[name] ?? 0) > (held[name] ?? 0));
}

/** Records that the runtime has refused a resize, and when to try again. */
export function resizeFailed(record: PodRecord, error: unknown, nowMs: number): void {
  const retry = nextRetry(record.resizeFailure, resizeRetryMsFirst, nowMs);
  record.resizeFailure = { reason: 'Error', message: messageOf(error), ...retry };
}

/** Returns why a resize must wait for room on the node. Undefined if the resized pod fits. */
export function resizePending(pod: Pod, others: readonly Pod[], allocatable: Amounts): ResizePending | undefined {
  const wanted = podRequests(pod);
  for (const name of resizable) {
    const requested = wanted[name] ?? 0;
    const capacity = allocatable[name] ?? 0;
    if (requested > capacity) {
      const message = `Node didn't have enough capacity: ${name}, requested: ${requested}, capacity: ${capacity}`;
      return { reason: 'Infeasible', message };
    }
    const used = others.reduce((sum, other) => sum + (podRequests(other)[name] ?? 0), 0);
    if (requested + used > capacity) {
      const amounts = `requested: ${requested}, used: ${used}, capacity: ${capacity}`;
      return { reason: 'Deferred', message: `Node didn't have enough resource: ${name}, ${amounts}` };
    }
  }
  return undefined;
}

const memoryLimitOf = ({ limits }: ResourceRequirements = {}): number =>
  amountOf('memory', limits?.['memory'] ?? '0') || Infinity;

const belowUsage = (subject: string, limit: number): ResizePending => ({
  reason: 'Error',
  message: `cannot decrease memory limits: attempting to set ${subject} memory limit (${limit}) below current usage`,
});

/** Returns an error if a new memory limit is below the usage. The kernel would reject it or kill the container. */
export async function memoryInUse(
  input: ResizeInput,
  observed: ObservedPod,
  cri: CriClient,
): Promise<ResizePending | undefined> {
  const podLimit = memoryLimitOf(input.pod.spec?.resources);
  let podUsed = 0;
  for (const container of mainAndInit(input.pod.spec)) {
    const found = newestOf(observed, container.name);
    if (found === undefined || !isRunning(found) || resizeOf(input, container, found) !== 'update') continue;
    const ofPod = podResourcesNow(input, found);
    const limit = memoryLimitOf(within(input.pod.spec?.resources, container.resources));
    const shrinks = limit < memoryLimitOf(within(ofPod, resourcesNow(input, container, found)));
    const podShrinks = podLimit < memoryLimitOf(ofPod);
    if (!shrinks && !podShrinks) continue;
    const used =
      (await cri.call('ContainerStats', { containerId: found.id })).stats.memory?.workingSetBytes?.value ?? 0;
    if (shrinks && used >= limit) return belowUsage(`container "${container.name}"`, limit);
    if (podShrinks) podUsed += used;
  }
  return podUsed >= podLimit ? belowUsage('pod', podLimit) : undefined;
}

export const resizeConditions: ReadonlySet<string> = new Set(['PodResizePending', 'PodResizeInProgress']);

/** Returns the condition of a pod while a resize waits or is in progress. */
export function resizeCondition(
  pending: ResizePending | undefined,
  isResizing: boolean,
): Pick<PodCondition, 'type' | 'status' | 'reason' | 'message'> | undefined {
  if (!isResizing && pending === undefined) return undefined;
  if (pending === undefined) return { type: 'PodResizeInProgress', status: 'True' };
  const { reason, message } = pending;
  return { type: reason === 'Error' ? 'PodResizeInProgress' : 'PodResizePending', status: 'True', reason, message };
}
