import { X509Certificate } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { type PairPaths, certificateOf, readPairFiles, type KeyPair } from '../../../base/crypto/key-pair.ts';
import { undefinedIfMissing } from '../../../base/files/is-missing.ts';
import { writeWhole } from '../../../base/files/write-whole.ts';
import { UserError } from '../../../base/user-error.ts';
import { isDenied, noAccessText } from '../folders/cluster-owner.ts';

function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    if (isDenied(error)) throw new UserError(noAccessText(path));
    return undefinedIfMissing(error) ?? '';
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

export function pairPathsIn(dir: string, name: string): Required<PairPaths> {
  return { cert: join(dir, `${name}.crt`), key: join(dir, `${name}.key`), next: join(dir, `${name}.next`) };
}

/**
 * Two files cannot be replaced at once. So a third one holds the new certificate meanwhile, and `readPair` finds a pair
 * at every moment. The key comes first, because other code assumes that it exists if the certificate exists.
 */
export async function writePair(dir: string, name: string, pair: KeyPair, isDurable: boolean): Promise<void> {
  const { cert, key, next } = pairPathsIn(dir, name);
  const isRenewal = existsSync(cert);
  if (isRenewal) await writeWhole(next, pair.cert, { isDurable: false });
  await writeWhole(key, pair.key, { isDurable });
  await writeWhole(cert, pair.cert, { mode: 0o644, isDurable });
  if (isRenewal) await rm(next, { force: true });
}

/** Returns a certificate with its own key, also while they are being renewed. */
export function readPair(dir: string, name: string): KeyPair {
  const pair = readPairFiles(pairPathsIn(dir, name), (path) => readPkiFile(dir, basename(path)));
  if (certificateOf(pair)) return pair;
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
