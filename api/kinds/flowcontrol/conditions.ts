/** Conditions of flow schemas and priority levels. */
import type { FieldError } from '../../meta/field-error.ts';
import { each, requiredText, unique } from '../../validation/field-checks.ts';

export function validateConditions(status: { conditions?: { type?: string }[] } | undefined): FieldError[] {
  const types = new Set<string>();
  return each(status?.conditions, 'status.conditions', ({ type = '' }, at) => [
    ...unique(types, `${at}.type`, type),
    ...requiredText(`${at}.type`, type),
  ]);
}
