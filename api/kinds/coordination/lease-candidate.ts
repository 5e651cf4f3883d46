import { age, nameOf } from '../../columns/cell-text.ts';
import { invalid, required, type FieldError } from '../../meta/field-error.ts';
import { fieldPaths } from '../../meta/fields.ts';
import { isConfigMapKey } from '../../meta/names.ts';
import { validateImmutable, validateObjectMeta } from '../../meta/object-meta.ts';
import { compareSemver, semverOf } from '../../meta/semver.ts';
import type { LeaseCandidate } from '../../types/coordination-v1beta1.ts';
import { requiredText } from '../../validation/field-checks.ts';
import { kind } from '../kind.ts';
import { oldestEmulationVersion, validateStrategy } from './lease-strategy.ts';

const validateVersion = (path: string, text = ''): FieldError[] =>
  text === '' || semverOf(text) !== undefined ? [] : [invalid(path, text, 'must be a valid semantic version')];

function validateSpec({ spec }: LeaseCandidate): FieldError[] {
  const { leaseName, binaryVersion, emulationVersion, strategy } = spec ?? {};
  const binary = semverOf(binaryVersion);
  const emulated = semverOf(emulationVersion);
  const errors = [
    ...requiredText('spec.leaseName', leaseName),
    ...validateVersion('spec.emulationVersion', emulationVersion),
    ...requiredText('spec.binaryVersion', binaryVersion),
    ...validateVersion('spec.binaryVersion', binaryVersion),
  ];
  if (binary !== undefined && emulated !== undefined && compareSemver(binary, emulated) < 0) {
    errors.push(invalid('spec.binaryVersion', binaryVersion, 'must be greater than or equal to `emulationVersion`'));
  }
  if (!strategy) return [...errors, required('spec.strategy')];
  if (strategy === oldestEmulationVersion && emulated === undefined) {
    const why = `must be specified when \`strategy\` is '${oldestEmulationVersion}'`;
    errors.push(required('spec.emulationVersion', why));
  }
  return [...errors, ...validateStrategy(strategy)];
}

export const leaseCandidate = kind<LeaseCandidate>({
  group: 'coordination.k8s.io',
  version: 'v1beta1',
  plural: 'leasecandidates',
  unconditionalUpdate: false,
  createOnUpdate: true,
  deprecation: 'coordination.k8s.io/v1beta1 LeaseCandidate is deprecated in v1.36+, unavailable in v1.39+',
  validate: (candidate) => [
    ...validateObjectMeta(candidate.metadata, true, isConfigMapKey),
    ...validateSpec(candidate),
  ],
  validateUpdate: (candidate, old) => [
    ...validateSpec(candidate),
    ...validateImmutable(candidate.spec?.leaseName, old.spec?.leaseName, 'spec.leaseName'),
  ],
  columns: {
    cells: (object, nowMs) => [
      nameOf(object),
      object.spec?.leaseName ?? '',
      object.spec?.binaryVersion ?? '',
      object.spec?.emulationVersion ?? '',
      age(object, nowMs),
    ],
    texts: {
      LeaseName: 'leaseName is the name of the lease for which this candidate is contending. This field is immutable.',
    },
  },
  fieldLabels: fieldPaths('metadata.name', 'metadata.namespace', 'spec.leaseName'),
});
