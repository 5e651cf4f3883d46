/**
 * Keeps int64 values above 2^53 exact in custom resources and embedded objects, which are untyped JSON.
 *
 * JSON.stringify cannot write a bigint, so in memory such a value is a string with a mark: `"\udc009007199254740993"`.
 * The mark is half a surrogate pair, which no valid Unicode string contains. Copies, patches and comparisons need no
 * special handling. Type checks must call `largeIntegerOf`, and JSON that leaves the server must be written by
 * `exactJson` or `goJson`.
 */

const mark = '\udc00';
const marked = /^\udc00-?[1-9]\d{15,18}$/;

/** Returns a marked string for an int64 above 2^53, otherwise a number. As in Go, values beyond int64 are rounded. */
export function integerValue(exact: bigint): number | string {
  const rounded = Number(exact);
  return Number.isSafeInteger(rounded) || BigInt.asIntN(64, exact) !== exact ? rounded : `${mark}${exact}`;
}

/** Returns the exact value of a marked integer; undefined for any other value. */
export const largeIntegerOf = (value: unknown): bigint | undefined =>
  typeof value === 'string' && value[0] === mark && marked.test(value) ? BigInt(value.slice(1)) : undefined;

/** Returns a large integer as the nearest number, and any other value unchanged. */
export function roundedIfLarge(value: unknown): unknown {
  const exact = largeIntegerOf(value);
  return exact === undefined ? value : Number(exact);
}

/** matches a marked integer in the output of JSON.stringify, unless it is an object key */
const markedInJson = /(?<!\\)"\\udc00(-?[1-9]\d{15,18})"(?!:)/g;

/** Like JSON.stringify, but writes marked integers as plain numbers. */
export function exactJson(value: unknown, indent?: number): string {
  const json = JSON.stringify(value, undefined, indent) ?? 'null';
  return json.includes('\\udc00') ? json.replaceAll(markedInJson, '$1') : json;
}

/** Removes the marks inside the strings of a JSON text, so that people read only the digits. */
export const withoutMarks = (json: string): string => json.replaceAll(/(?<!\\)\\udc00(?=-?[1-9]\d{15})/g, '');

const longNumber = /[:,[]\s*-?\d{16}/;
const onlyNumber = /^-?\d+$/;
const textOrLongInteger = /"[^"\\]*(?:\\.[^"\\]*)*"|(?<![\d.eE+-])-?[1-9]\d{15,18}(?![\d.eE])/g;

/** Replaces the large integers in JSON text with marked strings, so that JSON.parse keeps all their digits. */
export const withMarkedIntegers = (json: string): string =>
  longNumber.test(json) || onlyNumber.test(json)
    ? json.replaceAll(textOrLongInteger, (found) =>
        found.startsWith('"') ? found : JSON.stringify(integerValue(BigInt(found))),
      )
    : json;
