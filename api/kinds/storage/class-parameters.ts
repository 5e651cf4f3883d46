/** Validates the parameters of StorageClasses and VolumeAttributesClasses. */
import { invalid, required, tooLong, type FieldError } from '../../meta/field-error.ts';
import { mapBytes } from '../../meta/names.ts';
import { qualifiedName } from '../../validation/field-checks.ts';

const parametersMax = 512;
const parametersBytesMax = 256 * 1024;

export const validateProvisioner = (name: string | undefined, path: string): FieldError[] =>
  name ? qualifiedName(path, name.toLowerCase()) : [required(path)];

export function validateParameters(parameters: Record<string, string> | undefined, mayBeEmpty: boolean): FieldError[] {
  const entries = Object.entries(parameters ?? {});
  const at = 'parameters';
  if (entries.length > parametersMax) return [tooLong(at, parametersMax)];
  const errors: FieldError[] = [];
  if (entries.some(([key]) => key === '')) errors.push(invalid(at, '', 'field can not be empty.'));
  if (mapBytes(parameters) > parametersBytesMax) errors.push(tooLong(at, parametersBytesMax));
  if (!mayBeEmpty && entries.length === 0) errors.push(required(at, 'must contain at least one key/value pair'));
  return errors;
}
