/** A decoded message has all fields, so that all messages have one shape. This leaves out the undefined ones. */
export const definedFields = (message: object): object =>
  Object.fromEntries(Object.entries(message).filter(([, value]) => value !== undefined));
