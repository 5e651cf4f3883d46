import { isDeepStrictEqual } from 'node:util';
import { decodeObject, hasProtobufPrefix } from '../../../api/codec/protobuf.ts';
import { isOfSimulatedRuntime } from '../../../api/extensions/simulated-runtime.ts';
import { isReady } from '../../../api/meta/conditions.ts';
import type { Job } from '../../../api/types/batch-v1.ts';
import type { ContainerStatus, Pod, PodStatus } from '../../../api/types/core-v1.ts';
import type { StoredState, StoredValue } from './stored-state.ts';

export interface RestorePlan {
  readonly removed: readonly string[];
  /** the keys to write after the removals. `expires` is true if the key needs a new etcd lease */
  readonly written: readonly { readonly key: string; readonly value: Uint8Array; readonly expires: boolean }[];
}

/** An object of any kind. It is typed as `Pod`, because the plan mostly looks into pods. */
type StoredObject = Pod;

const nodesPrefix = '/registry/minions/';
const podsPrefix = '/registry/pods/';
const jobsPrefix = '/registry/jobs/';
const daemonSetsPrefix = '/registry/daemonsets/';
const autoscalersPrefix = '/registry/horizontalpodautoscalers/';
export const leasesPrefix = '/registry/leases/';

/** A restore leaves these keys alone, because they record which parts of the cluster are running now. */
const alwaysCurrent: readonly RegExp[] = [
  /^\/registry\/(masterleases\/|create-fence$)/,
  /^\/registry\/leases\/(kube-node-lease|kube-system)\//,
  /^\/registry\/(services\/endpoints|endpointslices)\/default\/kubernetes$/,
];

/** True for the heartbeats of the cluster's own components. */
export const isHeartbeatKey = (key: string): boolean => alwaysCurrent.some((pattern) => pattern.test(key));

/** Decodes a stored object. Undefined if the value is encrypted. */
function objectOf({ value }: StoredValue): StoredObject | undefined {
  try {
    if (hasProtobufPrefix(value)) return decodeObject(value);
    return JSON.parse(new TextDecoder().decode(value)) as StoredObject;
  } catch {
    return undefined;
  }
}

const containersOf = ({ containerStatuses, initContainerStatuses, ephemeralContainerStatuses }: PodStatus): unknown =>
  [containerStatuses, initContainerStatuses, ephemeralContainerStatuses].map((list) =>
    list?.map(({ name, containerID, restartCount, state }) => [
      name,
      containerID,
      restartCount,
      Object.keys(state ?? {}),
    ]),
  );

/** True if the pod's current containers differ from those in the snapshot, so that the kubelet must replace them. */
function hasOtherContainers({ spec: nowSpec, status: now = {} }: Pod, { spec, status: before = {} }: Pod): boolean {
  return (
    nowSpec?.nodeName !== spec?.nodeName ||
    now.phase !== before.phase ||
    !isDeepStrictEqual(containersOf(now), containersOf(before))
  );
}

/** The fields on which a kubelet or the scheduler begins to act before the pod's containers change. */
const ordersOf = ({ spec, status }: Pod): unknown => [
  spec?.activeDeadlineSeconds,
  spec?.containers.map(({ image }) => image),
  status?.nominatedNodeName,
];

const failuresOf = ({ status }: Job): unknown => [status?.failed, status?.uncountedTerminatedPods?.failed];

/**
 * True if the object must be deleted and created again: its uid differs, it is being deleted, it is a pod whose
 * containers or orders differ, or a Job whose failures differ. A plain update would not make controllers and
 * kubelets clean up after the current object, or forget its backoff.
 */
function mustRecreate(key: string, now: StoredValue, before: StoredValue): boolean {
  const current = objectOf(now);
  const wanted = objectOf(before);
  if (current === undefined || wanted === undefined) return false;
  return (
    current.metadata?.uid !== wanted.metadata?.uid ||
    (current.metadata?.deletionTimestamp !== undefined && wanted.metadata?.deletionTimestamp === undefined) ||
    (key.startsWith(podsPrefix) && hasOtherContainers(current, wanted)) ||
    (key.startsWith(podsPrefix) && !isDeepStrictEqual(ordersOf(current), ordersOf(wanted))) ||
    (key.startsWith(jobsPrefix) && !isDeepStrictEqual(failuresOf(current as Job), failuresOf(wanted as Job)))
  );
}

