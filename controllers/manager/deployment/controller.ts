import { isPodFinished } from '../../../api/pods/pod-phase.ts';
import type { Deployment, ReplicaSet } from '../../../api/types/apps-v1.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { matcherOfSelector, type LabelMatcher } from '../../../api/meta/labels.ts';
import { rfc3339, type Clock } from '../../../base/clock.ts';
import { StoredTimes } from '../../../base/time/stored-times.ts';
import { deployments, pods, replicaSets } from '../../../client/resources.ts';
import { keyOf, type Informer, type ResourceClient } from '../../../client/types.ts';
import type { Requeue } from '../../../client/work-queue.ts';
import { claimObjects } from '../claim.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { Owners } from '../owners.ts';
import { reconciler } from '../reconciler.ts';
import { sameStatus } from '../same-status.ts';
import { changed, watch } from '../watch.ts';
import { WrittenVersions } from '../written-versions.ts';
import { isRollingUpdate, replicasOf } from './fenceposts.ts';
import { isScalingEvent, oldestFirst, planNewSet, planOldSets, planScale, type Resize } from './plan.ts';
import { RevisionWriter } from './revision-writer.ts';
import { calculateStatus, isComplete, pausedCondition, rolloutStatus, untilTimeoutMs, type Now } from './status.ts';
import { sameTemplate } from './template-hash.ts';

const matcherOf = ({ spec }: Deployment): LabelMatcher => matcherOfSelector(spec?.selector);

/** Rolls out the pods of Deployments through ReplicaSets, one for each template. */
export function deploymentController(context: ControllerContext): Controller {
  const rollouts = new Rollouts(context);
  return reconciler(context, {
    name: 'deployment',
    for: deployments,
    owns: [replicaSets],
    matcherOf,
    watches: [
      watch(pods, {
        on: ['updated', 'deleted'],
        when: changed(isPodFinished),
        wakes: (pod) => rollouts.waitingFor(pod),
      }),
    ],
    reconcile: (deployment) => rollouts.sync(deployment),
    forget: (key) => rollouts.forget(key),
  });
}

/** A Deployment with its ReplicaSets during a sync. */
interface Rollout {
  readonly deployment: Deployment;
  readonly newSet: ReplicaSet | undefined;
  readonly old: ReplicaSet[];
}

class Rollouts {
  readonly #times: StoredTimes;
  readonly #clock: Clock;
  readonly #sets: Informer<ReplicaSet>;
  readonly #pods: Informer<Pod>;
  readonly #setOwners: Owners<Deployment>;
  readonly #podOwners: Owners<ReplicaSet>;
  readonly #deploymentClient: ResourceClient<Deployment>;
  readonly #setClient: ResourceClient<ReplicaSet>;
  readonly #writer: RevisionWriter;
  readonly #written = new WrittenVersions();

