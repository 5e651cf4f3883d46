import {
  betaStorageProvisioner,
  bindCompleted,
  boundByController,
  hasStorageClass,
  isClaimBound,
  isVolumeFor,
  matchingVolume,
  provisionedBy,
  selectedNode,
  storageClassOf,
  storageProvisioner,
  volumeMismatch,
} from '../../../api/volumes/binding.ts';
import type { PersistentVolume, PersistentVolumeClaim, PersistentVolumePhase } from '../../../api/types/core-v1.ts';
import type { StorageClass } from '../../../api/types/storage-v1.ts';
import { normal, warning, type PlannedEvent } from '../planned-event.ts';

/**
 * The desired state of a volume and its claim. An omitted object stays unchanged. The volume is written first, so if
 * two claims compete for a volume, the claim that is written to its claimRef first wins.
 */
export interface Binding {
  readonly volume?: PersistentVolume;
  readonly claim?: PersistentVolumeClaim;
  readonly event?: PlannedEvent;
}

export interface StorageView {
  readonly volumes: readonly PersistentVolume[];
  volume(name: string): PersistentVolume | undefined;
  storageClass(name: string): StorageClass | undefined;
  /** the class for claims without one; undefined if there is no default */
  readonly defaultClass: string | undefined;
}

/** Returns the claim with the phase Pending or Lost, and without a volume's properties in its status. */
const inPhase = (claim: PersistentVolumeClaim, phase: 'Pending' | 'Lost'): PersistentVolumeClaim => ({
  ...claim,
  status: {
    ...claim.status,
    phase,
    accessModes: undefined,
    capacity: undefined,
    currentVolumeAttributesClassName: undefined,
  },
});
/** Returns the volume with this phase and message. A volume that already has the phase is returned unchanged. */
const volumeInPhase = (volume: PersistentVolume, phase: PersistentVolumePhase, message?: string): PersistentVolume =>
  volume.status?.phase === phase
    ? volume
    : { ...volume, status: { ...volume.status, phase, message, reason: undefined } };

const withAnnotations = <T extends PersistentVolume | PersistentVolumeClaim>(
  object: T,
  annotations: Record<string, string>,
): T => ({
  ...object,
  metadata: { ...object.metadata, annotations: { ...object.metadata?.annotations, ...annotations } },
});

/** Returns the volume and the claim, bound to each other. */
function bind(volume: PersistentVolume, claim: PersistentVolumeClaim): Binding {
  const { name = '', namespace = '', uid } = claim.metadata ?? {};
  const isReserved = isVolumeFor(volume, claim);
  const claimRef =
    isReserved && volume.spec?.claimRef?.uid === uid
      ? volume.spec?.claimRef
      : {
          apiVersion: 'v1',
          kind: 'PersistentVolumeClaim',
          namespace,
          name,
          uid,
          resourceVersion: claim.metadata?.resourceVersion,
        };
  const held = withAnnotations(
    { ...volume, spec: { ...volume.spec, claimRef } },
    isReserved ? {} : { [boundByController]: 'yes' },
  );
  const { accessModes, capacity, volumeAttributesClassName } = volume.spec ?? {};
  const holding = withAnnotations(
    { ...claim, spec: { ...claim.spec, volumeName: volume.metadata?.name ?? '' } },
    { ...(!claim.spec?.volumeName && { [boundByController]: 'yes' }), [bindCompleted]: 'yes' },
  );
  return {
    volume: volumeInPhase(held, 'Bound'),
    claim: {
      ...holding,
      status: {
        ...claim.status,
        phase: 'Bound',
        accessModes,
        // after binding, only a resize changes the capacity
        capacity: claim.status?.phase === 'Bound' ? (claim.status.capacity ?? capacity) : capacity,
        // after binding, only the CSI resizer changes the attributes class
        ...(claim.status?.phase !== 'Bound' &&
          volumeAttributesClassName && { currentVolumeAttributesClassName: volumeAttributesClassName }),
      },
    },
  };
}

const lost = (claim: PersistentVolumeClaim, reason: string, message: string): Binding =>
  claim.status?.phase === 'Lost' ? {} : { claim: inPhase(claim, 'Lost'), event: warning(reason, message) };

function planBound(claim: PersistentVolumeClaim, view: StorageView): Binding {
  const name = claim.spec?.volumeName;
  if (!name)
    return lost(claim, 'ClaimLost', 'Bound claim has lost reference to PersistentVolume. Data on the volume is lost!');
  const volume = view.volume(name);
  if (volume === undefined)
    return lost(claim, 'ClaimLost', 'Bound claim has lost its PersistentVolume. Data on the volume is lost!');
  if (volume.spec?.claimRef === undefined || isVolumeFor(volume, claim)) return bind(volume, claim);
  const message = 'Two claims are bound to the same volume, this one is bound incorrectly';
  return lost(claim, 'ClaimMisbound', message);
}

