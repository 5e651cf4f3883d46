import { matcherOfSelector } from '../../../api/meta/labels.ts';
import type { ControllerRevision, StatefulSet, StatefulSetStatus } from '../../../api/types/apps-v1.ts';
import type { PersistentVolumeClaim, Pod } from '../../../api/types/core-v1.ts';
import type { Clock } from '../../../base/clock.ts';
import type { CorrectTime } from '../../../base/time/stored-times.ts';
import { tryEach } from '../../../base/try-each.ts';
import { ifFound, isAlreadyExists, isConflict, messageOf } from '../../../client/api-errors.ts';
import { overwriteStatus } from '../../../client/conflicts.ts';
import type { EventRecorder } from '../../../client/events.ts';
import { persistentVolumeClaims, pods, statefulSets } from '../../../client/resources.ts';
import { keyOf, type Lister, type ResourceClient } from '../../../client/types.ts';
import { assertOwnerStays, patchOwners } from '../claim.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { OwnedPods } from '../owned-pods.ts';
import { untilAvailableMs } from '../pod-state.ts';
import { reconciler } from '../reconciler.ts';
import { RevisionHistory, nameOf, templateOf } from '../revision-history.ts';
import { sameStatus } from '../same-status.ts';
import { changed, keyBeforeNumber, watch } from '../watch.ts';
import { WrittenVersions } from '../written-versions.ts';
import {
  claimOwners,
  hasOtherController,
  isStaleClaim,
  identityLabelsToRestore,
  memberClaims,
  memberPod,
} from './members.ts';
import { isWanted, ordinalOf, planPods, revisionOf, statefulSetStatus, type SetView, type Step } from './plan.ts';

/** Maintains the numbered pods of StatefulSets, each with its own claims. */
export function statefulSetController(context: ControllerContext): Controller {
  const members = new Members(context);
  const sets = context.informers.informer(statefulSets).lister;
  // A claim is named `template-set-ordinal`. Its owners and labels do not tell which set needs it.
  const usersOf = (claim: PersistentVolumeClaim): string[] =>
    sets
      .list(claim.metadata?.namespace)
      .filter((set) => keyBeforeNumber(claim)?.endsWith(`-${nameOf(set)}`))
      .map(keyOf);
  return reconciler(context, {
    name: 'statefulset',
    for: statefulSets,
    owns: [members.owned],
    watches: [
      watch(pods, { on: ['deleted'], wakes: keyBeforeNumber }),
      watch(persistentVolumeClaims, {
        on: ['updated', 'deleted'],
        when: changed(({ metadata }) => metadata?.ownerReferences),
        wakes: usersOf,
      }),
    ],
    reconcile: (set, _key, _signal, correct) => members.sync(set, correct),
    forget: (key) => members.forget(key),
  });
}

class Members {
  readonly owned: OwnedPods<StatefulSet>;
  readonly #clock: Clock;
  readonly #claims: Lister<PersistentVolumeClaim>;
  readonly #setClient: ResourceClient<StatefulSet>;
  readonly #claimClient: ResourceClient<PersistentVolumeClaim>;
  readonly #podClient: ResourceClient<Pod>;
  readonly #recorder: EventRecorder;
  readonly #history: RevisionHistory<StatefulSet>;
  readonly #written = new WrittenVersions();

  constructor(context: ControllerContext) {
    const { client, clock, informers } = context;
    this.#clock = clock;
    this.#claims = informers.informer(persistentVolumeClaims).lister;
    this.#setClient = client.resource(statefulSets);
    this.#claimClient = client.resource(persistentVolumeClaims);
    this.#podClient = client.resource(pods);
    this.#recorder = context.recorder('statefulset-controller');
    this.#history = new RevisionHistory(context, statefulSets);
    this.owned = new OwnedPods(context, {
      ref: statefulSets,
      recorder: this.#recorder,
      matcherOf: (set) => matcherOfSelector(set.spec?.selector),
      words: (verb, set, pod) => `${verb} Pod ${pod} in StatefulSet ${nameOf(set)}`,
    });
  }

