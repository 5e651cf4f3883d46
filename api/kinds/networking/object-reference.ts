import type { FieldError } from '../../meta/field-error.ts';
import type { TypedLocalObjectReference } from '../../types/core-v1.ts';
import { dnsSubdomain, pathSegment } from '../../validation/field-checks.ts';

export function validateObjectReference(reference: TypedLocalObjectReference, path: string): FieldError[] {
  const { apiGroup } = reference;
  return [
    ...(typeof apiGroup === 'string' ? dnsSubdomain(`${path}.apiGroup`, apiGroup) : []), // null also means unset
    ...pathSegment(`${path}.kind`, reference.kind),
    ...pathSegment(`${path}.name`, reference.name),
  ];
}
