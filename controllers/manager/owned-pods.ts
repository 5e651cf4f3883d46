import pLimit from 'p-limit';
import type { LabelMatcher } from '../../api/meta/labels.ts';
import type { Pod } from '../../api/types/core-v1.ts';
import { elapsedMs } from '../../base/clock.ts';
import { isNamespaceTerminating, isNotFound, messageOf } from '../../client/api-errors.ts';
import type { EventRecorder } from '../../client/events.ts';
import { pods } from '../../client/resources.ts';
import { ApiError, controllerOf, keyOf } from '../../client/types.ts';
import type { Informer, KubeObject, ResourceClient, ResourceRef } from '../../client/types.ts';
import { claimObjects } from './claim.ts';
import type { ControllerContext } from './controller-context.ts';
import { Expectations } from './expectations.ts';
import { Owners } from './owners.ts';
import { nextRetry, untilRetryMs, type PodRetry } from './pod-retry.ts';
import { slowStart } from './slow-start.ts';
import type { Enqueue, Source } from './watch.ts';

/** the index of pods without a controller, by namespace */
const orphans = 'orphans';

/**
 * An owner's sync is delayed by 1 ms for every `podsPerMs` of its pods. The delay batches changes, which saves work
 * because each sync reads all of the owner's pods.
 */
const podsPerMs = 50;
const sizeDelayMsMax = 100;
/** The longest pause after a refused pod. It is the same as for a container that keeps crashing. */
const pauseMsMax = 5 * 60_000;

/** A node that refuses a pod may refuse its replacement too, so without a delay we would create pods at full speed. */
const isRefused = ({ status }: Pod): boolean =>
  status?.phase === 'Failed' && status.reason !== undefined && !status.containerStatuses;
const isRunning = ({ status }: Pod): boolean => status?.phase === 'Running';

/**
 * The maximum number of concurrent pod writes, across all owners.
 * An API server rejects requests when its queues are full, and the controller would wait a second before each retry.
 */
const requestsMax = 150;
const request = pLimit(requestsMax);

export interface OwnedPodsOptions<O extends KubeObject> {
  readonly ref: ResourceRef<O>;
  readonly recorder: EventRecorder;
  readonly matcherOf: (owner: O) => LabelMatcher;
  /** how long to delay an owner's sync after one of its pods changes, to batch changes; default 0 */
  readonly delayMs?: number;
  /** true if the controller delays the replacement of failed pods itself, so the pause after a refusal need not grow */
  readonly hasOwnBackoff?: boolean;
  /** added to adopted pods and removed from released ones */
  readonly finalizer?: string;
  /** builds the messages of Events; the default is the ReplicaSet controller's wording */
  readonly words?: (verb: 'Create' | 'Delete', owner: O, pod: string) => string;
}

export interface PodChanges {
  readonly succeeded: number;
  readonly error?: unknown;
}

/**
 * Manages the pods of one owner kind, such as ReplicaSets: enqueues an owner when its pods change, creates and deletes
 * pods, and tracks the writes that are not in the cache yet.
 */
export class OwnedPods<O extends KubeObject> implements Source {
  readonly #options: OwnedPodsOptions<O>;
  readonly #context: ControllerContext;
  readonly #owners: Owners<O>;
  readonly #pods: Informer<Pod>;
  readonly #ownerClient: ResourceClient<O>;
  readonly #podClient: ResourceClient<Pod>;
  readonly #expectations: Expectations;
  /** the number of pods that the last sync found, by owner */
  readonly #counts = new Map<string, number>();
  /** the pause after a node has refused a pod, by owner; it applies to one generation of the owner */
  readonly #pauses = new Map<string, PodRetry & { readonly generation?: number }>();
  #enqueue: Enqueue = () => {};

  constructor(context: ControllerContext, options: OwnedPodsOptions<O>) {
    this.#options = options;
    this.#context = context;
    this.#owners = new Owners(context.informers.informer(options.ref), options.matcherOf);
    this.#pods = context.informers.informer(pods);
    this.#pods.addIndex(orphans, (pod) => (controllerOf(pod) === undefined ? [pod.metadata?.namespace ?? ''] : []));
    this.#ownerClient = context.client.resource(options.ref);
    this.#podClient = context.client.resource(pods);
    this.#expectations = new Expectations(context.clock);
  }

