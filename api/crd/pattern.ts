/** Matches patterns in Go's regular expression syntax (RE2). Matching takes linear time, so it cannot hang a server. */
import { RE2JS, RE2JSException } from 're2js';
import { memoized } from '../../base/memoized.ts';

/** the size of the cache of compiled patterns */
const patternsMax = 4_096;
const compile = memoized(patternsMax, (pattern: string) => RE2JS.compile(pattern));

/** Returns the reason if a pattern is invalid; undefined if it is valid. */
export function patternError(pattern: string): string | undefined {
  try {
    compile(pattern);
    return undefined;
  } catch (error) {
    if (error instanceof RE2JSException) return error.message;
    throw error;
  }
}

/** True if the pattern matches anywhere in the text. Invalid patterns match nothing. */
export function matchesPattern(pattern: string, text: string): boolean {
  try {
    return compile(pattern).matcher(text).find();
  } catch (error) {
    if (error instanceof RE2JSException) return false;
    throw error;
  }
}
