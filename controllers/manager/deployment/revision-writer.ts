import { isControlledBy } from '../../../api/meta/kube-object.ts';
import { conditionOf } from '../../../api/meta/conditions.ts';
import type { Deployment, DeploymentStatus, ReplicaSet } from '../../../api/types/apps-v1.ts';
import { semanticEqual, specEqual } from '../../../api/meta/deep-equal.ts';
import { isAlreadyExists, isNamespaceTerminating, messageOf } from '../../../client/api-errors.ts';
import { overwriteStatus } from '../../../client/conflicts.ts';
import { deleteEach } from '../../../client/delete-by-uid.ts';
import type { EventRecorder } from '../../../client/events.ts';
import { deployments } from '../../../client/resources.ts';
import { type ResourceClient } from '../../../client/types.ts';
import { WrittenVersions } from '../written-versions.ts';
import { replicasOf } from './fenceposts.ts';
import { newSetReplicas, planCleanup, type Resize } from './plan.ts';
import {
  maxRevision,
  newReplicaSet,
  newSetAnnotations,
  revisionAnnotation,
  revisionOf,
  sizeAnnotations,
} from './revisions.ts';
import { hasProgressDeadline, reasons, setCondition, type NewCondition, type Now } from './status.ts';
import { sameTemplate } from './template-hash.ts';

interface Current {
  readonly deployment: Deployment;
  readonly newSet: ReplicaSet;
}

export interface RevisionWriterOptions {
  readonly deployments: ResourceClient<Deployment>;
  readonly sets: ResourceClient<ReplicaSet>;
  readonly recorder: EventRecorder;
  /** records each written ReplicaSet */
  readonly written: WrittenVersions;
  readonly now: () => Now;
}

/** Creates, numbers, resizes and deletes a Deployment's ReplicaSets, and writes its status. */
export class RevisionWriter {
  readonly writtenDeployments = new WrittenVersions();
  readonly #deployments: ResourceClient<Deployment>;
  readonly #sets: ResourceClient<ReplicaSet>;
  readonly #recorder: EventRecorder;
  readonly #written: WrittenVersions;
  readonly #now: () => Now;

  constructor({ deployments: deploymentClient, sets, recorder, written, now }: RevisionWriterOptions) {
    this.#deployments = deploymentClient;
    this.#sets = sets;
    this.#recorder = recorder;
    this.#written = written;
    this.#now = now;
  }

  /** Ensures that the current template's ReplicaSet exists and has the highest revision. */
  async ensure(deployment: Deployment, existing: ReplicaSet | undefined, old: readonly ReplicaSet[]): Promise<Current> {
    const revision = maxRevision(old) + 1n;
    if (existing) {
      const newSet = await this.#refresh(deployment, existing, revision);
      const message = `Found new replica set "${newSet.metadata?.name ?? ''}"`;
      const found = await this.#noteProgress(deployment, reasons.found, message, true);
      return { deployment: await this.#writeRevision(found, revisionOf(newSet)), newSet };
    }
    const { newSet, isCreated } = await this.#create(deployment, old, revision);
    const message = `Created new replica set "${newSet.metadata?.name ?? ''}"`;
    const noted = await this.#noteProgress(deployment, reasons.created, message, !isCreated);
    return { deployment: await this.#writeRevision(noted, revisionOf(newSet)), newSet };
  }

  async resize(deployment: Deployment, { set, replicas }: Resize): Promise<ReplicaSet> {
    const before = replicasOf(set);
    const annotations = { ...set.metadata?.annotations, ...sizeAnnotations(deployment) };
    if (before === replicas && semanticEqual(annotations, set.metadata?.annotations)) return set;
    const updated = await this.#update({
      ...set,
      metadata: { ...set.metadata, annotations },
      spec: { ...set.spec, replicas },
    });
    if (before !== replicas) this.#announce(deployment, updated, before, replicas);
    return updated;
  }

