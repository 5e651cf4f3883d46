import { invalid, required, type FieldError } from '../meta/field-error.ts';
import { isDns1035Label } from '../meta/names.ts';
import type { CustomResourceDefinitionNames } from '../types/apiextensions-v1.ts';
import { each, joinedMessages, kindName } from '../validation/field-checks.ts';

const labelErrors = (value: string, path: string): FieldError[] => joinedMessages(path, value, isDns1035Label(value));
const optionalLabelErrors = (value: string | undefined, path: string): FieldError[] =>
  value ? labelErrors(value, path) : [];
const optionalKindErrors = (value: string | undefined, path: string): FieldError[] =>
  value ? kindName(path, value) : [];

/** Validates spec.names or status.acceptedNames. */
export function validateNames(names: CustomResourceDefinitionNames, path: string): FieldError[] {
  const errors = [
    ...optionalLabelErrors(names.plural, `${path}.plural`),
    ...optionalLabelErrors(names.singular, `${path}.singular`),
    ...optionalKindErrors(names.kind, `${path}.kind`),
    ...optionalKindErrors(names.listKind, `${path}.listKind`),
    ...each(names.shortNames, `${path}.shortNames`, labelErrors),
  ];
  if (names.kind && names.kind === names.listKind) {
    errors.push(invalid(`${path}.listKind`, names.listKind, 'kind and listKind may not be the same'));
  }
  return [...errors, ...each(names.categories, `${path}.categories`, labelErrors)];
}

export const requiredNames = (names: CustomResourceDefinitionNames, path: string): FieldError[] =>
  (['plural', 'singular', 'kind', 'listKind'] as const)
    .filter((name) => !names[name])
    .map((name) => required(`${path}.${name}`));
