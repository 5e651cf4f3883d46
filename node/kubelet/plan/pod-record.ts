import { isDeepStrictEqual } from 'node:util';
import { allContainers } from '../../../api/pods/containers.ts';
import type { Pod, PodStatus, ResourceRequirements } from '../../../api/types/core-v1.ts';
import type { BackoffEntry, Retry } from './restart-backoff.ts';

/**
 * Why a resize waits: it can never fit this node (Infeasible), the node lacks free resources now (Deferred), or a
 * container uses more memory than its new limit or the runtime refuses the change (Error).
 */
export interface ResizePending {
  readonly reason: 'Deferred' | 'Infeasible' | 'Error';
  readonly message: string;
}

export interface Waiting extends Retry {
  /** a reason such as `ErrImagePull` */
  readonly reason: string;
  readonly message: string;
  /** true if the image was absent at the last check */
  readonly lacksImage?: boolean;
}

/** A failure that no container status shows, such as rejection at admission. */
export interface Failure {
  readonly reason: string;
  readonly message: string;
  /** set if the node ended the pod: the upper limit for its containers' grace period */
  readonly graceMs?: number;
  /** true if the pod is not at fault. It gets the condition DisruptionTarget, so a Job can ignore the failure */
  readonly isDisruption?: boolean;
}

export const deadlineExceeded: Failure = {
  reason: 'DeadlineExceeded',
  message: 'Pod was active on the node longer than the specified deadline',
};

export interface ProbeResults {
  readonly started: boolean;
  readonly ready: boolean;
  readonly live: boolean;
}

/**
 * The kubelet's in-memory state of a pod, which neither the API server nor the runtime stores. It is lost on restart.
 * Its times use the `elapsedMs` clock.
 */
export interface PodRecord {
  readonly uid: string;
  /** the latest version from the API server; undefined for a pod that only the runtime knows */
  pod: Pod | undefined;
  /** the latest computed status, which the API server may not have yet */
  status?: PodStatus;
  /** the uid of the API object that receives the status: the pod itself or a static pod's mirror; '' if none */
  reportedAs: string;
  /** true if the API server no longer has the pod */
  deleted: boolean;
  /**
   * set if the pod reappeared with its old uid, for example after a snapshot restore. The pod starts again once its old
   * instance is cleaned up
   */
  returned: Pod | undefined;
  /** aborts when the pod is deleted or disrupted, or the kubelet stops, so that nothing more is started for it */
  readonly termination: AbortController;
  /** true if a user has changed the pod since its volumes were refreshed */
  isEdited: boolean;
  /** the refreshes of its volumes that are under way */
  readonly refreshes: Set<Promise<void>>;
  /** the containers that the runtime listed last time */
  containerIds: readonly string[];
  admitted: boolean;
  failure: Failure | undefined;
  startTime: string | undefined;
  /** the waiting containers by name */
  readonly waiting: Map<string, Waiting>;
  readonly restarts: Map<string, BackoffEntry>;
  readonly pulls: Map<string, BackoffEntry>;
  /**
   * the grace period deadlines of stopping containers, by id.
   * Infinity means that the stop failed and must be repeated
   */
  readonly stopping: Map<string, number>;
  /** the error messages of failed postStart hooks, by container id */
  readonly hookFailures: Map<string, string>;
  /** the ids of containers whose postStart hook still runs or has failed. They are neither probed nor ready */
  readonly startHooks: Set<string>;
  /** the ids of containers that the kubelet stopped and must restart, whatever their exit code */
  readonly replaced: Set<string>;
  /** the requests and limits that are in effect for each container, by container id */
  readonly resources: Map<string, ResourceRequirements>;
  /** the pod-level resources that are in effect for each container, by container id */
  readonly podResources: Map<string, ResourceRequirements>;
  /** the last version of the pod whose resources the node has granted; undefined before its admission */
  allocated?: Pod;
  /** the last granted version whose memory limits were also above the usage. Cgroups get only its resources */
  checked?: Pod;
  /** set if the runtime has refused to resize a container */
  resizeFailure?: ResizePending & Retry;
  /** why a requested resize has not been applied yet */
  resizePending: ResizePending | undefined;
  resizeWaitsSinceMs?: number;
  /** the paths on this host of the mounted volumes, by name */
  volumes: ReadonlyMap<string, string>;
  /** the supplemental group ids from the annotations of the pod's persistent volumes */
  readonly volumeGroups: Set<number>;
  /** set if a volume could not be mounted. The retry delay grows with each failure */
  mountFailure: { readonly retryAtMs: number; readonly delayMs: number } | undefined;
  sandboxFailure: Retry | undefined;
  /** set if the pod is simulated because its images are missing; holds the explanation */
  simulatedBecause: string | undefined;
  /** true if a simulated pod's images have become available, so the pod must restart with real containers */
  startsAnew: boolean;
  /** the ids of stopped sandboxes, whose network the runtime has already torn down */
  readonly stoppedSandboxes: Set<string>;
  /** the grace period deadline of a terminating pod */
  endsAtMs: number | undefined;
  /** true if the pod has terminated and will not restart */
  finished: boolean;
  /** true if the pod has finished, and its CSI volumes are unmounted */
  isUnmounted: boolean;
}

export const newRecord = (uid: string): PodRecord => ({
  uid,
  pod: undefined,
  reportedAs: uid,
  deleted: false,
  returned: undefined,
  termination: new AbortController(),
  isEdited: false,
  refreshes: new Set(),
  containerIds: [],
  admitted: false,
  failure: undefined,
  startTime: undefined,
  waiting: new Map(),
  restarts: new Map(),
  pulls: new Map(),
  stopping: new Map(),
  hookFailures: new Map(),
  startHooks: new Set(),
  replaced: new Set(),
  resources: new Map(),
  podResources: new Map(),
  resizePending: undefined,
  volumes: new Map(),
  volumeGroups: new Set(),
  mountFailure: undefined,
  sandboxFailure: undefined,
  simulatedBecause: undefined,
  startsAnew: false,
  stoppedSandboxes: new Set(),
  endsAtMs: undefined,
  finished: false,
  isUnmounted: false,
});

/**
 * Sets `isEdited` if the pod's labels, annotations or generation differ from its last version. Also ends the back-off
 * of each container whose image has changed, and the crash back-off of each resized container.
 */
export function noteEdits(record: PodRecord, pod: Pod): void {
  if (record.pod === undefined) return;
  const edits = ({ metadata }: Pod) => [metadata?.labels, metadata?.annotations, metadata?.generation];
  record.isEdited ||= !isDeepStrictEqual(edits(record.pod), edits(pod));
  const before = allContainers(record.pod);
  for (const { name, image, resources } of allContainers(pod)) {
    const old = before.find((each) => each.name === name);
    if (!isDeepStrictEqual(old?.resources, resources)) record.restarts.delete(name);
    if (old?.image === image) continue;
    for (const known of [record.waiting, record.pulls, record.restarts]) known.delete(name);
  }
}

/** Drops the entries of a removed container, which would otherwise pile up in a crash loop. */
export function forgetContainer(record: PodRecord, id: string): void {
  const { stopping, hookFailures, startHooks, replaced, resources, podResources } = record;
  for (const known of [stopping, hookFailures, startHooks, replaced, resources, podResources]) known.delete(id);
}
