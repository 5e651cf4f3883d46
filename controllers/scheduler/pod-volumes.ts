import { isControlledBy } from '../../api/meta/kube-object.ts';
import { getOwn } from '../../api/meta/clone.ts';
import { matcherOfSelector, type LabelMatcher } from '../../api/meta/labels.ts';
import { compareQuantities, parseQuantity, type Quantity } from '../../api/meta/quantity.ts';
import { foreignClaimText, claimNamesOf, ephemeralClaimName } from '../../api/pods/pod-references.ts';
import type { Node, PersistentVolume, PersistentVolumeClaim, Pod } from '../../api/types/core-v1.ts';
import type {
  CSIDriver,
  CSINode,
  CSIStorageCapacity,
  StorageClass,
  VolumeAttachment,
} from '../../api/types/storage-v1.ts';
import {
  isClaimBound,
  isVolumeFor,
  isVolumeReachable,
  matchingVolume,
  selectedNode,
  storageClassOf,
} from '../../api/volumes/binding.ts';
import { type Lister } from '../../client/types.ts';

export interface StorageListers {
  readonly claims: Lister<PersistentVolumeClaim>;
  readonly volumes: Lister<PersistentVolume>;
  readonly storageClasses: Lister<StorageClass>;
  readonly csiNodes: Lister<CSINode>;
  readonly csiDrivers: Lister<CSIDriver>;
  readonly capacities: Lister<CSIStorageCapacity>;
  readonly attachments: Lister<VolumeAttachment>;
  /** the decisions for the pods that are being bound, which the listers may not show yet */
  readonly chosen?: Set<ClaimDecision>;
}

/** An unbound claim whose class has WaitForFirstConsumer, so it is bound only after its pod gets a node. */
export interface WaitingClaim {
  readonly claim: PersistentVolumeClaim;
  readonly storageClass: StorageClass;
  /** the node that is already selected for provisioning the claim's volume */
  readonly selected?: string;
  /** volumes of this class that are free, or reserved for the claim */
  readonly volumes: readonly PersistentVolume[];
  /** the CSIStorageCapacities that are large enough for the claim; undefined if the driver reports no capacity */
  readonly rooms: readonly FreeCapacity[] | undefined;
}

/** The free storage of one CSIStorageCapacity. `reaches` matches the nodes that can use it. */
export interface FreeCapacity {
  readonly capacity: string | undefined;
  readonly reaches: LabelMatcher;
}

/** The requirements that a pod's claims place on its node. */
export interface PodVolumes {
  /** a reason that rules out all nodes */
  readonly refusal?: string;
  readonly bound: readonly PersistentVolume[];
  readonly waiting: readonly WaitingClaim[];
}

/** Binds the claim to `volume`, or provisions a volume on `node` if `volume` is absent. */
export interface ClaimDecision {
  readonly node?: string;
  readonly claim: PersistentVolumeClaim;
  readonly volume?: PersistentVolume;
}

const refused = (refusal: string): PodVolumes => ({ refusal, bound: [], waiting: [] });

/** Returns why the pod cannot use the claim on any node; undefined if the claim is usable. */
function unusable(pod: Pod, name: string, claim: PersistentVolumeClaim | undefined): string | undefined {
  const isOwn = pod.spec?.volumes?.some((volume) => volume.ephemeral && ephemeralClaimName(pod, volume) === name);
  const what = `persistentvolumeclaim "${name}"`;
  if (claim === undefined)
    return isOwn ? `waiting for ephemeral volume controller to create the ${what}` : `${what} not found`;
  if (claim.status?.phase === 'Lost')
    return `${what} bound to non-existent persistentvolume "${claim.spec?.volumeName}"`;
  if (claim.metadata?.deletionTimestamp) return `${what} is being deleted`;
  if (isOwn && !isControlledBy(claim, pod)) return foreignClaimText(claim, pod);
  return undefined;
}

