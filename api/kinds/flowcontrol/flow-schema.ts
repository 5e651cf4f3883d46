import { conditionOf } from '../../meta/conditions.ts';
import { age, nameOf, none } from '../../columns/cell-text.ts';
import { keepMetadata } from '../../meta/keep-metadata.ts';
import { specOf } from '../../meta/spec-of.ts';
import type { FlowSchema } from '../../types/flowcontrol-v1.ts';
import { kind } from '../kind.ts';
import { validateConditions } from './conditions.ts';
import { validateFlowSchema } from './flow-schema-validation.ts';

function flowSchemaDefaults(schema: FlowSchema): void {
  specOf(schema).matchingPrecedence ||= 1000;
}

export const flowSchema = kind<FlowSchema>({
  group: 'flowcontrol.apiserver.k8s.io',
  version: 'v1',
  plural: 'flowschemas',
  generationOf: ['spec'],
  validate: validateFlowSchema,
  validateUpdate: validateFlowSchema,
  validateStatusUpdate: ({ status }) => validateConditions(status),
  defaults: flowSchemaDefaults,
  prepareForCreate(object) {
    object.status = {};
  },
  prepareForStatusUpdate: keepMetadata,
  resetFields: { status: ['metadata', 'spec'] },
  columns: {
    cells: (object, nowMs) => {
      const dangling = conditionOf(object, 'Dangling')?.status;
      return [
        nameOf(object),
        object.spec?.priorityLevelConfiguration?.name ?? '',
        object.spec?.matchingPrecedence ?? 0,
        object.spec?.distinguisherMethod?.type ?? none,
        age(object, nowMs),
        dangling === undefined ? '?' : dangling,
      ];
    },
    texts: {
      PriorityLevel: ['flowcontrol.v1.PriorityLevelConfigurationReference', 'name'],
      MatchingPrecedence: ['flowcontrol.v1.FlowSchemaSpec', 'matchingPrecedence'],
      DistinguisherMethod: ['flowcontrol.v1.FlowSchemaSpec', 'distinguisherMethod'],
      MissingPL: 'references a broken or non-existent PriorityLevelConfiguration',
    },
  },
});
