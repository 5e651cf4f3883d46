/** Copies a message without its undefined fields, for comparisons. The decoder sets absent fields to undefined. */
export const definedFields = (message: object): object =>
  Object.fromEntries(Object.entries(message).filter(([, value]) => value !== undefined));
