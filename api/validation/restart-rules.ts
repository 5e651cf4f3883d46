/** Validates a container's restart policy and rules, which override the pod's policy. */
import { required, tooMany, type FieldError } from '../meta/field-error.ts';
import type { Container } from '../types/core-v1.ts';
import { each, oneOfIfSet } from './field-checks.ts';

const policies = ['Always', 'Never', 'OnFailure'];
const actions = ['Restart', 'RestartAllContainers'];
const operators = ['In', 'NotIn'];
const rulesMax = 20;
const exitCodesMax = 255;

export function validateRestartRules(container: Container, path: string): FieldError[] {
  const { restartPolicy: policy } = container;
  const rules = container.restartPolicyRules ?? [];
  const errors: FieldError[] = [];
  if (policy === undefined) {
    if (rules.length === 0) return [];
    errors.push(required(`${path}.restartPolicy`, 'must specify restartPolicy when restart rules are used'));
  } else errors.push(...oneOfIfSet(`${path}.restartPolicy`, policy, policies));
  const at = `${path}.restartPolicyRules`;
  if (rules.length > rulesMax) errors.push(tooMany(at, rules.length, rulesMax));
  return [
    ...errors,
    ...each(rules, at, ({ action, exitCodes }, ruleAt) => {
      const found = oneOfIfSet(`${ruleAt}.action`, action ?? '', actions);
      if (!exitCodes) return [...found, required(`${ruleAt}.exitCodes`, 'must be specified')];
      const { operator, values = [] } = exitCodes;
      found.push(...oneOfIfSet(`${ruleAt}.exitCodes.operator`, operator ?? '', operators));
      if (values.length > exitCodesMax) found.push(tooMany(`${ruleAt}.exitCodes.values`, values.length, exitCodesMax));
      return found;
    }),
  ];
}
