import { containerCells, labelsText, nameOf } from '../../columns/cell-text.ts';
import type { FieldError } from '../../meta/field-error.ts';
import { nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateObjectMeta } from '../../meta/object-meta.ts';
import type { PodTemplate } from '../../types/core-v1.ts';
import { validatePodTemplate } from '../../validation/pod-spec.ts';
import { templateWarnings } from '../../warnings/pod-warnings.ts';
import { kind } from '../kind.ts';

const validateStoredTemplate = (object: PodTemplate): FieldError[] => [
  ...validateObjectMeta(object.metadata, true, nameIsDnsSubdomain),
  ...validatePodTemplate(object.template ?? {}, 'template'),
];

const validateStoredTemplateUpdate = (object: PodTemplate): FieldError[] =>
  validatePodTemplate(object.template ?? {}, 'template');

export const podTemplate = kind<PodTemplate>({
  group: '',
  version: 'v1',
  plural: 'podtemplates',
  generationOf: ['template'],
  returnsDeleted: true,
  validate: validateStoredTemplate,
  validateUpdate: validateStoredTemplateUpdate,
  warnings: (object) => templateWarnings(object.template, 'template'),
  podSpecOf: (object) => object.template?.spec,
  columns: {
    cells: (object) => [
      nameOf(object),
      ...containerCells(object.template),
      labelsText(object.template?.metadata?.labels),
    ],
    texts: { 'Pod Labels': 'The labels for the pod template.' },
  },
});
