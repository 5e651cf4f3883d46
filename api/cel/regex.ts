/** RE2 regular expressions, which match in linear time, so that no pattern can block a server. */
import { memoized } from '../../base/memoized.ts';
import { messageOf } from '../../base/message-of.ts';
import { RE2JS } from 're2js';
import { EvaluationError } from './errors.ts';

/** The size of the cache of compiled patterns. */
const compiledMax = 256;

/** Compiles a pattern. If it is invalid, throws an error with the same message as Go. */
export const compilePattern = memoized(compiledMax, (pattern: string): RE2JS => {
  try {
    return RE2JS.compile(pattern);
  } catch (error) {
    throw new EvaluationError(messageOf(error));
  }
});

/** True if the pattern matches anywhere in the text. */
export const testPattern = (pattern: string, text: string): boolean => compilePattern(pattern).matcher(text).find();

/** Returns the first match; '' if there is none. */
export const findPattern = (pattern: string, text: string): string => {
  const matcher = compilePattern(pattern).matcher(text);
  return matcher.find() ? (matcher.group() ?? '') : '';
};

/** Returns the first `limit` matches, or all if `limit` is negative. */
export const findAllPattern = (pattern: string, text: string, limit: number): string[] => {
  const matcher = compilePattern(pattern).matcher(text);
  const found: string[] = [];
  const bound = limit < 0 ? Number.POSITIVE_INFINITY : limit;
  let lastEnd = -1;
  while (found.length < bound && matcher.find()) {
    // Go skips an empty match directly after another match
    if (matcher.end() !== lastEnd) found.push(matcher.group() ?? '');
    lastEnd = matcher.end();
  }
  return found;
};
