import { createHash } from 'node:crypto';
import { memoizedByObject } from '../memoized.ts';

const contentOf = memoizedByObject((object: object) => {
  const json = JSON.stringify(object);
  return { hash: createHash('sha256').update(json).digest('base64'), length: json.length };
});

/** Returns the hash of an object's JSON. It is cached, so do not change the object afterwards. */
export const contentHash = (object: object): string => contentOf(object).hash;

/** Returns the length of the object's JSON in characters. */
export const contentLength = (object: object): number => contentOf(object).length;
