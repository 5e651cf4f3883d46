import { createPrivateKey, createPublicKey } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { checkCertificates } from '../../base/crypto/check-certificates.ts';
import { yamlText } from '../../base/text/yaml-text.ts';
import { UserError } from '../../base/user-error.ts';
import { withErrorPrefix } from '../../base/with-error-prefix.ts';

/** Reads a PEM file. Throws a UserError that names the flag. */
export function readPem(flag: string, path: string): string {
  // `yamlText` also accepts UTF-16, a byte order mark and CRLF
  return withErrorPrefix(`--${flag}`, () => yamlText(readFileSync(path)));
}

const parsers = { certificate: checkCertificates, 'private key': createPrivateKey, 'public key': createPublicKey };
export type PemContent = keyof typeof parsers;

/** Like `readPem`, but also throws if the file lacks the expected content. */
export function readPemOf(content: PemContent, flag: string, path: string): string {
  const text = readPem(flag, path);
  try {
    parsers[content](text);
  } catch (error) {
    throw new UserError(`--${flag} ${path}: a ${content} in PEM format is expected`, 1, { cause: error });
  }
  return text;
}
