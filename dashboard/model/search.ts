import type { Brief } from '../../diagnosis/model/brief.ts';
import type { ObjectLink } from '../../diagnosis/model/object.ts';
import type { ObjectRef } from './drafts.ts';

export interface Found {
  readonly link: ObjectLink;
  readonly brief: Brief;
}

/**
 * Returns how well an object matches the search words: the lower the better; undefined if a word does not match. A word
 * may match the name, the namespace or the kind.
 */
export function searchRank({ name, namespace, kind }: ObjectRef, words: readonly string[]): number | undefined {
  let rank = name.length / 1000;
  for (const word of words) {
    if (name === word) rank -= 2;
    else if (name.startsWith(word)) rank -= 1;
    else if (name.includes(word)) rank += 0;
    else if (kind.startsWith(word) || namespace === word) rank += 0.5;
    else if (namespace.includes(word)) rank += 1;
    else return undefined;
  }
  return rank;
}
