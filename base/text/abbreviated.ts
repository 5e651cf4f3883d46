/** Returns the first `max` lines, followed by a line such as `… and 3 more` if there are others. */
export const abbreviated = (lines: readonly string[], max: number): readonly string[] =>
  lines.length <= max ? lines : [...lines.slice(0, max), `… and ${lines.length - max} more`];