/** Returns undefined for pods without claims. */
export function podVolumesOf(pod: Pod, storage: StorageListers): PodVolumes | undefined {
  const { claims, volumes, storageClasses, chosen } = storage;
  const names = claimNamesOf(pod);
  if (names.length === 0) return undefined;
  const found: { bound: PersistentVolume[]; waiting: WaitingClaim[] } = { bound: [], waiting: [] };
  const own = names.map((name) => ({ name, claim: claims.get(name, pod.metadata?.namespace) }));
  const missing = own.filter(({ claim }) => claim === undefined);
  for (const { name, claim } of [...missing, ...own]) {
    const reason = unusable(pod, name, claim);
    if (reason !== undefined) return refused(reason);
  }
  const mounted = own.flatMap(({ claim }) => claim ?? []);
  /** Returns the claim's StorageClass if binding is delayed until its pod has a node. */
  const waitingClass = (claim: PersistentVolumeClaim): StorageClass | undefined => {
    const storageClass = storageClasses.get(storageClassOf(claim));
    const isWaiting = !claim.spec?.volumeName && storageClass?.volumeBindingMode === 'WaitForFirstConsumer';
    return isWaiting && !isClaimBound(claim) ? storageClass : undefined;
  };
  if (mounted.some((claim) => !isClaimBound(claim) && waitingClass(claim) === undefined))
    return refused('pod has unbound immediate PersistentVolumeClaims');
  for (const claim of mounted) {
    const storageClass = waitingClass(claim);
    if (storageClass === undefined) {
      const { volumeName = '' } = claim.spec ?? {};
      const volume = volumes.get(volumeName);
      if (volume === undefined) return refused(`persistentvolume "${volumeName}" not found`);
      found.bound.push(volume);
      continue;
    }
    const earlier = [...(chosen ?? [])];
    const given = earlier.find((decision) => decision.claim.metadata?.uid === claim.metadata?.uid);
    const taken = new Set(earlier.map(({ volume }) => volume?.metadata?.name));
    const isCandidate = (volume: PersistentVolume): boolean =>
      storageClassOf(volume) === storageClassOf(claim) &&
      (given ? volume.metadata?.name === given.volume?.metadata?.name : !taken.has(volume.metadata?.name)) &&
      (volume.spec?.claimRef === undefined || isVolumeFor(volume, claim));
    const rooms = roomsFor(claim, storageClass, storage);
    const selected = claim.metadata?.annotations?.[selectedNode] ?? (given?.volume ? undefined : given?.node);
    found.waiting.push({ claim, storageClass, selected, volumes: volumes.list().filter(isCandidate), rooms });
  }
  return found;
}

function isInTopology({ metadata }: Node, { allowedTopologies = [] }: StorageClass): boolean {
  if (allowedTopologies.length === 0) return true;
  return allowedTopologies.some(({ matchLabelExpressions = [] }) =>
    matchLabelExpressions.every(({ key, values }) => values.some((value) => value === getOwn(metadata?.labels, key))),
  );
}

const sizeOf = ({ spec }: PersistentVolumeClaim): Quantity =>
  parseQuantity(spec?.resources?.requests?.['storage'] ?? '0');

/** Returns the capacities with enough room for the claim; undefined if the driver does not report capacity. */
function roomsFor(
  claim: PersistentVolumeClaim,
  { metadata, provisioner }: StorageClass,
  { csiDrivers, capacities }: StorageListers,
): FreeCapacity[] | undefined {
  if (claim.spec?.resources?.requests?.['storage'] === undefined) return undefined;
  if (!csiDrivers.get(provisioner)?.spec?.storageCapacity) return undefined;
  const size = sizeOf(claim);
  return capacities.list().flatMap(({ storageClassName, nodeTopology, capacity, maximumVolumeSize }) => {
    const limit = maximumVolumeSize ?? capacity;
    if (storageClassName !== metadata?.name || limit === undefined || nodeTopology === undefined) return [];
    if (compareQuantities(parseQuantity(limit), size) < 0) return [];
    return { capacity, reaches: matcherOfSelector(nodeTopology) };
  });
}

/**
 * Returns the storage capacity that the node can use for the claim; undefined if it has none, and `unknown` if the
 * driver does not report capacity.
 */
export const freeCapacityOn = (node: Node, { rooms }: WaitingClaim): FreeCapacity | 'unknown' | undefined =>
  rooms === undefined ? 'unknown' : rooms.find(({ reaches }) => reaches.matches(node.metadata?.labels));

const noVolume = "node(s) didn't find available persistent volumes to bind";

/** Decides how each waiting claim gets a volume on the node, or returns the reason why some claim cannot get one. */
export function decideClaims({ waiting }: PodVolumes, node: Node): ClaimDecision[] | string {
  if (waiting.length === 0) return [];
  const name = node.metadata?.name;
  if (waiting.some(({ selected }) => (selected ?? name) !== name)) return noVolume;
  const taken = new Set<string>();
  const missing = waiting.filter(({ selected }) => selected !== undefined);
  const decisions: ClaimDecision[] = missing.map(({ claim }) => ({ node: name, claim }));
  const open = waiting.filter(({ selected }) => selected === undefined);
  // match small claims first, as Kubernetes does
  for (const one of open.sort((a, b) => compareQuantities(sizeOf(a.claim), sizeOf(b.claim)))) {
    const { claim, volumes } = one;
    const volume = matchingVolume(claim, volumes, { node, taken });
    if (volume) taken.add(volume.metadata?.name ?? '');
    else missing.push(one);
    decisions.push({ node: name, claim, volume });
  }
  for (const one of missing) {
    const { storageClass } = one;
    const canBeMade = storageClass.provisioner !== 'kubernetes.io/no-provisioner' && isInTopology(node, storageClass);
    if (!canBeMade) return noVolume;
    if (!freeCapacityOn(node, one)) return 'node(s) did not have enough free storage';
  }
  return decisions;
}

export const reachesBoundVolumes = ({ bound }: PodVolumes, node: Node): boolean =>
  bound.every((volume) => isVolumeReachable(volume, node));
