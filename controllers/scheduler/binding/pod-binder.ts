import type { Pod } from '../../../api/types/core-v1.ts';
import { type Clock, sleep } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import { isConflict, isDeclined, isNotFound, messageOf } from '../../../client/api-errors.ts';
import type { EventRecorder } from '../../../client/events.ts';
import { pods } from '../../../client/resources.ts';
import { keyOf, type KubeClient } from '../../../client/types.ts';
import { BackgroundWork } from '../background-work.ts';
import type { ClusterCache } from '../cache/cluster-cache.ts';
import type { Extender } from '../extender.ts';
import type { Nominations } from '../nominations.ts';
import type { PodInfo } from '../framework.ts';
import type { PodReports } from '../pod-reports.ts';
import type { Reservations } from '../reservations.ts';
import type { WaitingPods } from './waiting-pods.ts';

export interface PodBinderOptions {
  readonly client: KubeClient;
  readonly cache: ClusterCache;
  readonly nominations: Nominations;
  readonly waiting: WaitingPods;
  readonly extenders: readonly Extender[];
  readonly recorderOf: (pod: Pod) => EventRecorder;
  readonly reports: PodReports;
  readonly requests: BackgroundWork;
  readonly clock: Clock;
  readonly log: Log;
  /** called after the scheduler's cache has released the node resources that it had reserved for the pod */
  readonly onRoom: (pod: PodInfo) => void;
  /** called after the plugins have released the volumes and devices that they had reserved for a pod */
  readonly onUnreserved: () => void;
  /** called when a pod is requeued */
  readonly onRetry: () => void;
}

const rereadPauseMs = 500;

/** Binds pods to the nodes that the scheduler has chosen for them, as soon as their volumes and devices are ready. */
export class PodBinder {
  readonly #options: PodBinderOptions;
  /**
   * pods that wait for a plugin's `permit` step, for volumes or for devices.
   * They do not count toward the limit of concurrent requests, so they do not delay other pods
   */
  readonly #preparing = new BackgroundWork();
  /** the plugins' reservations for pods that are not bound yet, by uid */
  readonly #reserved = new Map<string, Reservations>();
  readonly #stopped = new AbortController();

  constructor(options: PodBinderOptions) {
    this.#options = options;
  }