  subscribe(enqueue: Enqueue): void {
    this.#enqueue = enqueue;
    const wake = (owner: O): void => enqueue(keyOf(owner), this.#delayMsOf(keyOf(owner)));
    const deleted = (pod: Pod): void => {
      const owner = this.ownerOf(pod);
      if (!owner) return;
      this.#expectations.deletionObserved(keyOf(owner), pod.metadata?.uid ?? '');
      // We delete no pods during a pause. A user who deletes one expects a replacement, so end the pause, but keep
      // its length for the next one.
      const pause = this.#options.hasOwnBackoff ? undefined : this.#pauses.get(keyOf(owner));
      if (pause)
        this.#pauses.set(keyOf(owner), {
          ...pause,
          atMs: Math.min(pause.atMs, elapsedMs(this.#context.clock) - pause.delayMs),
        });
      wake(owner);
    };
    // A terminating pod counts as deleted, so that its replacement does not wait for the grace period.
    const isLeaving = ({ metadata }: Pod): boolean => metadata?.deletionTimestamp !== undefined;
    this.#pods.addHandlers({
      added: (pod) => {
        if (isLeaving(pod)) return deleted(pod);
        const owner = this.ownerOf(pod);
        if (owner) this.#expectations.creationObserved(keyOf(owner));
        this.#owners.concernedBy(pod).forEach(wake);
      },
      updated: (before, pod) => {
        if (isLeaving(pod)) return deleted(pod);
        const owner = pod.status?.phase === before.status?.phase ? undefined : this.ownerOf(pod);
        if (owner && (isRunning(pod) || isRunning(before))) this.#pauses.delete(keyOf(owner));
        if (owner && isRefused(pod)) this.#pause(owner);
        this.#owners.concernedBy(pod, before).forEach(wake);
      },
      deleted,
    });
  }

  takeOverdue(): string[] {
    return this.#expectations.takeOverdue();
  }

  #pause(owner: O): void {
    const nowMs = elapsedMs(this.#context.clock);
    const last = this.#options.hasOwnBackoff ? undefined : this.#pauseOf(owner);
    // pods that are refused together count as one failure
    if (untilRetryMs(last, nowMs) > 0) return;
    this.#pauses.set(keyOf(owner), { generation: owner.metadata?.generation, ...nextRetry(last, nowMs, pauseMsMax) });
  }

  #pauseOf(owner: O): PodRetry | undefined {
    const pause = this.#pauses.get(keyOf(owner));
    return pause?.generation === owner.metadata?.generation ? pause : undefined;
  }

  #delayMsOf(key: string): number {
    const sizeMs = Math.min(sizeDelayMsMax, Math.floor((this.#counts.get(key) ?? 0) / podsPerMs));
    return Math.max(sizeMs, this.#options.delayMs ?? 0);
  }

  /** False while the cache does not show our last creations and deletions. A sync now would repeat them. */
  isCurrent(owner: O): boolean {
    return this.#expectations.satisfied(keyOf(owner));
  }

  /** Like `isCurrent`, but also false for a while after a node has refused a pod. The owner is then enqueued again. */
  mayManage(owner: O): boolean {
    const pauseMs = untilRetryMs(this.#pauseOf(owner), elapsedMs(this.#context.clock));
    if (pauseMs > 0) this.wakeAfter(owner, pauseMs);
    return pauseMs <= 0 && this.isCurrent(owner);
  }

  /**
   * Syncs the owner again after `delayMs`, if that is defined. Unlike a returned `Requeue`, this also holds if the sync
   * then fails, so a quota that refuses a pod does not delay a deadline.
   */
  wakeAfter(owner: O, delayMs: number | undefined): void {
    if (delayMs !== undefined) this.#enqueue(keyOf(owner), delayMs);
  }

  /** True if this controller has deleted the pod, but the cache does not show that yet. */
  isDeleted(key: string, { metadata }: Pod): boolean {
    return this.#expectations.awaitsDeletion(key, metadata?.uid ?? '');
  }

  forget(key: string): void {
    this.#expectations.forget(key);
    this.#counts.delete(key);
    this.#pauses.delete(key);
  }

  ownerOf(pod: Pod): O | undefined {
    return this.#owners.of(pod);
  }

  /** Returns the owner's pods. It adopts matching orphans and releases pods that no longer match. */
  claim(owner: O, mayClaim: (pod: Pod) => boolean = () => true): Promise<Pod[]> {
    const { uid = '', namespace = '' } = owner.metadata ?? {};
    const { lister } = this.#pods;
    const candidates = [...lister.ownedBy(uid), ...lister.byIndex(orphans, namespace)].filter(mayClaim);
    this.#counts.set(keyOf(owner), candidates.length);
    return claimObjects({
      owner,
      ownerResource: this.#ownerClient,
      matcher: this.#options.matcherOf(owner),
      candidates,
      resource: this.#podClient,
      finalizer: this.#options.finalizer,
    });
  }

  /** Creates and deletes pods, and then throws the first error. So a refused write of one kind blocks no other. */
  async change(owner: O, wanted: readonly Pod[], doomed: readonly Pod[]): Promise<void> {
    // Create first, because `create` resets the expectations, while `delete` adds to them.
    const created = await this.create(owner, wanted);
    const deleted = await this.delete(owner, doomed);
    const error = created.error ?? deleted.error;
    if (error !== undefined) throw error;
  }

  async create(owner: O, wanted: readonly Pod[]): Promise<PodChanges> {
    const key = keyOf(owner);
    this.#expectations.expect(key, wanted.length);
    const result = await slowStart(wanted.length, async (i) => {
      try {
        const pod = await request(() => this.#podClient.create(wanted[i] as Pod));
        this.#succeeded(owner, 'Create', pod);
      } catch (error) {
        // Report only errors that the API server returned. Other errors, such as a closed connection, may just mean
        // that this controller manager lost its leadership.
        if (error instanceof ApiError && !isNamespaceTerminating(error))
          this.#failed(owner, 'Create', wanted[i] as Pod, error);
        throw error;
      }
    });
    // The informer will never show pods that were not created, so do not wait for them.
    const missing = wanted.length - result.succeeded;
    if (missing > 0) {
      this.#expectations.creationObserved(key, missing);
      this.#context.log.debug({ key, missing, error: messageOf(result.error) }, 'could not create all pods');
    }
    return isNamespaceTerminating(result.error) ? { succeeded: result.succeeded } : result;
  }

  /** Deletes pods; missing ones count as deleted. `prepare` runs before each deletion. */
  async delete(
    owner: O,
    doomed: readonly Pod[],
    prepare?: (pod: Pod) => Promise<unknown>,
  ): Promise<PodChanges & { readonly deleted: readonly Pod[] }> {
    const key = keyOf(owner);
    const uids = doomed.map((pod) => pod.metadata?.uid ?? '');
    this.#expectations.expectDeletions(key, uids);
    let firstError: unknown;
    const deleted: Pod[] = [];
    await Promise.all(
      doomed.map(async (pod) => {
        const { name = '', namespace, uid = '' } = pod.metadata ?? {};
        try {
          await prepare?.(pod);
          await request(() => this.#podClient.delete(name, namespace, { preconditions: { uid } }));
          this.#succeeded(owner, 'Delete', pod);
        } catch (error) {
          this.#expectations.deletionObserved(key, uid);
          if (!isNotFound(error)) {
            firstError ??= error;
            this.#failed(owner, 'Delete', pod, error);
            return;
          }
        }
        deleted.push(pod);
      }),
    );
    return { succeeded: deleted.length, deleted, error: firstError };
  }

  #succeeded(owner: O, verb: 'Create' | 'Delete', pod: Pod): void {
    const { ref, recorder, words } = this.#options;
    const name = pod.metadata?.name ?? '';
    const message = words ? `${words(verb, owner, name)} successful` : `${verb}d pod: ${name}`;
    recorder.event(ref, owner, 'Normal', `Successful${verb}`, message);
  }

  #failed(owner: O, verb: 'Create' | 'Delete', pod: Pod, error: unknown): void {
    const { ref, recorder, words } = this.#options;
    const why = messageOf(error);
    const message = words
      ? `${words(verb, owner, pod.metadata?.name ?? '')} failed error: ${why}`
      : `Error ${verb === 'Create' ? 'creating' : 'deleting'}: ${why}`;
    recorder.event(ref, owner, 'Warning', `Failed${verb}`, message);
  }
}
