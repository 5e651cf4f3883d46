/** Copies a message without its undefined fields. The decoder sets all fields, so that all messages have one shape. */
export const definedFields = (message: object): object =>
  Object.fromEntries(Object.entries(message).filter(([, value]) => value !== undefined));
