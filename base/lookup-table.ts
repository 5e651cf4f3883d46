/** Returns a table for keys from users. A plain object would also find inherited keys, such as "constructor". */
export const lookupTable = <T>(entries: Readonly<Record<string, T>>): Readonly<Record<string, T>> =>
  Object.assign(Object.create(null) as Record<string, T>, entries);
