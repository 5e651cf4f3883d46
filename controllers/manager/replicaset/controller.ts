import { isPodActive, isPodFinished } from '../../../api/pods/pod-phase.ts';
import type { ReplicaSetStatus } from '../../../api/types/apps-v1.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { rfc3339, type Clock } from '../../../base/clock.ts';
import type { CorrectTime } from '../../../base/time/stored-times.ts';
import { ifFound, messageOf } from '../../../client/api-errors.ts';
import { overwriteStatus, retryOnConflict } from '../../../client/conflicts.ts';
import { pods } from '../../../client/resources.ts';
import { controllerOf, keyOf, type Lister, type ResourceClient } from '../../../client/types.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { OwnedPods } from '../owned-pods.ts';
import { podFromTemplate } from '../pod-from-template.ts';
import { untilAvailableMs } from '../pod-state.ts';
import { reconciler } from '../reconciler.ts';
import { sameStatus } from '../same-status.ts';
import { planReplicas, replicaSetStatus, type ReplicaPlan, type SyncFailure } from './plan.ts';
import { replicaSetKind, replicationControllerKind, type ReplicaKind, type ReplicaOwner } from './replica-kinds.ts';

interface Outcome {
  readonly deleted?: readonly Pod[];
  readonly failure?: SyncFailure;
  readonly error?: unknown;
}

const failureOf = (reason: SyncFailure['reason'], error: unknown): Outcome =>
  error === undefined ? {} : { failure: { reason, message: messageOf(error) }, error };

/** Keeps the pods of each ReplicaSet at the desired number. */
export const replicaSetController = (context: ControllerContext): Controller =>
  replicaController(context, replicaSetKind);

/** Keeps the pods of each ReplicationController at the desired number. */
export const replicationControllerController = (context: ControllerContext): Controller =>
  replicaController(context, replicationControllerKind);

function replicaController(context: ControllerContext, kind: ReplicaKind): Controller {
  const { ref, queue: name, component, matcherOf } = kind;
  const owned = new OwnedPods(context, { ref, matcherOf, recorder: context.recorder(component) });
  const replicas = new Replicas(context, kind, owned);
  return reconciler(context, {
    name,
    for: ref,
    owns: [owned],
    reconcile: (set, key, _, correct) => replicas.sync(set, key, correct),
    forget: (key) => owned.forget(key),
  });
}

class Replicas {
  readonly #clock: Clock;
  readonly #kind: ReplicaKind;
  readonly #owned: OwnedPods<ReplicaOwner>;
  readonly #sets: Lister<ReplicaOwner>;
  readonly #pods: Lister<Pod>;
  readonly #setClient: ResourceClient<ReplicaOwner>;

  constructor({ client, clock, informers }: ControllerContext, kind: ReplicaKind, owned: OwnedPods<ReplicaOwner>) {
    this.#clock = clock;
    this.#kind = kind;
    this.#owned = owned;
    this.#sets = informers.informer(kind.ref).lister;
    this.#pods = informers.informer(pods).lister;
    this.#setClient = client.resource(kind.ref);
  }

  async sync(set: ReplicaOwner, key: string, correct: CorrectTime): Promise<void> {
    const mayManage = this.#owned.mayManage(set);
    let active = await this.#owned.claim(set, (pod) => isPodActive(pod) && !this.#owned.isDeleted(key, pod));
    let deleted: readonly Pod[] = [];
    let failure: SyncFailure | undefined;
    let error: unknown;
    if (mayManage && !set.metadata?.deletionTimestamp) {
      const plan = planReplicas(set, active, () => this.#related(set), this.#clock.nowMs());
      const outcome = await this.#execute(set, plan);
      ({ deleted = [], failure, error } = outcome);
      // Leave the pods that we just deleted out of the status. Otherwise a Deployment would count them as available and
      // delete too many other pods.
      if (deleted.length > 0) active = active.filter((pod) => !deleted.includes(pod));
    }
    const nowMs = this.#clock.nowMs();
    this.#owned.wakeAfter(set, untilAvailableMs(active, set.spec?.minReadySeconds, nowMs, correct));
    const status = replicaSetStatus(set, active, failure, nowMs, rfc3339(nowMs), correct);
    const terminatingReplicas = this.#kind.countsTerminating ? this.#countTerminating(set, deleted) : undefined;
    await this.#writeStatus(set, { ...status, terminatingReplicas });
    if (error !== undefined) throw error;
  }

  /** Counts terminating pods, including those that we have deleted but the cache still shows as active. */
  #countTerminating(set: ReplicaOwner, deleted: readonly Pod[]): number {
    const doomed = new Set(deleted);
    const isLeaving = (pod: Pod): boolean =>
      pod.metadata?.deletionTimestamp !== undefined || doomed.has(pod) || this.#owned.isDeleted(keyOf(set), pod);
    const own = this.#pods.ownedBy(set.metadata?.uid ?? '');
    return own.filter((pod) => !isPodFinished(pod) && isLeaving(pod)).length;
  }

  #related(set: ReplicaOwner): Pod[] {
    const owner = controllerOf(set);
    if (!owner) return [];
    const siblings = this.#sets.ownedBy(owner.uid);
    return siblings.flatMap((sibling) => this.#pods.ownedBy(sibling.metadata?.uid ?? '')).filter(isPodActive);
  }

  async #execute(set: ReplicaOwner, plan: ReplicaPlan): Promise<Outcome> {
    if (plan.action === 'none') return {};
    if (plan.action === 'delete') {
      const { deleted, error } = await this.#owned.delete(set, plan.pods);
      return { deleted, ...failureOf('FailedDelete', error) };
    }
    const pod = podFromTemplate(this.#kind.ref, set, set.spec?.template);
    const { error } = await this.#owned.create(set, Array<Pod>(plan.count).fill(pod));
    return failureOf('FailedCreate', error);
  }

  async #writeStatus(set: ReplicaOwner, status: ReplicaSetStatus): Promise<void> {
    if (sameStatus(set.status, status)) return;
    // Conflicts are common because Deployments scale their ReplicaSets. Scaling does not invalidate the pod counts.
    // Like Kubernetes, overwrite even a newer status, because the Deployment must learn of deleted pods at once.
    const write = (latest: ReplicaOwner): Promise<ReplicaOwner> =>
      latest === set
        ? this.#setClient.updateStatus({ ...set, status })
        : overwriteStatus(this.#setClient, latest, status);
    await ifFound(retryOnConflict(this.#setClient, set, write));
  }
}
