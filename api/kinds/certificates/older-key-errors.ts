/**
 * Checks PodCertificateRequests that give their key in the older form: a public key and a signature of the pod's UID.
 */
import { hasSigned, readPublicKey } from '../../../base/crypto/public-key.ts';
import { base64Length, base64ToBytes } from '../../meta/base64.ts';
import { invalid, omitValue, tooLong, type FieldError } from '../../meta/field-error.ts';
import type { PodCertificateRequestSpec } from '../../types/certificates-v1beta1.ts';

const keyPath = 'spec.pkixPublicKey';
const proofPath = 'spec.proofOfPossession';
const bytesMax = 10 * 1024;

const rsaBits = [3072, 4096];

const curves = ['prime256v1', 'secp384r1', 'secp521r1'];
/**
 * `weakCurve` and `otherTypes` are unsupported, but Go can parse them, so they get specific errors, not a parse error.
 */
const weakCurve = 'secp224r1';
const otherTypes = ['dsa', 'x25519'];

/** Validates `spec.pkixPublicKey` and `spec.proofOfPossession`. Call it only if both are set. */
export function olderKeyErrors({
  pkixPublicKey = '',
  proofOfPossession = '',
  podUID,
}: PodCertificateRequestSpec): FieldError[] {
  if (base64Length(pkixPublicKey) > bytesMax) return [tooLong(keyPath, bytesMax)];
  if (base64Length(proofOfPossession) > bytesMax) return [tooLong(proofPath, bytesMax)];
  const key = readPublicKey(base64ToBytes(pkixPublicKey));
  const { namedCurve = '', modulusLength = 0 } = key?.asymmetricKeyDetails ?? {};
  const type = key?.asymmetricKeyType ?? '';
  if (otherTypes.includes(type)) {
    return [invalid(keyPath, pkixPublicKey, 'unknown public key type; supported types are Ed25519, ECDSA, and RSA')];
  }
  if (namedCurve === weakCurve) {
    return [invalid(keyPath, 'curve P-224', 'elliptic public keys must use curve P256 or P384')];
  }
  if (key === undefined || !(type === 'ed25519' || type === 'rsa' || curves.includes(namedCurve))) {
    return [invalid(keyPath, pkixPublicKey, 'must be a valid PKIX-serialized public key')];
  }
  const bits = Math.ceil(modulusLength / 8) * 8;
  if (type === 'rsa' && !rsaBits.includes(bits)) {
    return [invalid(keyPath, `${bits}-bit modulus`, 'RSA keys must have modulus size 3072 or 4096')];
  }
  if (hasSigned(key, podUID, base64ToBytes(proofOfPossession))) return [];
  return [invalid(proofPath, omitValue, 'could not verify proof-of-possession signature')];
}
