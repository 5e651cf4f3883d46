/** Returns a table that is safe to index with user input: it has no inherited keys, such as "constructor". */
export const lookupTable = <T>(entries: Readonly<Record<string, T>>): Readonly<Record<string, T>> =>
  Object.assign(Object.create(null) as Record<string, T>, entries);
