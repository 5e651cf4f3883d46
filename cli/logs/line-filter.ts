import { ownDurationMs } from '../../base/time/go-duration.ts';
import { UserError } from '../../base/user-error.ts';
import { withErrorPrefix } from '../../base/with-error-prefix.ts';

export interface LineFilter {
  readonly include?: readonly string[];
  readonly exclude?: readonly string[];
  readonly since?: string;
}

export function pattern(text: string, flag: string): RegExp {
  return withErrorPrefix(`${flag} is not a regular expression`, () => {
    try {
      return new RegExp(text, 'u');
    } catch (error) {
      // without the flag, a lone `{` and `\-` are plain characters, as in Go. Go's `\A` or `[[:digit:]]` would be too
      if (/\\[pPAzQ]|\\x\{|\[:\w+:\]/.test(text)) throw error;
      return new RegExp(text);
    }
  });
}

/**
 * Returns a predicate for lines to show.
 * A line must match at least one `--include` pattern (if any is given), and must not match any `--exclude` pattern.
 */
export function textFilter({ include = [], exclude = [] }: LineFilter): (text: string) => boolean {
  const included = include.map((text) => pattern(text, '--include'));
  const excluded = exclude.map((text) => pattern(text, '--exclude'));
  return (text) =>
    (included.length === 0 || included.some((each) => each.test(text))) && !excluded.some((each) => each.test(text));
}

/** Converts a duration such as `10m` to seconds; undefined if `--since` is not given. */
export function sinceSecondsOf(since: string | undefined): number | undefined {
  if (since === undefined) return undefined;
  const ms = ownDurationMs(since);
  if (ms === undefined || ms <= 0)
    throw new UserError(`--since must be a duration such as 30s, 10m or 2h, not "${since}"`);
  return Math.ceil(ms / 1000);
}
