import { rfc3339 } from '../../../base/time/rfc3339.ts';
import { accessModesText, age, nameOf, unset } from '../../columns/cell-text.ts';
import { phaseOf } from '../../columns/volume-text.ts';
import type { PersistentVolume } from '../../types/core-v1.ts';
import { storageClassOf } from '../../volumes/binding.ts';
import { persistentVolumeWarnings } from '../../warnings/claim-warnings.ts';
import { kind } from '../kind.ts';
import { validatePersistentVolume, validatePersistentVolumeUpdate } from './persistent-volume-validation.ts';

function persistentVolumeDefaults(volume: PersistentVolume): void {
  const status = (volume.status ??= {});
  status.phase ||= 'Pending';
  const spec = volume.spec;
  if (spec === undefined) return;
  spec.persistentVolumeReclaimPolicy ||= 'Retain';
  spec.volumeMode ??= 'Filesystem';
}

export const persistentVolume = kind<PersistentVolume>({
  group: '',
  version: 'v1',
  plural: 'persistentvolumes',
  returnsDeleted: true,
  validate: validatePersistentVolume,
  validateUpdate: validatePersistentVolumeUpdate,
  warnings: (object) => persistentVolumeWarnings(object),
  defaults: persistentVolumeDefaults,
  prepareForCreate(object) {
    object.status = { phase: 'Pending', lastPhaseTransitionTime: object.metadata?.creationTimestamp };
  },
  /** On a phase change, sets the transition time to now, unless the client sets it. */
  prepareForStatusUpdate(object, old, { nowMs }) {
    const status = (object.status ??= {});
    const before = old.status ?? {};
    const time = status.lastPhaseTransitionTime;
    if (status.phase === before.phase) status.lastPhaseTransitionTime = time ?? before.lastPhaseTransitionTime;
    else if (time === undefined || time === before.lastPhaseTransitionTime) {
      status.lastPhaseTransitionTime = rfc3339(nowMs);
    }
    if (status.lastPhaseTransitionTime === undefined) delete status.lastPhaseTransitionTime;
  },
  columns: {
    cells: (object, nowMs) => {
      const claim = object.spec?.claimRef;
      return [
        nameOf(object),
        object.spec?.capacity?.['storage'] ?? '0',
        accessModesText(object.spec?.accessModes),
        object.spec?.persistentVolumeReclaimPolicy ?? '',
        phaseOf(object, object.status?.phase),
        claim === undefined ? '' : `${claim.namespace ?? ''}/${claim.name ?? ''}`,
        storageClassOf(object),
        object.spec?.volumeAttributesClassName ?? unset,
        object.status?.reason ?? '',
        age(object, nowMs),
        object.spec?.volumeMode ?? unset,
      ];
    },
    texts: {
      Capacity: ['core.v1.PersistentVolumeSpec', 'capacity'],
      'Access Modes': ['core.v1.PersistentVolumeSpec', 'accessModes'],
      'Reclaim Policy': ['core.v1.PersistentVolumeSpec', 'persistentVolumeReclaimPolicy'],
      Status: ['core.v1.PersistentVolumeStatus', 'phase'],
      Claim: ['core.v1.PersistentVolumeSpec', 'claimRef'],
      StorageClass: 'StorageClass of the pv',
      VolumeAttributesClass: 'VolumeAttributesClass of the pv',
      Reason: ['core.v1.PersistentVolumeStatus', 'reason'],
      VolumeMode: ['core.v1.PersistentVolumeSpec', 'volumeMode'],
    },
  },
});