  /** Deletes ReplicaSets beyond the history limit. */
  async cleanup(deployment: Deployment, old: readonly ReplicaSet[]): Promise<void> {
    await deleteEach(this.#sets, planCleanup(deployment, old), { propagationPolicy: 'Background' });
  }

  /** Throws a conflict if the spec has changed, because the rest of the sync would mix the old and the new one. */
  async writeStatus(deployment: Deployment, status: DeploymentStatus): Promise<Deployment> {
    const written = await overwriteStatus(this.#deployments, deployment, status, ['/spec']);
    this.writtenDeployments.wrote(written);
    return written;
  }

  setCondition(deployment: Deployment, condition: NewCondition): Promise<Deployment> {
    const conditions = setCondition(deployment.status?.conditions ?? [], condition, this.#now());
    return this.writeStatus(deployment, { ...deployment.status, conditions });
  }

  async #refresh(deployment: Deployment, set: ReplicaSet, revision: bigint): Promise<ReplicaSet> {
    const annotations = newSetAnnotations(deployment, set.metadata?.annotations ?? {}, revision, false);
    const minReadySeconds = deployment.spec?.minReadySeconds ?? 0;
    const isCurrent =
      (set.spec?.minReadySeconds ?? 0) === minReadySeconds && semanticEqual(annotations, set.metadata?.annotations);
    if (isCurrent) return set;
    const spec = { ...set.spec, minReadySeconds };
    return this.#update({ ...set, metadata: { ...set.metadata, annotations }, spec });
  }

  async #update(set: ReplicaSet): Promise<ReplicaSet> {
    const updated = await this.#sets.update(set);
    this.#written.wrote(updated);
    return updated;
  }

  async #create(
    deployment: Deployment,
    old: readonly ReplicaSet[],
    revision: bigint,
  ): Promise<{ newSet: ReplicaSet; isCreated: boolean }> {
    const wanted = newReplicaSet(deployment, revision);
    const replicas = newSetReplicas(deployment, 0, old);
    try {
      const newSet = await this.#sets.create({ ...wanted, spec: { ...wanted.spec, replicas } });
      if (replicas > 0) this.#announce(deployment, newSet, 0, replicas);
      return { newSet, isCreated: true };
    } catch (error) {
      if (isAlreadyExists(error))
        return { newSet: await this.#resolveCollision(deployment, wanted, error), isCreated: false };
      if (!isNamespaceTerminating(error)) {
        const message = `Failed to create new replica set "${wanted.metadata?.name ?? ''}": ${messageOf(error)}`;
        this.#recorder.event(deployments, deployment, 'Warning', reasons.createFailed, message);
        await this.#noteFailure(deployment, message);
      }
      throw error;
    }
  }

  /** Handles AlreadyExists: either our own ReplicaSet is not cached yet, or another template has the same hash. */
  async #resolveCollision(deployment: Deployment, wanted: ReplicaSet, error: unknown): Promise<ReplicaSet> {
    const { name = '', namespace } = wanted.metadata ?? {};
    const existing = await this.#sets.get(name, namespace);
    const isOurs = isControlledBy(existing, deployment);
    if (isOurs && sameTemplate(existing.spec?.template, deployment.spec?.template)) return existing;
    const collisionCount = (deployment.status?.collisionCount ?? 0) + 1;
    await this.writeStatus(deployment, { ...deployment.status, collisionCount });
    throw error;
  }

  /** Sets the Progressing condition to True. With `onlyFirst`, it does so only if the condition does not exist yet. */
  async #noteProgress(
    deployment: Deployment,
    reason: string,
    message: string,
    onlyFirst: boolean,
  ): Promise<Deployment> {
    if (!hasProgressDeadline(deployment)) return deployment;
    if (onlyFirst && conditionOf(deployment, 'Progressing')) return deployment;
    return this.setCondition(deployment, { type: 'Progressing', status: 'True', reason, message });
  }

  async #noteFailure(deployment: Deployment, message: string): Promise<void> {
    if (!hasProgressDeadline(deployment)) return;
    if (conditionOf(deployment, 'Progressing')?.reason === reasons.createFailed) return;
    const condition = { type: 'Progressing', status: 'False', reason: reasons.createFailed, message };
    // Ignore a failed status update, because the caller throws the error of the ReplicaSet's creation anyway.
    await this.setCondition(deployment, condition).catch(() => undefined);
  }

  async #writeRevision(deployment: Deployment, revision: bigint): Promise<Deployment> {
    if (revision === 0n || revisionOf(deployment) === revision) return deployment;
    const { name = '', namespace, uid } = deployment.metadata ?? {};
    const metadata = { uid, annotations: { [revisionAnnotation]: String(revision) } };
    // use the status subresource, like kube-controller-manager, so that the new annotation does not bump the generation
    const written = await this.#deployments.patch(name, 'merge', { metadata }, namespace, 'status');
    // the rest of this sync must see the spec with which it began
    return specEqual(written.spec, deployment.spec) ? written : deployment;
  }

  #announce(deployment: Deployment, set: ReplicaSet, from: number, to: number): void {
    const direction = to > from ? 'up' : 'down';
    const message = `Scaled ${direction} replica set ${set.metadata?.name ?? ''} from ${from} to ${to}`;
    this.#recorder.event(deployments, deployment, 'Normal', 'ScalingReplicaSet', message);
  }
}
