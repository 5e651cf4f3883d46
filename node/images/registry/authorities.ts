import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { messageOf } from '../../../base/message-of.ts';
import { ImageError } from '../image-error.ts';

/** The files with the trusted certificates on different Linux distributions. */
const bundles = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/ssl/cert.pem',
];

/** Throws for temporary errors, because the process keeps the list of CAs until it ends. */
function throwIfTemporary(error: unknown): void {
  if (!['EMFILE', 'ENFILE', 'ENOMEM', 'EIO'].includes((error as NodeJS.ErrnoException).code ?? '')) return;
  throw new ImageError('unavailable', `cannot read the trusted certificates: ${messageOf(error)}`, { cause: error });
}

function readIfThere(path: string | undefined): string | undefined {
  try {
    return path ? readFileSync(path, 'utf8') : undefined;
  } catch (error) {
    throwIfTemporary(error);
    return undefined;
  }
}

function filesIn(folder: string): string[] {
  try {
    return readdirSync(folder).map((name) => join(folder, name));
  } catch (error) {
    throwIfTemporary(error);
    return [];
  }
}

/**
 * Returns the PEM of all CAs that this machine trusts. Node.js's built-in CAs are not enough, because companies add
 * their own to the system's trust store.
 */
export function trustedAuthorities(environment: NodeJS.ProcessEnv = process.env): string[] {
  const { SSL_CERT_FILE, SSL_CERT_DIR = '', NODE_EXTRA_CA_CERTS } = environment;
  const ofMachine = (SSL_CERT_FILE ? [SSL_CERT_FILE] : bundles).map(readIfThere).find((text) => text !== undefined);
  const more = [NODE_EXTRA_CA_CERTS, ...SSL_CERT_DIR.split(':').flatMap(filesIn)].map(readIfThere);
  return [...new Set([...rootCertificates, ofMachine, ...more])].filter((text) => text !== undefined);
}
