import { X509Certificate, createPrivateKey } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { UserError } from '../../../base/user-error.ts';
import type { KeyPair } from './certificate.ts';

const textOf = (path: string): string => (existsSync(path) ? readFileSync(path, 'utf8') : '');

/** Reads a file of the PKI folder. Throws if it is missing or truncated, because OpenSSL's errors name no file. */
export function readPkiFile(dir: string, file: string): string {
  const pem = textOf(join(dir, file));
  if (/-----END [^-]+-----/.test(pem)) return pem;
  throw new UserError(`${join(dir, file)} is missing or damaged. \`kuorum doctor\` shows how to fix it`);
}

export const readPair = (dir: string, name: string): KeyPair => ({
  cert: readPkiFile(dir, `${name}.crt`),
  key: readPkiFile(dir, `${name}.key`),
});

/** Returns undefined if the file is missing, or if `parse` throws. */
export function parsed<T>(dir: string, file: string, parse: (pem: string) => T): T | undefined {
  const pem = textOf(join(dir, file));
  try {
    return parse(pem);
  } catch {
    return undefined;
  }
}

export const readCertificate = (dir: string, name: string): X509Certificate | undefined =>
  parsed(dir, `${name}.crt`, (pem) => new X509Certificate(pem));

/** Returns undefined if certificate and key do not match, for example if a process died after writing only one. */
export function certificateIn(dir: string, name: string): X509Certificate | undefined {
  const certificate = readCertificate(dir, name);
  const key = parsed(dir, `${name}.key`, createPrivateKey);
  return key !== undefined && certificate?.checkPrivateKey(key) === true ? certificate : undefined;
}

/** Returns the file of a pair that is missing or damaged. A key that does not match counts as damaged. */
export const unusableFileOf = (dir: string, name: string): string[] =>
  certificateIn(dir, name) === undefined ? [`${name}.${readCertificate(dir, name) ? 'key' : 'crt'}`] : [];
