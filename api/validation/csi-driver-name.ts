import { required, tooLong, type FieldError } from '../meta/field-error.ts';
import { byteLength, isDns1123Subdomain } from '../meta/names.ts';
import { named } from './field-checks.ts';

const driverNameBytesMax = 63;

export function csiDriverName(path: string, name: string | undefined): FieldError[] {
  if (!name) return [required(path)];
  const lowerCase = name.toLowerCase();
  const errors = byteLength(lowerCase) > driverNameBytesMax ? [tooLong(path, driverNameBytesMax)] : [];
  return [...errors, ...named(path, name, isDns1123Subdomain(lowerCase))];
}
