import { isWhole, canonicalQuantity, parseQuantity } from '../meta/quantity.ts';
import type { PersistentVolume, PersistentVolumeClaim, PersistentVolumeClaimSpec } from '../types/core-v1.ts';
import { betaClass } from '../volumes/binding.ts';
import { nodeSelectorTermWarnings } from './node-labels.ts';

export const fractionWarning = (path: string, text: string | undefined): string[] =>
  text === undefined || isWhole(parseQuantity(text))
    ? []
    : [`${path}: fractional byte value ${JSON.stringify(canonicalQuantity(text))} is invalid, must be an integer`];

export const claimSpecWarnings = (spec: PersistentVolumeClaimSpec | undefined, path: string): string[] => [
  ...fractionWarning(`${path}.resources.requests[storage]`, spec?.resources?.requests?.['storage']),
  ...fractionWarning(`${path}.resources.limits[storage]`, spec?.resources?.limits?.['storage']),
];

const classWarning = 'deprecated since v1.8; use "storageClassName" attribute instead';
const mountAnnotation = 'volume.beta.kubernetes.io/mount-options';

const annotationWarning = (annotations: Record<string, string> | undefined, key: string, why: string): string[] =>
  annotations?.[key] === undefined ? [] : [`metadata.annotations[${key}]: ${why}`];

export const claimWarnings = (claim: PersistentVolumeClaim): string[] => [
  ...annotationWarning(claim.metadata?.annotations, betaClass, classWarning),
  ...claimSpecWarnings(claim.spec, 'spec'),
];

export const deprecatedVolumes = {
  photonPersistentDisk: ['photonPersistentDisk', 'deprecated in v1.11, non-functional in v1.16+'],
  gitRepo: ['gitRepo', 'deprecated in v1.11, and disabled by default in v1.33+'],
  scaleIO: ['scaleIO', 'deprecated in v1.16, non-functional in v1.22+'],
  flocker: ['flocker', 'deprecated in v1.22, non-functional in v1.25+'],
  storageos: ['storageOS', 'deprecated in v1.22, non-functional in v1.25+'],
  quobyte: ['quobyte', 'deprecated in v1.22, non-functional in v1.25+'],
  glusterfs: ['glusterfs', 'deprecated in v1.25, non-functional in v1.26+'],
  cephfs: ['cephfs', 'deprecated in v1.28, non-functional in v1.31+'],
  rbd: ['rbd', 'deprecated in v1.28, non-functional in v1.31+'],
} as const;

export function persistentVolumeWarnings({ metadata, spec }: PersistentVolume): string[] {
  const warnings = [
    ...annotationWarning(metadata?.annotations, betaClass, classWarning),
    ...annotationWarning(
      metadata?.annotations,
      mountAnnotation,
      'deprecated since v1.31; use "mountOptions" attribute instead',
    ),
  ];
  if (spec?.persistentVolumeReclaimPolicy === 'Recycle') {
    const instead = 'Instead, the recommended approach is to use dynamic provisioning.';
    warnings.push(`spec.persistentVolumeReclaimPolicy: The Recycle reclaim policy is deprecated. ${instead}`);
  }
  for (const [i, term] of (spec?.nodeAffinity?.required?.nodeSelectorTerms ?? []).entries()) {
    warnings.push(...nodeSelectorTermWarnings(term, `spec.nodeAffinity.required.nodeSelectorTerms[${i}]`, false));
  }
  for (const key of ['cephfs', 'photonPersistentDisk', 'scaleIO', 'storageos', 'glusterfs', 'rbd'] as const) {
    if (spec?.[key]) warnings.push(`spec.${deprecatedVolumes[key][0]}: ${deprecatedVolumes[key][1]}`);
  }
  return warnings;
}
