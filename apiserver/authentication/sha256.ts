import * as crypto from 'node:crypto';

/**
 * Uses Node.js' single call if it exists (from 20.12 on), because each request with a token needs a hash, and it takes
 * only a third of the time.
 */
const hash = (crypto as Partial<typeof crypto>).hash;

export const sha256 = (text: string): string =>
  hash === undefined ? crypto.createHash('sha256').update(text).digest('base64') : hash('sha256', text, 'base64');
