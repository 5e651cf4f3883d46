import { invalid, required, tooLong, type FieldError } from '../meta/field-error.ts';
import { mapBytes } from '../meta/names.ts';
import { annotationsBytesMax } from '../meta/object-meta.ts';
import { qualifiedName } from './field-checks.ts';

function domainPrefixedKey(path: string, key: string): FieldError[] {
  if (key === '') return [required(path)];
  const errors = qualifiedName(path, key);
  if (errors.length > 0 || key.split('/').length === 2) return errors;
  return [invalid(path, key, 'must be a domain-prefixed key (such as "acme.io/foo")')];
}

/** Validates annotations that are passed to a certificate's signer. Checks only their keys and total size. */
export function validateUserAnnotations(annotations: Record<string, string> | undefined, path: string): FieldError[] {
  return [
    ...Object.keys(annotations ?? {}).flatMap((key) => domainPrefixedKey(path, key.toLowerCase())),
    ...(mapBytes(annotations) > annotationsBytesMax ? [tooLong(path, annotationsBytesMax)] : []),
  ];
}
