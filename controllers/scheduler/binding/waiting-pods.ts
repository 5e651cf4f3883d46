import type { Pod } from '../../../api/types/core-v1.ts';
import type { PodGroup } from '../../../api/types/scheduling-v1beta1.ts';
import type { Clock } from '../../../base/clock.ts';
import { isWarningDue } from '../../../base/is-warning-due.ts';
import type { Lister } from '../../../client/types.ts';
import type { ClusterCache } from '../cache/cluster-cache.ts';
import { groupKeyOf, isGroupReady } from '../cache/pod-groups.ts';
import { changesDecision, type RequeueOptions, type SchedulingQueue } from '../scheduling-queue.ts';

export interface WaitingPodsOptions {
  readonly queue: SchedulingQueue;
  readonly cache: ClusterCache;
  readonly groups: Lister<PodGroup>;
  readonly clock: Clock;
}

/** Pods without a node. A pod group is queued as a whole once `isGroupReady` is true; other pods are queued singly. */
export class WaitingPods {
  readonly #options: WaitingPodsOptions;
  /** group key → pod uid → waiting pod, in the order of arrival; includes pods that are being bound */
  readonly #members = new Map<string, Map<string, Pod>>();
  /** the number of errors of each waiting pod, by uid */
  readonly #failures = new Map<string, number>();

  constructor(options: WaitingPodsOptions) {
    this.#options = options;
  }

  set(pod: Pod): void {
    const { queue, clock } = this.#options;
    const key = groupKeyOf(pod);
    if (key === undefined) {
      queue.set(pod, clock.monotonicMs());
      return;
    }
    const uid = pod.metadata?.uid ?? '';
    const members = this.#members.get(key) ?? new Map<string, Pod>();
    const before = members.get(uid);
    this.#members.set(key, members.set(uid, pod));
    this.follow(key, { hasNews: before === undefined || changesDecision(before, pod) });
  }

  has(pod: Pod): boolean {
    const uid = pod.metadata?.uid ?? '';
    const key = groupKeyOf(pod);
    return key === undefined ? this.#options.queue.has(uid) : this.#members.get(key)?.has(uid) === true;
  }

  /** Counts an error of the pod. Returns true if the error should be logged, which happens less and less often. */
  countFailure(pod: Pod): boolean {
    const uid = pod.metadata?.uid ?? '';
    const failures = (this.#failures.get(uid) ?? 0) + 1;
    if (this.has(pod)) this.#failures.set(uid, failures);
    return isWarningDue(failures);
  }

  remove(pod: Pod): void {
    const uid = pod.metadata?.uid ?? '';
    this.#failures.delete(uid);
    const key = groupKeyOf(pod);
    if (key === undefined) {
      this.#options.queue.remove(uid);
      return;
    }
    const members = this.#members.get(key);
    members?.delete(uid);
    if (members?.size === 0) this.#members.delete(key);
    this.follow(key);
  }

  /** Requeues a pod that could not be bound, with a backoff. */
  retry(pod: Pod): void {
    const { queue, clock } = this.#options;
    const key = groupKeyOf(pod);
    if (key === undefined) queue.retry(pod.metadata?.uid ?? '', clock.monotonicMs());
    else this.follow(key, { hasFailed: true });
  }

  /** Returns the pods of a group that have no node yet, in the order of their arrival. */
  inGroup(key: string): Pod[] {
    const { cache } = this.#options;
    return [...(this.#members.get(key)?.values() ?? [])].filter(
      ({ metadata }) => !cache.isAssumed(metadata?.uid ?? ''),
    );
  }

  /**
   * Queues the group if it is ready, and otherwise removes it from the queue.
   * Call it when a group or one of its pods has changed.
   */
  follow(key: string, news?: RequeueOptions): void {
    const { queue, cache, groups, clock } = this.#options;
    const [namespace = '', name = ''] = key.split('/');
    const group = groups.get(name, namespace);
    if (group === undefined) return;
    if (!isGroupReady(group, this.inGroup(key), cache.scheduledIn(key).length)) {
      queue.remove(group.metadata?.uid ?? '');
    } else queue.set(group, clock.monotonicMs(), news);
  }
}