  forget(key: string): void {
    this.owned.forget(key);
    this.#written.forget(key);
  }

  async sync(set: StatefulSet, correct: CorrectTime): Promise<void> {
    if (this.#written.isStale(set)) return;
    const mayManage = this.owned.mayManage(set);
    const pods = await this.owned.claim(set, (pod) => ordinalOf(set, pod) !== undefined);
    const revisions = await this.#history.list(set, matcherOfSelector(set.spec?.selector));
    const { revision, collisionCount } = await this.#history.ofTemplate(set, revisions);
    const known = [...revisions.filter((other) => nameOf(other) !== nameOf(revision)), revision];
    const current = known.find((other) => nameOf(other) === set.status?.currentRevision) ?? revision;
    const nowMs = this.#clock.nowMs();
    const view: SetView = { set, pods, current: nameOf(current), update: nameOf(revision), nowMs, correct };
    this.owned.wakeAfter(set, untilAvailableMs(pods, set.spec?.minReadySeconds, nowMs, correct));
    // The garbage collector may be orphaning a deleted set's claims. If we made the set their owner again, the claims
    // would be deleted with the set.
    const kept = set.metadata?.deletionTimestamp ? [] : pods;
    const memberError = await tryEach(kept, (pod) => this.#keepMember(set, pod)).catch((error: unknown) => error);
    // Write the status after the claims: once it confirms a new retention policy, a client may delete the set.
    await this.#writeStatus(set, statefulSetStatus(view, collisionCount));
    if (set.metadata?.deletionTimestamp) return;
    // After an error, still replace missing pods. Delete none, because their claims may have the wrong owners.
    const steps = planPods(view).filter(({ action }) => memberError === undefined || action === 'create');
    if (mayManage) await this.#carryOut(set, steps, known);
    if (memberError !== undefined) throw memberError;
    const live = new Set([nameOf(current), nameOf(revision), ...pods.map(revisionOf)]);
    await this.#history.truncate(set, revisions, (other) => live.has(nameOf(other)));
  }

  /** Deletes or creates pods as `steps` say. A new pod waits while one of its claims is stale. */
  async #carryOut(set: StatefulSet, steps: readonly Step[], revisions: readonly ControllerRevision[]): Promise<void> {
    const doomed = steps.flatMap((step) => (step.action === 'delete' ? [step.pod] : []));
    const wanted: Pod[] = [];
    let claimError: unknown;
    for (const step of steps) {
      if (step.action !== 'create') continue;
      const revision = revisions.find((other) => nameOf(other) === step.revision);
      const template = revision ? templateOf(revision) : (set.spec?.template ?? {});
      const pod = memberPod(set, step.ordinal, step.revision, template);
      let stale;
      try {
        stale = await this.#makeClaims(set, step.ordinal, nameOf(pod));
      } catch (error) {
        // A quota may refuse this claim. The pods before it must still start.
        claimError = error;
        break;
      }
      if (!stale) wanted.push(pod);
      if (stale?.metadata?.deletionTimestamp) {
        const message = `Create Pod ${nameOf(pod)} in StatefulSet ${nameOf(set)} failed error: pvc ${nameOf(stale)} is being deleted`;
        this.#recorder.event(statefulSets, set, 'Warning', 'FailedCreate', message);
      }
    }
    await this.owned.change(set, wanted, doomed);
    if (claimError !== undefined) throw claimError;
  }

  /** Creates the pod's claims. Stops at one that is being deleted or belongs to an earlier pod, and returns it. */
  async #makeClaims(set: StatefulSet, ordinal: number, podName: string): Promise<PersistentVolumeClaim | undefined> {
    for (const claim of memberClaims(set, ordinal)) {
      const existing = this.#claims.get(nameOf(claim), set.metadata?.namespace);
      if (existing && isStaleClaim(existing, podName)) return existing;
      if (existing) continue;
      const where = `Pod ${podName} in StatefulSet ${nameOf(set)}`;
      try {
        await this.#claimClient.create(claim);
        const message = `Create Claim ${nameOf(claim)} ${where} success`;
        this.#recorder.event(statefulSets, set, 'Normal', 'SuccessfulCreate', message);
      } catch (error) {
        if (isAlreadyExists(error)) continue;
        const message = `Create Claim ${nameOf(claim)} for ${where} failed error: ${messageOf(error)}`;
        this.#recorder.event(statefulSets, set, 'Warning', 'FailedCreate', message);
        throw error;
      }
    }
    return undefined;
  }

