/**
 * Returns the rows of a table as lines, with `gap` spaces between the columns.
 * Columns from index `rightFrom` on are right-aligned.
 */
export function alignColumns(rows: readonly (readonly string[])[], gap = 2, rightFrom = Infinity): string[] {
  const widths = (rows[0] ?? []).map((_, column) =>
    rows.reduce((most, row) => Math.max(most, row[column]?.length ?? 0), 0),
  );
  return rows.map((row) =>
    row
      .map((cell, column) => cell[column < rightFrom ? 'padEnd' : 'padStart'](widths[column] ?? 0))
      .join(' '.repeat(gap))
      .trimEnd(),
  );
}
