import { readFileSync } from 'node:fs';
import { yamlText } from '../../base/text/yaml-text.ts';
import { UserError, messageOf } from '../../base/user-error.ts';

/** Reads a PEM file. Throws a UserError that names the flag. */
export function readPem(flag: string, path: string): string {
  try {
    return yamlText(readFileSync(path)); // also accepts UTF-16, a byte order mark and CRLF
  } catch (error) {
    throw new UserError(`--${flag}: ${messageOf(error)}`);
  }
}