  bind(pod: Pod, node: string, reserved: Reservations | undefined): void {
    const { requests, nominations } = this.#options;
    // the cache now counts the pod's requests against the node, so keeping its nomination would count them twice
    nominations.delete(pod.metadata?.uid ?? '');
    if (reserved === undefined) {
      requests.add(this.#bind(pod, node));
      return;
    }
    this.#reserved.set(pod.metadata?.uid ?? '', reserved);
    const ready = reserved.prepare().then(
      () => requests.add(this.#bind(pod, node)),
      (error: unknown) => this.#failed(pod, node, error, false),
    );
    this.#preparing.add(ready);
  }

  /** Cancels the pod's wait for permission, volumes or devices. False if the pod is not waiting for them. */
  cancelWait(uid: string, reason: string): boolean {
    return this.#reserved.get(uid)?.cancel(reason) ?? false;
  }

  /** Cancels the waits of the pods that were to run on this node, so that they are scheduled again. */
  nodeDeleted(name: string): void {
    for (const reserved of this.#reserved.values()) if (reserved.node === name) reserved.cancel('the node was deleted');
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    for (const reserved of this.#reserved.values()) reserved.cancel('the scheduler was stopped');
    await this.#preparing.below(1);
  }

  /** Commits the pod's reservations if the pod is bound, and releases them otherwise. */
  #endReservations(uid: string, isBound: boolean): void {
    const reserved = this.#reserved.get(uid);
    this.#reserved.delete(uid);
    if (isBound) reserved?.bound();
    else if (reserved) {
      this.#options.requests.add(reserved.unreserve());
      this.#options.onUnreserved();
    }
  }

  async #sendBinding(pod: Pod, node: string): Promise<void> {
    const { client, extenders, log } = this.#options;
    const { name = '', namespace = '', uid = '' } = pod.metadata ?? {};
    const binder = extenders.find((extender) => extender.settings.bindVerb !== undefined && extender.isFor(pod));
    if (binder) {
      try {
        await binder.bind(pod, node);
        return;
      } catch (error) {
        if (!binder.settings.ignorable) throw error;
        log.warn(
          { pod: keyOf(pod), error: messageOf(error) },
          'an extender could not bind the pod; binding it directly',
        );
      }
    }
    const target = { apiVersion: 'v1', kind: 'Node', name: node };
    const binding = { apiVersion: 'v1', kind: 'Binding', metadata: { name, namespace, uid }, target };
    await client.resource(pods).createSubresource(name, 'binding', binding, namespace);
  }

  /** Reads the pod's node, and waits for the API server if necessary. Rejects if the scheduler stops first. */
  async #storedNodeOf({ metadata }: Pod): Promise<string | undefined> {
    const { client, clock } = this.#options;
    for (;;) {
      try {
        const latest = await client.resource(pods).get(metadata?.name ?? '', metadata?.namespace);
        return latest.metadata?.uid === metadata?.uid ? latest.spec?.nodeName : undefined;
      } catch (error) {
        if (isDeclined(error)) return undefined;
      }
      await sleep(rereadPauseMs, clock, this.#stopped.signal);
    }
  }

  async #bind(pod: Pod, node: string): Promise<void> {
    const { waiting, recorderOf, log } = this.#options;
    const uid = pod.metadata?.uid ?? '';
    try {
      await this.#sendBinding(pod, node).catch(async (error: unknown) => {
        // If only the response was lost, the pod is bound and must keep its devices and its room on the node.
        if (isDeclined(error) || (await this.#storedNodeOf(pod)) !== node) throw error;
      });
      waiting.remove(pod);
      this.#endReservations(uid, true);
      log.debug({ pod: keyOf(pod), node }, 'bound');
      recorderOf(pod).event(pods, pod, 'Normal', 'Scheduled', `Successfully assigned ${keyOf(pod)} to ${node}`);
    } catch (error) {
      // Admission can answer 404 too, for example for a missing namespace. The pod then still exists.
      if (isNotFound(error) && error.status?.details?.kind === pods.resource) {
        this.#endReservations(uid, false);
        this.#releaseResources(uid);
        waiting.remove(pod); // the pod was deleted; the watch will confirm it
      } else {
        // After a conflict or a stop, the pod may be bound, so commit the reservations.
        // The watch will report whether the pod is bound or deleted.
        await this.#failed(pod, node, error, isConflict(error) || this.#stopped.signal.aborted);
      }
    }
  }

  /** Releases the pod's resources in the cache, and requeues the pods that were unschedulable for lack of resources. */
  #releaseResources(uid: string): void {
    const forgotten = this.#options.cache.forget(uid);
    if (forgotten) this.#options.onRoom(forgotten);
  }

  async #failed(pod: Pod, node: string, error: unknown, isBound: boolean): Promise<void> {
    const { waiting, reports, log, onRetry } = this.#options;
    const uid = pod.metadata?.uid ?? '';
    if (!isBound && waiting.has(pod) && !this.#stopped.signal.aborted) {
      const level = waiting.countFailure(pod) ? 'warn' : 'debug';
      log[level](
        { pod: keyOf(pod), node, error: messageOf(error) },
        'could not bind the pod to its node; trying again',
      );
      // report before the pod can be tried again, so that the condition cannot overwrite that of a later binding
      await reports.report(pod, 'SchedulerError', `binding rejected: ${messageOf(error)}`);
    }
    this.#endReservations(uid, isBound);
    this.#releaseResources(uid);
    waiting.retry(pod);
    onRetry();
  }
}