/** Returns the node without the parts that heartbeats change: the status, and managedFields (for its timestamps). */
const withoutReports = (node: StoredObject): StoredObject => ({
  ...node,
  metadata: { ...node.metadata, managedFields: undefined },
  status: undefined,
});

/**
 * Returns the snapshot's node with the status that its kubelet reports now. Undefined if the node has changed only
 * through heartbeats, and so needs no write.
 */
function nodeWithStatus(now: StoredValue, before: StoredValue): StoredValue | undefined {
  const current = objectOf(now);
  const wanted = objectOf(before);
  if (current === undefined || wanted === undefined) return before;
  if (isDeepStrictEqual(withoutReports(current), withoutReports(wanted))) return undefined;
  return { ...before, value: Buffer.from(JSON.stringify({ ...wanted, status: current.status })) };
}

/**
 * Returns a pod that is created again. Its real containers are gone, so it is not ready until its kubelet has started
 * new ones. Simulated containers continue.
 */
function returnedPod(stored: StoredValue): Uint8Array {
  const pod = objectOf(stored);
  const isReal = ({ containerID }: ContainerStatus): boolean =>
    containerID !== undefined && !isOfSimulatedRuntime(containerID);
  if (!pod?.status?.containerStatuses?.some(isReal)) return stored.value;
  for (const each of pod.status.conditions ?? []) if (/^(Containers)?Ready$/.test(each.type)) each.status = 'False';
  for (const each of pod.status.containerStatuses) each.ready = false;
  return Buffer.from(JSON.stringify(pod));
}

const isEqual = (a: StoredValue, b: StoredValue): boolean => Buffer.compare(a.value, b.value) === 0;

/** Returns the uids of the owners of the pods that the restore removes or creates. */
function ownersOfOtherPods(now: StoredState, snapshot: StoredState): Set<string | undefined> {
  const others = [...new Map([...now, ...snapshot])].filter(([key, pod]) => {
    if (!key.startsWith(podsPrefix)) return false;
    const current = now.get(key);
    return !current || !snapshot.has(key) || (!isEqual(current, pod) && mustRecreate(key, current, pod));
  });
  return new Set(others.flatMap(([, pod]) => objectOf(pod)?.metadata?.ownerReferences?.map(({ uid }) => uid) ?? []));
}

/**
 * Returns the writes that turn the current objects into those of the snapshot:
 *
 *     only in the snapshot                        written, with its old uid
 *     only in the current state                   removed
 *     changed                                     written
 *     created again, being deleted, or a pod      removed, then written
 *     or Job that has run differently
 *     an autoscaler, or a Job or DaemonSet        the same, as its controller remembers recommendations or failures
 *     whose pods are removed or created
 *
 * Heartbeats (Leases and node status) are not rolled back.
 */
export function planRestore(now: StoredState, snapshot: StoredState): RestorePlan {
  const removed = [...now.keys()].filter((key) => !snapshot.has(key) && !isHeartbeatKey(key));
  const written: { key: string; value: Uint8Array; expires: boolean }[] = [];
  const owners = ownersOfOtherPods(now, snapshot);
  for (const [key, before] of snapshot) {
    if (isHeartbeatKey(key)) continue;
    const current = now.get(key);
    const hasBackoff = key.startsWith(jobsPrefix) || key.startsWith(daemonSetsPrefix);
    const isRemembered = hasBackoff ? owners.has(objectOf(before)?.metadata?.uid) : key.startsWith(autoscalersPrefix);
    if (current !== undefined && !isRemembered && (isEqual(current, before) || key.startsWith(leasesPrefix))) continue;
    const wanted = current && key.startsWith(nodesPrefix) ? nodeWithStatus(current, before) : before;
    if (wanted === undefined) continue;
    const isCreated = current === undefined || isRemembered || mustRecreate(key, current, before);
    if (current !== undefined && isCreated) removed.push(key);
    // a pod that an earlier restore has brought back may still wait for its containers
    const hasReturned = key.startsWith(podsPrefix) && (isCreated || !isReady(objectOf(current) ?? {}));
    const value = hasReturned ? returnedPod(wanted) : wanted.value;
    written.push({ key, value, expires: before.lease !== '0' });
  }
  return { removed, written };
}
