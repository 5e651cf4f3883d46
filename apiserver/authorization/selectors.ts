/** Converts between the selectors of a request and those of a SubjectAccessReview. */
import { escapeValue, fieldRequirements } from '../../api/meta/fields.ts';
import { matcherOfSelector, parseLabelSelector, SelectorError, type SelectorOperator } from '../../api/meta/labels.ts';
import type { ResourceAttributes } from '../../api/types/authorization-v1.ts';
import type { RequestInfo } from '../request/request-info.ts';

type RequestSelectors = Pick<RequestInfo, 'fieldSelector' | 'labelSelector'>;
type ReviewSelectors = Pick<ResourceAttributes, 'fieldSelector' | 'labelSelector'>;

const labelOperators: Partial<Record<SelectorOperator, string>> = {
  '=': 'In',
  '==': 'In',
  in: 'In',
  '!=': 'NotIn',
  notin: 'NotIn',
  exists: 'Exists',
  '!': 'DoesNotExist',
};
const fieldOperators = new Map([
  ['In', '='],
  ['NotIn', '!='],
]);

/**
 * Returns no requirements if the selector is invalid. That is safe: the user then needs permission for all objects, not
 * only for the selected ones.
 */
function valid<T>(read: () => readonly T[]): readonly T[] {
  try {
    return read();
  } catch (error) {
    if (error instanceof SelectorError) return [];
    throw error;
  }
}

/** Converts a request's selectors to requirements, for the SubjectAccessReview that a webhook receives. */
export function reviewSelectors({ fieldSelector = '', labelSelector = '' }: RequestSelectors): ReviewSelectors {
  const fields = valid(() => fieldRequirements(fieldSelector)).map(({ field, equals, value }) => ({
    key: field,
    operator: equals ? 'In' : 'NotIn',
    values: [value],
  }));
  const labels = valid(() => parseLabelSelector(labelSelector).requirements).flatMap(({ key, operator, values }) => {
    const named = labelOperators[operator];
    return named === undefined ? [] : [{ key, operator: named, ...(values.length > 0 && { values: [...values] }) }];
  });
  return {
    ...(fields.length > 0 && { fieldSelector: { requirements: fields } }),
    ...(labels.length > 0 && { labelSelector: { requirements: labels } }),
  };
}

/** Returns the selectors of the request that a review asks about. */
export function requestSelectors({ fieldSelector, labelSelector }: ReviewSelectors): RequestSelectors {
  const fields = fieldSelector?.requirements?.flatMap(({ key, operator, values = [] }) => {
    const sign = fieldOperators.get(operator);
    // skip keys that contain selector syntax, because such a key could inject further requirements
    if (sign === undefined || values.length !== 1 || /[\\,=!]/.test(key)) return [];
    return [`${key}${sign}${escapeValue(values[0] ?? '')}`];
  });
  const labels = labelSelector?.requirements?.flatMap((requirement) =>
    valid(() => [matcherOfSelector({ matchExpressions: [requirement] }).toString()]),
  );
  return {
    fieldSelector: fieldSelector?.rawSelector || fields?.join(','),
    labelSelector: labelSelector?.rawSelector || labels?.join(','),
  };
}
