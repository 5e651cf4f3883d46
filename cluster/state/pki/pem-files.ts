import { X509Certificate, createPrivateKey } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { writeWhole } from '../../../base/files/write-whole.ts';
import { UserError } from '../../../base/user-error.ts';
import type { KeyPair } from './certificate.ts';
import { isDenied, noAccessText } from '../folders/cluster-owner.ts';

function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT' || code === 'ENOTDIR') return '';
    throw isDenied(error) ? new UserError(noAccessText(path)) : error;
  }
}

const damaged = (path: string): UserError =>
  new UserError(`${path} is missing or damaged. \`kuorum doctor\` shows how to fix it`);

/** Reads a file of the PKI folder. Throws if it is missing or truncated, because OpenSSL's errors name no file. */
export function readPkiFile(dir: string, file: string): string {
  const pem = textOf(join(dir, file));
  if (/-----END [^-]+-----/.test(pem)) return pem;
  throw damaged(join(dir, file));
}

/** Returns the certificate, unless either part is unreadable or the key does not match. */
function certificateOf({ cert, key }: KeyPair): X509Certificate | undefined {
  try {
    const certificate = new X509Certificate(cert);
    return certificate.checkPrivateKey(createPrivateKey(key)) ? certificate : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Two files cannot be replaced at once. So a third one holds the new certificate meanwhile, and `readPair` finds a pair
 * at every moment. The key comes first, because other code assumes that it exists if the certificate exists.
 */
export async function writePair(dir: string, name: string, pair: KeyPair, isDurable: boolean): Promise<void> {
  const file = (ending: string): string => join(dir, `${name}.${ending}`);
  const isRenewal = existsSync(file('crt'));
  if (isRenewal) await writeWhole(file('next'), pair.cert, { isDurable: false });
  await writeWhole(file('key'), pair.key, { isDurable });
  await writeWhole(file('crt'), pair.cert, { mode: 0o644, isDurable });
  if (isRenewal) await rm(file('next'), { force: true });
}

/** Returns a certificate with its own key, also while they are being renewed. */
export function readPair(dir: string, name: string): KeyPair {
  const key = readPkiFile(dir, `${name}.key`);
  const next = { cert: textOf(join(dir, `${name}.next`)), key };
  if (next.cert !== '' && certificateOf(next)) return next;
  const pair = { cert: readPkiFile(dir, `${name}.crt`), key };
  if (certificateOf(pair)) return pair;
  if (readPkiFile(dir, `${name}.key`) !== key) return readPair(dir, name);
  throw damaged(join(dir, unusableFileOf(dir, name)[0] ?? `${name}.key`));
}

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
export const certificateIn = (dir: string, name: string): X509Certificate | undefined =>
  certificateOf({ cert: textOf(join(dir, `${name}.crt`)), key: textOf(join(dir, `${name}.key`)) });

/** Returns the file of a pair that is missing or damaged. A key that does not match counts as damaged. */
export const unusableFileOf = (dir: string, name: string): string[] =>
  certificateIn(dir, name) === undefined ? [`${name}.${readCertificate(dir, name) ? 'key' : 'crt'}`] : [];
