import { invalid, required, type FieldError } from '../meta/field-error.ts';
import { isDns1035Label } from '../meta/names.ts';
import type { CustomResourceDefinitionNames } from '../types/apiextensions-v1.ts';
import { each, joinedMessages, kindName } from '../validation/field-checks.ts';

const listed = (value: string, path: string): FieldError[] => joinedMessages(path, value, isDns1035Label(value));
const label = (path: string, value: string | undefined): FieldError[] => (value ? listed(value, path) : []);

const kindLabel = (path: string, value: string | undefined): FieldError[] => (value ? kindName(path, value) : []);

/** Validates spec.names or status.acceptedNames. */
export function validateNames(names: CustomResourceDefinitionNames, path: string): FieldError[] {
  const errors = [
    ...label(`${path}.plural`, names.plural),
    ...label(`${path}.singular`, names.singular),
    ...kindLabel(`${path}.kind`, names.kind),
    ...kindLabel(`${path}.listKind`, names.listKind),
    ...each(names.shortNames, `${path}.shortNames`, listed),
  ];
  if (names.kind && names.kind === names.listKind) {
    errors.push(invalid(`${path}.listKind`, names.listKind, 'kind and listKind may not be the same'));
  }
  return [...errors, ...each(names.categories, `${path}.categories`, listed)];
}

export const requiredNames = (names: CustomResourceDefinitionNames, path: string): FieldError[] =>
  (['plural', 'singular', 'kind', 'listKind'] as const)
    .filter((name) => !names[name])
    .map((name) => required(`${path}.${name}`));
