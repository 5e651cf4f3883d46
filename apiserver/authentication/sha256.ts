import * as crypto from 'node:crypto';

/**
 * Uses the one-shot `crypto.hash` if it exists (since Node.js 20.12).
 * It is three times as fast as `createHash`, which matters because the token of every request is hashed.
 */
const hash = (crypto as Partial<typeof crypto>).hash;

export const sha256 = (text: string): string =>
  hash === undefined ? crypto.createHash('sha256').update(text).digest('base64') : hash('sha256', text, 'base64');