  constructor({ client, clock, informers, recorder }: ControllerContext) {
    this.#clock = clock;
    this.#times = new StoredTimes(clock);
    this.#sets = informers.informer(replicaSets);
    this.#pods = informers.informer(pods);
    this.#setOwners = new Owners(informers.informer(deployments));
    this.#podOwners = new Owners(this.#sets);
    this.#deploymentClient = client.resource(deployments);
    this.#setClient = client.resource(replicaSets);
    this.#writer = new RevisionWriter({
      deployments: this.#deploymentClient,
      sets: this.#setClient,
      recorder: recorder('deployment-controller'),
      written: this.#written,
      now: () => this.#now(),
    });
    this.#sets.addHandlers({ deleted: (set) => this.#written.forget(keyOf(set)) });
  }

  forget(key: string): void {
    this.#times.forget(key);
    this.#writer.writtenDeployments.forget(key);
  }

  #now(): Now {
    const ms = this.#clock.nowMs();
    return { ms, text: rfc3339(ms) };
  }

  /** Returns the key of the pod's Deployment if it uses Recreate, the only strategy that waits for pods to end. */
  waitingFor(pod: Pod): string | undefined {
    const set = this.#podOwners.of(pod);
    const deployment = set && this.#setOwners.of(set);
    return deployment && !isRollingUpdate(deployment) ? keyOf(deployment) : undefined;
  }

  async sync(deployment: Deployment): Promise<Requeue> {
    if (this.#writer.writtenDeployments.isStale(deployment)) return undefined;
    const rollout = await this.#observe(deployment);
    // The cache does not show our last write yet. The watch event for that write will enqueue the Deployment again.
    if (all(rollout).some((set) => this.#written.isStale(set))) return undefined;
    if (deployment.metadata?.deletionTimestamp) return this.#writeCounts(rollout);
    const current = await this.#notePause(rollout);
    if (current.deployment.spec?.paused) return this.#scale(current, true);
    if (isScalingEvent(current.deployment, all(current))) return this.#scale(current, false);
    return isRollingUpdate(current.deployment) ? this.#roll(current) : this.#recreate(current);
  }

  async #observe(deployment: Deployment): Promise<Rollout> {
    const sets = await claimObjects({
      owner: deployment,
      ownerResource: this.#deploymentClient,
      matcher: matcherOf(deployment),
      candidates: this.#sets.lister.list(deployment.metadata?.namespace),
      resource: this.#setClient,
    });
    // If two ReplicaSets have the current template, always take the older one.
    const newSet = [...sets]
      .sort(oldestFirst)
      .find((set) => sameTemplate(set.spec?.template, deployment.spec?.template));
    return { deployment, newSet, old: sets.filter((set) => set !== newSet) };
  }

  async #notePause(rollout: Rollout): Promise<Rollout> {
    const condition = pausedCondition(rollout.deployment);
    if (!condition) return rollout;
    return { ...rollout, deployment: await this.#writer.setCondition(rollout.deployment, condition) };
  }

  /** Handles a change of `spec.replicas`, even while the Deployment is paused. */
  async #scale(observed: Rollout, isPaused: boolean): Promise<Requeue> {
    const rollout = observed.newSet ? await this.#currentSet(observed) : observed;
    const resized = await this.#resize(rollout, planScale(rollout.deployment, rollout.newSet, rollout.old));
    if (isPaused) await this.#writer.cleanup(rollout.deployment, resized.old);
    return this.#writeCounts(resized);
  }

  async #roll(observed: Rollout): Promise<Requeue> {
    const rollout = await this.#currentSet(observed);
    const grow = rollout.newSet && planNewSet(rollout.deployment, rollout.newSet, rollout.old);
    // Take one step per sync. The watch events of that step trigger the next sync.
    if (grow) return this.#writeRollout(await this.#resize(rollout, [grow]));
    const shrink = planOldSets(rollout.deployment, rollout.newSet, rollout.old);
    if (shrink.length > 0) return this.#writeRollout(await this.#resize(rollout, shrink));
    return this.#finish(rollout);
  }

  async #recreate(found: Rollout): Promise<Requeue> {
    // A rollback gets its revision at once. A missing ReplicaSet is created only after the old pods have ended.
    const observed = found.newSet ? await this.#currentSet(found) : found;
    const shrink = observed.old.filter((set) => replicasOf(set) > 0).map((set) => ({ set, replicas: 0 }));
    if (shrink.length > 0) return this.#writeRollout(await this.#resize(observed, shrink));
    if (this.#oldPodsRun(observed.old)) return this.#writeRollout(observed);
    const rollout = observed.newSet ? observed : await this.#currentSet(observed);
    const grow = rollout.newSet && planNewSet(rollout.deployment, rollout.newSet, rollout.old);
    return this.#finish(grow ? await this.#resize(rollout, [grow]) : rollout);
  }

  #oldPodsRun(old: readonly ReplicaSet[]): boolean {
    return old.some((set) => {
      const remaining = this.#pods.lister.ownedBy(set.metadata?.uid ?? '');
      return (set.status?.replicas ?? 0) > 0 || remaining.some((pod) => !isPodFinished(pod));
    });
  }

  async #finish(rollout: Rollout): Promise<Requeue> {
    if (isComplete(rollout.deployment, rollout.deployment.status ?? {})) {
      await this.#writer.cleanup(rollout.deployment, rollout.old);
    }
    return this.#writeRollout(rollout);
  }

  /**
   * Creates the current template's ReplicaSet if it is missing. Sets the current revision number on both that
   * ReplicaSet and the Deployment.
   */
  async #currentSet({ deployment, newSet, old }: Rollout): Promise<Rollout> {
    return { ...(await this.#writer.ensure(deployment, newSet, old)), old };
  }

  async #resize(rollout: Rollout, resizes: readonly Resize[]): Promise<Rollout> {
    let { newSet, old } = rollout;
    for (const resize of resizes) {
      const updated = await this.#writer.resize(rollout.deployment, resize);
      if (resize.set === newSet) newSet = updated;
      else old = old.map((set) => (set === resize.set ? updated : set));
    }
    return { ...rollout, newSet, old };
  }

  async #writeCounts(rollout: Rollout): Promise<void> {
    const { deployment, newSet } = rollout;
    const status = calculateStatus(deployment, newSet, all(rollout), this.#now());
    if (!sameStatus(deployment.status, status)) await this.#writer.writeStatus(deployment, status);
  }

  async #writeRollout(rollout: Rollout): Promise<Requeue> {
    const { deployment, newSet } = rollout;
    const now = { ...this.#now(), correctTime: this.#times.of(keyOf(deployment)) };
    const status = rolloutStatus(deployment, newSet, all(rollout), now);
    if (!sameStatus(deployment.status, status)) {
      await this.#writer.writeStatus(deployment, status);
      return undefined;
    }
    // A stuck rollout causes no watch events, so check again after its progress deadline.
    const waitMs = untilTimeoutMs(deployment, now);
    return waitMs === undefined ? undefined : { requeueAfterMs: Math.max(0, waitMs) + 1_000 };
  }
}

const all = ({ newSet, old }: Rollout): ReplicaSet[] => (newSet ? [...old, newSet] : old);
