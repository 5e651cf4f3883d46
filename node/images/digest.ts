import { createHash } from 'node:crypto';
import { ImageError } from './image-error.ts';

export const digestOf = (bytes: Buffer): string => `sha256:${createHash('sha256').update(bytes).digest('hex')}`;

export const isDigest = (text: string): boolean => /^sha256:[0-9a-f]{64}$/.test(text);

/** Returns a digest's 64 hex digits. Throws for an invalid digest, because the result is used as a file name. */
export function hexOf(digest: unknown): string {
  if (typeof digest === 'string' && isDigest(digest)) return digest.slice('sha256:'.length);
  throw new ImageError('invalid', `not a sha256 digest: ${String(digest).slice(0, 100)}`);
}
