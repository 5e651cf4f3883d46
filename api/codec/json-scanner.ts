/**
 * Reads JSON, and records duplicate keys and the exact text of numbers. JSON.parse loses both, but Kubernetes' error
 * messages need them. Syntax errors have the messages of Go's encoding/json.
 */
import { JsonCursor, stringEnd } from '../../base/text/json-cursor.ts';
import { JsonSyntaxError, refuseJson } from '../../base/text/json-splitter.ts';
import { setOwn } from '../meta/clone.ts';
import { integerValue } from '../meta/large-integer.ts';

/** The maximum nesting depth, so that no recursion can overflow the stack. */
export const nestingMax = 1000;

export { JsonSyntaxError };

/** The original text of a number that has a fraction or an exponent, or is too large to be a safe integer. */
export class JsonNumber {
  readonly text: string;
  constructor(text: string) {
    this.text = text;
  }
}

export interface ScannedJson {
  value: unknown;
  /** the duplicate keys of each object, in order. `value` holds the last occurrence of each key */
  duplicates: ReadonlyMap<object, ReadonlySet<string>>;
}

function scalar(token: string): unknown {
  if (token.startsWith('"') && !token.includes('\\')) return token.slice(1, -1);
  const value: unknown = JSON.parse(token);
  const isExact = typeof value !== 'number' || (Number.isSafeInteger(value) && /^-?[0-9]+$/.test(token));
  return isExact ? value : new JsonNumber(token);
}

/** Reads the next value from valid JSON, and records its duplicate keys. */
function readValue(json: JsonCursor, duplicates: Map<object, Set<string>>, depth: number): unknown {
  const token = json.token();
  if (token !== '[' && token !== '{') return scalar(token);
  if (depth === nestingMax) throw new JsonSyntaxError('exceeded max depth');
  if (token === '[') {
    const list: unknown[] = [];
    for (; !json.take(']'); json.take(',')) list.push(readValue(json, duplicates, depth + 1));
    return list;
  }
  const object: Record<string, unknown> = {};
  for (; !json.take('}'); json.take(',')) {
    const key = scalar(json.token()) as string;
    json.take(':');
    const value = readValue(json, duplicates, depth + 1);
    if (Object.hasOwn(object, key)) duplicates.getOrInsertComputed(object, () => new Set()).add(key);
    setOwn(object, key, value);
  }
  return object;
}

const quote = 0x22;
const colon = 0x3a;
const point = 0x2e;
const minus = 0x2d;
const zero = 0x30;
const nine = 0x39;
const isDigit = (code: number): boolean => code >= zero && code <= nine;

/** Counts the keys in valid JSON; undefined if it contains a number that is not a plain integer. */
function countKeys(text: string): number | undefined {
  let keys = 0;
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i);
    if (code === quote) i = stringEnd(text, i);
    else if (code === colon) keys++;
    else if (code === point || (code === minus && text.charCodeAt(i + 1) === zero)) return undefined;
    // an `e` or `E` after a digit is an exponent
    else if ((code | 0x20) === 0x65 && isDigit(text.charCodeAt(i - 1))) return undefined;
  }
  return keys;
}

/** Counts the keys in a value; NaN if it is nested too deeply or contains an unsafe integer. */
function keysOf(value: unknown, depth: number): number {
  if (typeof value === 'number') return Number.isSafeInteger(value) ? 0 : NaN;
  if (value === null || typeof value !== 'object') return 0;
  if (depth === nestingMax) return NaN;
  let keys = 0;
  if (Array.isArray(value)) {
    for (const item of value) keys += keysOf(item, depth + 1);
    return keys;
  }
  for (const key in value) keys += 1 + keysOf((value as Record<string, unknown>)[key], depth + 1);
  return keys;
}

const noDuplicates: ScannedJson['duplicates'] = new Map();

/** matches a surrogate pair, the mark of a large integer, a lone surrogate (captured), or an escaped backslash */
const surrogates = /\\ud[89ab]\w\w\\ud[c-f]\w\w|"\\udc00-?[1-9]\d{15,18}"|(\\ud[89a-f][\da-f]{2})|\\\\/gi;

/** As in Go, half a surrogate pair becomes U+FFFD. Otherwise a name could hold a character that no URL can. */
const withoutLoneSurrogates = (json: string): string =>
  json.includes('\\u') ? json.replaceAll(surrogates, (found, lone) => (lone ? '\\ufffd' : found)) : json;

/** Throws JsonSyntaxError. */
export function scanJson(json: string): ScannedJson {
  const text = withoutLoneSurrogates(json);
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    refuseJson(text);
  }
  // JSON.parse has lost nothing if there are no duplicate keys and all numbers are safe integers
  if (keysOf(value, 0) === countKeys(text)) return { value, duplicates: noDuplicates };
  const duplicates = new Map<object, Set<string>>();
  return { value: readValue(new JsonCursor(text), duplicates, 0), duplicates };
}

/** Parses JSON text. Numbers become JavaScript numbers. */
export function parseJson(text: string): unknown {
  return plain(scanJson(text).value);
}

/** Replaces each JsonNumber by a number. Integers above 2^53 become marked strings to stay exact (large-integer.ts). */
export function plain(value: unknown): unknown {
  if (value instanceof JsonNumber) {
    return /^-?\d{1,19}$/.test(value.text) && value.text !== '-0'
      ? integerValue(BigInt(value.text))
      : Number(value.text);
  }
  if (Array.isArray(value)) return value.map(plain);
  if (value === null || typeof value !== 'object') return value;
  const copy: Record<string, unknown> = {};
  for (const key of Object.keys(value)) setOwn(copy, key, plain((value as Record<string, unknown>)[key]));
  return copy;
}