/** Plans the next step for an unbound claim that sets `spec.volumeName`. */
function planNamed(claim: PersistentVolumeClaim, name: string, view: StorageView): Binding {
  const waits = inPhase(claim, 'Pending');
  const volume = view.volume(name);
  if (volume === undefined) return { claim: waits };
  if (isVolumeFor(volume, claim)) return bind(volume, claim);
  if (volume.spec?.claimRef !== undefined) {
    return { claim: waits, event: warning('FailedBinding', `volume "${name}" already bound to a different claim.`) };
  }
  const mismatch = volumeMismatch(volume, claim);
  if (mismatch === undefined) return bind(volume, claim);
  return { claim: waits, event: warning('VolumeMismatch', `Cannot bind to requested volume "${name}": ${mismatch}`) };
}

/** Asks the provisioner of the claim's class for a volume. */
function askForVolume(claim: PersistentVolumeClaim, { provisioner }: StorageClass): Binding {
  if (provisioner.startsWith('kubernetes.io/')) {
    const message = `no volume plugin matched name: ${provisioner}`;
    return { claim: inPhase(claim, 'Pending'), event: warning('ProvisioningFailed', message) };
  }
  const asked = withAnnotations(claim, { [storageProvisioner]: provisioner, [betaStorageProvisioner]: provisioner });
  const message =
    `Waiting for a volume to be created either by the external provisioner '${provisioner}' or manually by the system ` +
    'administrator. If volume creation is delayed, please verify that the provisioner is running and correctly registered.';
  return { claim: inPhase(asked, 'Pending'), event: normal('ExternalProvisioning', message) };
}

/** Plans the next step for a claim. */
export function planClaim(claim: PersistentVolumeClaim, view: StorageView): Binding {
  if (claim.metadata?.annotations?.[bindCompleted] !== undefined) return planBound(claim, view);
  if (claim.metadata?.deletionTimestamp !== undefined) return {};
  if (claim.spec?.volumeName) return planNamed(claim, claim.spec.volumeName, view);
  const className = storageClassOf(claim);
  const storageClass = view.storageClass(className);
  const isDelayed = storageClass?.volumeBindingMode === 'WaitForFirstConsumer';
  const volume = matchingVolume(claim, view.volumes, { reservedOnly: isDelayed });
  if (volume !== undefined) return bind(volume, claim);
  const waits = inPhase(claim, 'Pending');
  if (isDelayed && claim.metadata?.annotations?.[selectedNode] === undefined) {
    const message = 'waiting for first consumer to be created before binding';
    return { claim: waits, event: normal('WaitForFirstConsumer', message) };
  }
  if (storageClass !== undefined) return askForVolume(claim, storageClass);
  if (className !== '') {
    const message = `storageclass.storage.k8s.io "${className}" not found`;
    return { claim: waits, event: warning('ProvisioningFailed', message) };
  }
  // The claim was created before there was a default class.
  if (!hasStorageClass(claim) && view.defaultClass !== undefined)
    return { claim: { ...claim, spec: { ...claim.spec, storageClassName: view.defaultClass } } };
  const message = 'no persistent volumes available for this claim and no storage class is set';
  return { claim: waits, event: normal('FailedBinding', message) };
}

/** Plans the next step for a volume whose claim is gone. Deleting the volume is left to its provisioner. */
function release(volume: PersistentVolume): Binding {
  const { phase } = volume.status ?? {};
  const policy = volume.spec?.persistentVolumeReclaimPolicy;
  if (phase === 'Failed') return {};
  const hasProvisioner = volume.spec?.csi !== undefined || volume.metadata?.annotations?.[provisionedBy] !== undefined;
  if (policy === 'Retain' || (policy === 'Delete' && hasProvisioner))
    return { volume: volumeInPhase(volume, 'Released') };
  const name = volume.metadata?.name ?? '';
  const [reason, message] =
    policy === 'Delete'
      ? [
          'VolumeFailedDelete',
          `error getting deleter volume plugin for volume "${name}": no deletable volume plugin matched`,
        ]
      : ['VolumeFailedRecycle', 'No recycler plugin found for the volume!'];
  return { volume: volumeInPhase(volume, 'Failed', message), event: warning(reason, message) };
}

/**
 * Plans the next step for a volume. Plans nothing while the volume's claim is being bound, because `planClaim`
 * completes the binding. `claim` is the claim that the volume's `claimRef` names, if it exists.
 */
export function planVolume(volume: PersistentVolume, claim: PersistentVolumeClaim | undefined): Binding {
  const ref = volume.spec?.claimRef;
  // the volume is free, or pre-bound: its claimRef names a claim but has no uid yet
  if (!ref?.uid) return { volume: volumeInPhase(volume, 'Available') };
  if (claim === undefined || claim.metadata?.uid !== ref.uid) return release(volume);
  if (!claim.spec?.volumeName || claim.spec.volumeName === volume.metadata?.name) {
    return isClaimBound(claim) ? { volume: volumeInPhase(volume, 'Bound') } : {};
  }
  // The claim is bound to another volume.
  const { annotations = {} } = volume.metadata ?? {};
  if (annotations[provisionedBy] !== undefined && volume.spec?.persistentVolumeReclaimPolicy === 'Delete')
    return release(volume);
  const { [boundByController]: ours, ...others } = annotations;
  const claimRef = ours === undefined ? { ...ref, uid: undefined } : undefined;
  const free = { ...volume, metadata: { ...volume.metadata, annotations: others }, spec: { ...volume.spec, claimRef } };
  return { volume: volumeInPhase(free, 'Available') };
}
