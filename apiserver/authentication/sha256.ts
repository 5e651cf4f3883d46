import * as crypto from 'node:crypto';

/**
 * Uses the one-shot `crypto.hash` if it exists (since Node.js 20.12).
 * It is three times as fast, and each request with a token needs a hash.
 */
const hash = (crypto as Partial<typeof crypto>).hash;

export const sha256 = (text: string): string =>
  hash === undefined ? crypto.createHash('sha256').update(text).digest('base64') : hash('sha256', text, 'base64');
