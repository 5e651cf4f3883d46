import { hash } from 'node:crypto';

/** `hash` is three times as fast as `createHash`, which matters because the token of every request is hashed. */
export const sha256 = (text: string): string => hash('sha256', text, 'base64');