  /**
   * Restores a pod's identity labels, because Services select by them. Also recreates its deleted claims, because the
   * pod cannot start without them.
   */
  async #keepMember(set: StatefulSet, pod: Pod): Promise<void> {
    const ordinal = ordinalOf(set, pod) ?? 0;
    const { name = '', namespace, uid, deletionTimestamp } = pod.metadata ?? {};
    const isStaying = deletionTimestamp === undefined && isWanted(set, ordinal);
    const labels = isStaying ? identityLabelsToRestore(pod, ordinal) : undefined;
    if (labels) await this.#podClient.patch(name, 'merge', { metadata: { uid, labels } }, namespace);
    if (isStaying && pod.status?.phase === 'Pending') await this.#makeClaims(set, ordinal, name);
    const hasNewOwners = await this.#keepClaimOwners(set, pod, ordinal);
    // the first owners of a new pod's claims are part of its creation, not an update
    const isNewSpec = set.status?.observedGeneration !== set.metadata?.generation;
    if (labels || (isStaying && hasNewOwners && isNewSpec)) {
      const message = `Update Pod ${name} in StatefulSet ${nameOf(set)} successful`;
      this.#recorder.event(statefulSets, set, 'Normal', 'SuccessfulUpdate', message);
    }
  }

  /** Applies the retention policy to the pod's claims. Returns true if that changed the owners of a claim. */
  async #keepClaimOwners(set: StatefulSet, pod: Pod, ordinal: number): Promise<boolean> {
    let isChanged = false;
    const deletes = Object.values(set.spec?.persistentVolumeClaimRetentionPolicy ?? {}).includes('Delete');
    for (const { metadata: { name = '', namespace } = {} } of memberClaims(set, ordinal)) {
      // if the cache lacks the claim, ask the server, because no sync runs when a new claim reaches the cache
      const claim =
        this.#claims.get(name, namespace) ??
        (deletes ? await ifFound(this.#claimClient.get(name, namespace)) : undefined);
      if (claim === undefined) continue;
      if (deletes && hasOtherController(set, pod, claim)) {
        const message = `PersistentVolumeClaim ${nameOf(claim)} has another controller, so the retention policy is ignored for it`;
        this.#recorder.event(statefulSets, set, 'Warning', 'ConflictingController', message);
      }
      const owners = claimOwners(set, pod, !isWanted(set, ordinal), claim);
      if (owners === undefined) continue;
      // the set may have been deleted during this sync, and the garbage collector may have just orphaned the claim
      if (owners.some(({ uid }) => uid === set.metadata?.uid)) await assertOwnerStays(this.#setClient, set);
      try {
        await patchOwners(this.#claimClient, claim, owners);
      } catch (error) {
        const message = `Update Pod ${nameOf(pod)} in StatefulSet ${nameOf(set)} failed error: ${messageOf(error)}`;
        if (!isConflict(error)) this.#recorder.event(statefulSets, set, 'Warning', 'FailedUpdate', message);
        throw error;
      }
      isChanged = true;
    }
    return isChanged;
  }

  async #writeStatus(set: StatefulSet, status: StatefulSetStatus): Promise<void> {
    if (sameStatus(set.status, status)) return;
    this.#written.wrote(await overwriteStatus(this.#setClient, set, status));
  }
}
