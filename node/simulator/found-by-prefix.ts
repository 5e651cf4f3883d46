/** Finds a record by its id, or by a unique prefix of it. */
export function foundByPrefix<T extends { id: string }>(
  records: ReadonlyMap<string, T>,
  prefix: string,
): T | undefined {
  if (prefix === '' || records.has(prefix)) return records.get(prefix);
  const matches = [...records.values()].filter((record) => record.id.startsWith(prefix));
  return matches.length === 1 ? matches[0] : undefined;
}
