import { lastAppliedAnnotation } from '../../../api/meta/annotations.ts';
import { clone } from '../../../api/meta/clone.ts';
import type { Deployment, ReplicaSet } from '../../../api/types/apps-v1.ts';
import { deployments } from '../../../client/resources.ts';
import { controllerRef } from '../claim.ts';
import { fenceposts, wantedReplicas } from './fenceposts.ts';
import { templateHash, templateHashLabel } from './template-hash.ts';

export const revisionAnnotation = 'deployment.kubernetes.io/revision';
const revisionHistoryAnnotation = 'deployment.kubernetes.io/revision-history';
export const desiredReplicasAnnotation = 'deployment.kubernetes.io/desired-replicas';
export const maxReplicasAnnotation = 'deployment.kubernetes.io/max-replicas';

/** ReplicaSets get a copy of their Deployment's annotations, for example `kubernetes.io/change-cause`, except these. */
const notCopied = new Set([
  lastAppliedAnnotation,
  revisionAnnotation,
  revisionHistoryAnnotation,
  desiredReplicasAnnotation,
  maxReplicasAnnotation,
  'deprecated.deployment.rollback.to',
]);

/** The oldest revisions leave the history annotation when it would get more characters than this. */
const historyLengthMax = 2_000;

type Annotations = Record<string, string>;

/** Parses the revision annotation, a 64-bit integer. Returns 0 if it is missing or invalid. */
const revisionIn = (annotations: Annotations | undefined): bigint => {
  const text = annotations?.[revisionAnnotation] ?? '';
  return /^\d{1,19}$/.test(text) ? BigInt(text) : 0n;
};
export const revisionOf = ({ metadata }: Deployment | ReplicaSet): bigint => revisionIn(metadata?.annotations);
export const maxRevision = (sets: readonly ReplicaSet[]): bigint =>
  sets.map(revisionOf).reduce((max, revision) => (revision > max ? revision : max), 0n);

/** The annotations for proportional scaling. They are written whenever a ReplicaSet is scaled. */
export function sizeAnnotations(deployment: Deployment): Annotations {
  const wanted = wantedReplicas(deployment);
  return {
    [desiredReplicasAnnotation]: String(wanted),
    [maxReplicasAnnotation]: String(wanted + fenceposts(deployment).maxSurge),
  };
}

/**
 * The annotations of the new ReplicaSet at `revision`.
 * A ReplicaSet that becomes current again, as in a rollback, keeps its earlier revisions as history.
 */
export function newSetAnnotations(
  deployment: Deployment,
  before: Annotations,
  revision: bigint,
  isNew: boolean,
): Annotations {
  const copied = Object.fromEntries(
    Object.entries(deployment.metadata?.annotations ?? {}).filter(([key]) => !notCopied.has(key)),
  );
  const annotations: Annotations = { ...before, ...copied };
  const previous = revisionIn(before);
  if (previous < revision) {
    annotations[revisionAnnotation] = String(revision);
    if (previous > 0n) {
      const history = [before[revisionHistoryAnnotation], previous].filter(Boolean).join();
      const excess = history.length - historyLengthMax;
      annotations[revisionHistoryAnnotation] = history.slice(excess > 0 ? history.indexOf(',', excess - 1) + 1 : 0);
    }
  }
  return isNew ? { ...annotations, ...sizeAnnotations(deployment) } : annotations;
}

const nameLengthMax = 253;

/** Builds the ReplicaSet of the current template, with 0 replicas. The caller sets the size. */
export function newReplicaSet(deployment: Deployment, revision: bigint): ReplicaSet {
  const { metadata, spec, status } = deployment;
  const template = clone(spec?.template ?? {});
  const hash = templateHash(template, status?.collisionCount ?? 0);
  const hashLabel = { [templateHashLabel]: hash };
  return {
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: {
      name: `${(metadata?.name ?? '').slice(0, nameLengthMax - hash.length - 1)}-${hash}`,
      namespace: metadata?.namespace,
      labels: { ...template.metadata?.labels, ...hashLabel },
      annotations: newSetAnnotations(deployment, {}, revision, true),
      ownerReferences: [controllerRef(deployments, deployment)],
    },
    spec: {
      replicas: 0,
      minReadySeconds: spec?.minReadySeconds,
      selector: { ...spec?.selector, matchLabels: { ...spec?.selector?.matchLabels, ...hashLabel } },
      template: {
        ...template,
        metadata: { ...template.metadata, labels: { ...template.metadata?.labels, ...hashLabel } },
      },
    },
  };
}
