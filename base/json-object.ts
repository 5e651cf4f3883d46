/** True for objects other than arrays. */
export const isObject = (value: unknown): value is Record<string, unknown> =>
  value !== null && typeof value === 'object' && !Array.isArray(value);

/** Returns the JSON object in a line of a log. Undefined if the line is anything else. */
export function objectIn(line: string): Record<string, unknown> | undefined {
  if (!/^\s*\{/.test(line)) return undefined; // avoids the cost of an exception for plain text
  try {
    return JSON.parse(line) as Record<string, unknown>;
  } catch {
    return undefined;
  }
}
