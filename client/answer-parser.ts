import { roundedIfLarge, withMarkedIntegers } from '../api/meta/large-integer.ts';
import { isObject } from '../base/json-object.ts';

export type JsonParser = (text: string) => unknown;

const parseExact: JsonParser = (text) => JSON.parse(withMarkedIntegers(text));

/** The fields of resource.k8s.io that hold a driver's own JSON: `opaque.parameters` and `status.devices[].data`. */
const driverFields = new Set(['parameters', 'data']);

function roundedOutsideDriverFields(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(roundedOutsideDriverFields);
  if (!isObject(value)) return roundedIfLarge(value);
  return Object.fromEntries(
    Object.entries(value).map(([key, each]) => [key, driverFields.has(key) ? each : roundedOutsideDriverFields(each)]),
  );
}

/** Keeps a driver's JSON exact, because controllers write it back. Rounds other fields, which they use as numbers. */
const parseDeviceObject: JsonParser = (text) => {
  const marked = withMarkedIntegers(text);
  return marked === text ? JSON.parse(text) : roundedOutsideDriverFields(JSON.parse(marked));
};

/**
 * Returns the parser for the answers at a path. It decides which integers above 2^53 become marked strings
 * (api/meta/large-integer.ts) and so survive a write; the others are rounded.
 */
export function answerParser(path: string, keepsAllIntegers = false): JsonParser {
  if (keepsAllIntegers) return parseExact;
  return path.startsWith('/apis/resource.k8s.io/') ? parseDeviceObject : JSON.parse;
}
