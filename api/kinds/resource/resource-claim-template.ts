import { age, nameOf } from '../../columns/cell-text.ts';
import { forbidden, type FieldError } from '../../meta/field-error.ts';
import { validateLabels } from '../../meta/labels.ts';
import { nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateAnnotations, validateImmutable, validateObjectMeta } from '../../meta/object-meta.ts';
import type { ResourceClaimTemplate } from '../../types/resource-v1.ts';
import { kind } from '../kind.ts';
import { validateDeviceClaim } from './device-claim-validation.ts';

const validateTemplate = ({ metadata, spec }: ResourceClaimTemplate): FieldError[] => [
  ...validateObjectMeta(metadata, true, nameIsDnsSubdomain),
  ...validateLabels(spec?.metadata?.labels, 'spec.metadata.labels'),
  ...validateAnnotations(spec?.metadata?.annotations, 'spec.metadata.annotations'),
  ...Object.keys(spec?.metadata ?? {})
    .filter((key) => key !== 'labels' && key !== 'annotations')
    .map((key) => forbidden(`spec.metadata.${key}`, 'cannot be set')),
  ...validateDeviceClaim(spec?.spec?.devices, 'spec.spec.devices'),
];

export const resourceClaimTemplate = kind<ResourceClaimTemplate>({
  group: 'resource.k8s.io',
  version: 'v1',
  plural: 'resourceclaimtemplates',
  returnsDeleted: true,
  validate: validateTemplate,
  validateUpdate: (template, old) => validateImmutable(template.spec, old.spec, 'spec'),
  columns: { cells: (object, nowMs) => [nameOf(object), age(object, nowMs)] },
});
