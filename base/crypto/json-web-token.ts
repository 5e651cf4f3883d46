/** JSON Web Tokens of service accounts, with RSA or ECDSA signatures depending on the key (RFC 7515, RFC 7518). */
import { createHash, createPublicKey, type KeyObject, sign, verify } from 'node:crypto';
import { base64url, compactVerify, decodeJwt, decodeProtectedHeader, type JWTPayload, SignJWT } from 'jose';

/** The maximum length of a token. */
const tokenCharactersMax = 16 * 1024;

const ofCurve: Readonly<Record<string, string>> = { prime256v1: 'ES256', secp384r1: 'ES384', secp521r1: 'ES512' };

/** Returns the one algorithm that is accepted for a key, so that a token cannot choose a weaker one. */
function algorithmOf({ asymmetricKeyType: type, asymmetricKeyDetails: details }: KeyObject): string {
  const algorithm = type === 'rsa' ? 'RS256' : ofCurve[details?.namedCurve ?? ''];
  if (algorithm !== undefined) return algorithm;
  throw new Error(
    `a ${type ?? 'secret'} key cannot sign service account tokens: use RSA or EC with curve P-256, P-384 or P-521`,
  );
}

/** Returns the id of a public key: the digest of its DER form. */
const keyId = (key: KeyObject): string =>
  createHash('sha256')
    .update((key.type === 'private' ? createPublicKey(key) : key).export({ type: 'spki', format: 'der' }))
    .digest('base64url');

/** True for short RSA keys, which kube-apiserver accepts but jose refuses. */
const isShort = (key: KeyObject): boolean => (key.asymmetricKeyDetails?.modulusLength ?? Infinity) < 2048;

export async function signToken(key: KeyObject, claims: JWTPayload): Promise<string> {
  const header = { alg: algorithmOf(key), kid: keyId(key) };
  if (!isShort(key)) return new SignJWT(claims).setProtectedHeader(header).sign(key);
  const body = [header, claims].map((part) => base64url.encode(JSON.stringify(part))).join('.');
  return `${body}.${base64url.encode(sign('sha256', Buffer.from(body), key))}`;
}

/** Reads a token's claims without checking the signature. Use it only to choose an authenticator for the token. */
export function unverifiedClaims(token: string): JWTPayload | undefined {
  try {
    return token.length <= tokenCharactersMax ? decodeJwt(token) : undefined;
  } catch {
    return undefined; // the caller tries the next kind of token
  }
}

/** A key with its cached id. Computing the id takes longer than checking a signature. */
export interface VerifyingKey {
  readonly key: KeyObject;
  readonly id: string;
  readonly algorithm: string;
}

export const verifyingKey = (key: KeyObject): VerifyingKey => ({ key, id: keyId(key), algorithm: algorithmOf(key) });

async function isSignedBy(token: string, { key, id, algorithm }: VerifyingKey): Promise<boolean> {
  try {
    const { alg, kid = id } = decodeProtectedHeader(token);
    if (alg !== algorithm || kid !== id) return false;
    const dot = token.lastIndexOf('.');
    if (isShort(key))
      return verify('sha256', Buffer.from(token.slice(0, dot)), key, base64url.decode(token.slice(dot + 1)));
    await compactVerify(token, key, { algorithms: [algorithm] });
    return true;
  } catch {
    return false; // the token is malformed, or its signature is wrong
  }
}

/**
 * Returns the claims of a token that one of the keys has signed; undefined for any other string.
 * The caller must check the validity period.
 */
export async function verifiedClaims(token: string, keys: readonly VerifyingKey[]): Promise<JWTPayload | undefined> {
  const claims = unverifiedClaims(token);
  if (claims === undefined) return undefined;
  for (const key of keys) if (await isSignedBy(token, key)) return claims;
  return undefined;
}
