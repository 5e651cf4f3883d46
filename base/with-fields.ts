const nothing = {};

/**
 * Returns `{ ...object, ...fields }`, for hot code. If a literal begins with a spread and then adds a field, Node.js 20
 * gives each result its own hidden class. That takes microseconds, and slows down all code that reads the result.
 */
export function withFields<T extends object | undefined, F extends object>(object: T, fields: F): T & F {
  return { ...nothing, ...object, ...fields };
}
