import { memoized } from '../../base/memoized.ts';
import { matcherOfSelector } from '../meta/labels.ts';
import { compareQuantities, parseQuantity, zeroQuantity, type Quantity } from '../meta/quantity.ts';
import { nodeMatchesSelector } from '../pods/node-selection.ts';
import type { Node, PersistentVolume, PersistentVolumeClaim } from '../types/core-v1.ts';

/** Annotations that the controller, the scheduler and provisioners use to coordinate the binding of a claim. */
export const bindCompleted = 'pv.kubernetes.io/bind-completed';
export const boundByController = 'pv.kubernetes.io/bound-by-controller';
export const provisionedBy = 'pv.kubernetes.io/provisioned-by';
export const selectedNode = 'volume.kubernetes.io/selected-node';
export const storageProvisioner = 'volume.kubernetes.io/storage-provisioner';
/** the name of `storageProvisioner` before Kubernetes 1.23; provisioners still read it */
export const betaStorageProvisioner = 'volume.beta.kubernetes.io/storage-provisioner';
/** the legacy annotation that predates the `storageClassName` field */
export const betaClass = 'volume.beta.kubernetes.io/storage-class';

/** The finalizers that keep a claim while a pod uses it, and a volume while it is bound. */
export const claimProtection = 'kubernetes.io/pvc-protection';
export const volumeProtection = 'kubernetes.io/pv-protection';

/** Returns the storage class; '' if there is none. */
export const storageClassOf = ({ metadata, spec }: PersistentVolume | PersistentVolumeClaim): string =>
  metadata?.annotations?.[betaClass] ?? spec?.storageClassName ?? '';

/** True if the claim sets a class. The empty class counts, because it asks for a volume without a class. */
export const hasStorageClass = ({ metadata, spec }: PersistentVolumeClaim): boolean =>
  (metadata?.annotations?.[betaClass] ?? spec?.storageClassName) !== undefined;

/** True if the claim names a volume, and the controller has marked the binding as completed. */
export const isClaimBound = ({ metadata, spec }: PersistentVolumeClaim): boolean =>
  Boolean(spec?.volumeName) && metadata?.annotations?.[bindCompleted] !== undefined;

/** True if the volume is bound to the claim, or reserved for it. */
export function isVolumeFor({ spec }: PersistentVolume, { metadata }: PersistentVolumeClaim): boolean {
  const ref = spec?.claimRef;
  if (ref === undefined || ref.name !== metadata?.name || ref.namespace !== metadata?.namespace) return false;
  return !ref.uid || ref.uid === metadata?.uid;
}

export const isVolumeReachable = ({ spec }: PersistentVolume, node: Node): boolean =>
  spec?.nodeAffinity?.required === undefined || nodeMatchesSelector(node, spec.nodeAffinity.required);

/** Cached, because each claim is compared with all volumes. */
const quantityOf = memoized(256, (text: string | undefined) =>
  text === undefined ? zeroQuantity : parseQuantity(text),
);
const sizeOf = ({ spec }: PersistentVolume): Quantity => quantityOf(spec?.capacity?.['storage']);
const modeCountOf = ({ spec }: PersistentVolume): number => spec?.accessModes?.length ?? 0;

/** Returns why the volume does not match the claim; undefined if it does. A reserved volume may have any class. */
export function volumeMismatch(volume: PersistentVolume, claim: PersistentVolumeClaim): string | undefined {
  const { metadata, spec } = volume;
  if (metadata?.deletionTimestamp !== undefined) return `the volume is marked for deletion "${metadata.name}"`;
  const wanted = quantityOf(claim.spec?.resources?.requests?.['storage']);
  if (compareQuantities(sizeOf(volume), wanted) < 0) return 'requested PV is too small';
  if (storageClassOf(volume) !== storageClassOf(claim) && !isVolumeFor(volume, claim))
    return 'storageClassName does not match';
  if ((spec?.volumeAttributesClassName ?? '') !== (claim.spec?.volumeAttributesClassName ?? ''))
    return 'volumeAttributesClassName does not match';
  if ((spec?.volumeMode ?? 'Filesystem') !== (claim.spec?.volumeMode ?? 'Filesystem')) return 'incompatible volumeMode';
  if (claim.spec?.accessModes?.some((mode) => !spec?.accessModes?.includes(mode))) return 'incompatible accessMode';
  return undefined;
}

export interface MatchOptions {
  /** limits the search to volumes that this node can use */
  readonly node?: Node;
  /** true to ignore free volumes. Used for delayed binding, where only the scheduler may pick a free volume */
  readonly reservedOnly?: boolean;
  /** the names of volumes that are already taken */
  readonly taken?: ReadonlySet<string>;
}

/**
 * Returns the volume that is reserved for the claim, or the smallest matching free one. Without `node`, fewer access
 * modes matter more than size, so that shareable volumes remain for the claims that need them.
 */
export function matchingVolume(
  claim: PersistentVolumeClaim,
  volumes: readonly PersistentVolume[],
  { node, reservedOnly = false, taken }: MatchOptions = {},
): PersistentVolume | undefined {
  const selector = matcherOfSelector(claim.spec?.selector ?? {});
  const fits = (volume: PersistentVolume, wanted = claim): boolean =>
    taken?.has(volume.metadata?.name ?? '') !== true && volumeMismatch(volume, wanted) === undefined;
  const isInReach = (volume: PersistentVolume): boolean => node === undefined || isVolumeReachable(volume, node);
  // like kube-scheduler, the scheduler ignores the access modes of a reserved volume
  const reserving = node ? { ...claim, spec: { ...claim.spec, accessModes: [] } } : claim;
  const reserved = volumes.find((volume) => isVolumeFor(volume, claim) && fits(volume, reserving));
  // a claim with a reserved volume never gets another one, even if the node cannot reach the reserved one
  if (reserved !== undefined) return isInReach(reserved) ? reserved : undefined;
  if (reservedOnly) return undefined;
  const compare = (a: PersistentVolume, b: PersistentVolume): number =>
    (node ? 0 : modeCountOf(a) - modeCountOf(b)) || compareQuantities(sizeOf(a), sizeOf(b));
  return volumes
    .filter(
      (volume) =>
        volume.spec?.claimRef === undefined &&
        volume.status?.phase === 'Available' &&
        selector.matches(volume.metadata?.labels) &&
        fits(volume) &&
        isInReach(volume),
    )
    .reduce<PersistentVolume | undefined>(
      (best, volume) => (best === undefined || compare(volume, best) < 0 ? volume : best),
      undefined,
    );
}
