import { type X509Certificate, createHash, randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createSecureContext, type SecureContext, type TLSSocket } from 'node:tls';
import { isMissing } from '../../base/files/is-missing.ts';
import { writeWholeSync } from '../../base/files/write-whole.ts';
import { type KeyPair, certificateOf } from '../../base/crypto/key-pair.ts';
import { UserError } from '../../base/user-error.ts';
import { rejoinAdvice, tableFileOf } from '../state/config/machine-table.ts';

/**
 * A machine's key pair. `key` is the hash of the public key, and identifies the machine. The certificate serves only to
 * carry the public key in the TLS handshake, so its names and validity period are not checked.
 */
export interface Identity {
  readonly key: string;
  readonly pair: KeyPair;
  readonly context: SecureContext;
}

export const hashOf = (bytes: Uint8Array | string): string => createHash('sha256').update(bytes).digest('base64url');

/** Returns 32 random bytes in base64url, the same format as a key's hash. */
export const newSecret = (): string => randomBytes(32).toString('base64url');

const keyIn = ({ publicKey }: X509Certificate): string => hashOf(publicKey.export({ type: 'spki', format: 'der' }));

/** Returns the hash of the public key that the other side has proven it owns, or '' without a readable certificate. */
export function keyOfRemote(socket: TLSSocket): string {
  try {
    const certificate = socket.getPeerX509Certificate();
    return certificate === undefined ? '' : keyIn(certificate);
  } catch {
    return ''; // a key of a kind that Node.js cannot read
  }
}

/** Reads the machine's key from this folder. Creates it there, unless other machines already know the old one. */
export async function ensureIdentity(folder: string): Promise<Identity> {
  const certFile = join(folder, 'machine.crt');
  if (isMissing(certFile) && isMissing(tableFileOf(dirname(folder)))) {
    const { cert, key } = await (await import('../../base/crypto/certificate.ts')).createCa('kuorum-machine', 36_500);
    writeWholeSync(join(folder, 'machine.key'), key);
    writeWholeSync(certFile, cert);
  }
  const read = (path: string): string => (isMissing(path) ? '' : readFileSync(path, 'utf8'));
  const pair = { cert: read(certFile), key: read(join(folder, 'machine.key')) };
  const certificate = certificateOf(pair);
  if (certificate === undefined)
    throw new UserError(
      `machine.crt or machine.key in ${folder} is missing or damaged. Restore both. Or, ${rejoinAdvice}`,
    );
  const context = createSecureContext({ ...pair, minVersion: 'TLSv1.3' });
  return { key: keyIn(certificate), pair, context };
}
