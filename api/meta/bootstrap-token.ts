import { timeMsOf } from './time.ts';
import type { Secret } from '../types/core-v1.ts';

export const bootstrapTokenType = 'bootstrap.kubernetes.io/token';
export const bootstrapTokenNamespace = 'kube-system';

const namePattern = /^bootstrap-token-([a-z0-9]{6})$/;

export const secretText = ({ data }: Secret, key: string): string =>
  Buffer.from((data && Object.hasOwn(data, key) ? data[key] : undefined) ?? '', 'base64').toString('utf8');

/** The token's remaining lifetime: Infinity if it has no `expiration`, 0 if that time is past or invalid. */
export function remainingMs(secret: Secret, nowMs: number): number {
  const expiration = secretText(secret, 'expiration');
  if (expiration === '') return Number.POSITIVE_INFINITY;
  const endMs = timeMsOf(expiration);
  return Number.isNaN(endMs) ? 0 : Math.max(0, endMs - nowMs);
}

/** The id and secret of a token with `usage-bootstrap-signing`; undefined for other Secrets. */
export function signingToken(
  secret: Secret,
  nowMs: number,
): { readonly id: string; readonly secret: string } | undefined {
  const id = secretText(secret, 'token-id');
  const own = secretText(secret, 'token-secret');
  if (id === '' || own === '' || namePattern.exec(secret.metadata?.name ?? '')?.[1] !== id) return undefined;
  if (remainingMs(secret, nowMs) === 0 || secretText(secret, 'usage-bootstrap-signing') !== 'true') return undefined;
  return { id, secret: own };
}
