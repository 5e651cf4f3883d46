import { age, nameOf } from '../../columns/cell-text.ts';
import type { FieldError } from '../../meta/field-error.ts';
import { validateLabels } from '../../meta/labels.ts';
import { nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateImmutable, validateObjectMeta } from '../../meta/object-meta.ts';
import type { RuntimeClass, Scheduling } from '../../types/node-v1.ts';
import { each, requiredLabel, unique } from '../../validation/field-checks.ts';
import { validateResources } from '../../validation/resources.ts';
import { validateTolerations } from '../../validation/scheduling.ts';
import { nodeLabelWarning } from '../../warnings/node-labels.ts';
import { kind } from '../kind.ts';

function validateScheduling({ nodeSelector, tolerations }: Scheduling): FieldError[] {
  const at = 'scheduling.tolerations';
  const seen = new Set<string>();
  return [
    ...validateLabels(nodeSelector, 'scheduling.nodeSelector'),
    ...validateTolerations(tolerations, at),
    ...each(tolerations, at, (toleration, tolerationAt) => {
      const { key, operator, value, effect } = toleration;
      return unique(seen, tolerationAt, JSON.stringify([key, operator, value, effect]), toleration);
    }),
  ];
}

const validatePodSettings = ({ overhead, scheduling }: Partial<RuntimeClass>): FieldError[] => [
  ...(overhead ? validateResources({ limits: overhead.podFixed ?? {} }, 'overhead') : []),
  ...(scheduling ? validateScheduling(scheduling) : []),
];

export const runtimeClass = kind<RuntimeClass>({
  group: 'node.k8s.io',
  version: 'v1',
  plural: 'runtimeclasses',
  unconditionalUpdate: false,
  createOnUpdate: true,
  validate: ({ metadata, handler, ...settings }) => [
    ...validateObjectMeta(metadata, false, nameIsDnsSubdomain),
    ...requiredLabel('handler', handler),
    ...validatePodSettings(settings),
  ],
  validateUpdate: (object, old) => [
    ...validatePodSettings(object),
    ...validateImmutable(object.handler, old.handler, 'handler', null),
  ],
  warnings: ({ scheduling }) =>
    Object.keys(scheduling?.nodeSelector ?? {}).flatMap((label) => {
      const why = nodeLabelWarning(label);
      return why === undefined ? [] : [`scheduling.nodeSelector: ${why}`];
    }),
  columns: {
    cells: (object, nowMs) => [nameOf(object), object.handler, age(object, nowMs)],
  },
});
