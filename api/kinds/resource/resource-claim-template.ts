import { age, nameOf } from '../../columns/cell-text.ts';
import type { FieldError } from '../../meta/field-error.ts';
import { nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateImmutable, validateObjectMeta, validateTemplateMeta } from '../../meta/object-meta.ts';
import type { ResourceClaimTemplate } from '../../types/resource-v1.ts';
import { kind } from '../kind.ts';
import { validateDeviceClaim } from './device-claim-validation.ts';

const validateTemplate = ({ metadata, spec }: ResourceClaimTemplate): FieldError[] => [
  ...validateObjectMeta(metadata, true, nameIsDnsSubdomain),
  ...validateTemplateMeta(spec?.metadata ?? {}, 'spec.metadata'),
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
