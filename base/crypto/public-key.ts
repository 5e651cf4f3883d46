/** Parses public keys in DER (SubjectPublicKeyInfo), and verifies SHA-256 signatures with them. */
import { constants, createPublicKey, verify, type KeyObject } from 'node:crypto';

/** Returns undefined if the bytes are not exactly one key. */
export function readPublicKey(der: Uint8Array): KeyObject | undefined {
  try {
    const key = createPublicKey({ key: Buffer.from(der), format: 'der', type: 'spki' });
    return key.export({ format: 'der', type: 'spki' }).equals(der) ? key : undefined;
  } catch {
    return undefined;
  }
}

/** Verifies a signature: RSASSA-PSS with any salt length, ECDSA in DER, or Ed25519, which does its own hashing. */
export function hasSigned(key: KeyObject, text: string, signature: Uint8Array): boolean {
  const hash = key.asymmetricKeyType === 'ed25519' ? null : 'sha256';
  const pss = { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: constants.RSA_PSS_SALTLEN_AUTO };
  return verify(hash, Buffer.from(text), key.asymmetricKeyType === 'rsa' ? { key, ...pss } : key, signature);
}
