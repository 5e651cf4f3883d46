import { X509Certificate, createPrivateKey } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { textOrEmpty } from '../system/text-or-empty.ts';

/** PEM strings of a certificate and its key. */
export interface KeyPair {
  readonly cert: string;
  readonly key: string;
}

/** The paths of a certificate and its key. */
export interface PairPaths extends KeyPair {
  /** the file that holds the new certificate while a renewal replaces first the key, then the certificate */
  readonly next?: string;
}

/** Throws if the certificate is unreadable, or if the key does not match it. */
export function checkPair(cert: string, key: string): X509Certificate {
  const certificate = new X509Certificate(cert);
  if (!certificate.checkPrivateKey(createPrivateKey(key))) throw new Error('the key does not match the certificate');
  return certificate;
}

/** Returns the certificate, unless either part is unreadable or the key does not match. */
export function certificateOf({ cert, key }: KeyPair): X509Certificate | undefined {
  try {
    return checkPair(cert, key);
  } catch {
    return undefined;
  }
}

/** Reads a certificate and its key: during a renewal, both old or both new. The caller checks that they match. */
export function readPairFiles(paths: PairPaths, read = (path: string) => readFileSync(path, 'utf8')): KeyPair {
  if (paths.next === undefined) return { cert: read(paths.cert), key: read(paths.key) };
  const key = read(paths.key);
  const next = { cert: textOrEmpty(paths.next), key };
  if (next.cert !== '' && certificateOf(next)) return next;
  const cert = read(paths.cert);
  return read(paths.key) === key ? { cert, key } : readPairFiles(paths, read);
}
