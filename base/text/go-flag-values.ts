/** Reads booleans and integers like Go's flag packages, which etcd and Kubernetes use. */
const trueValues: ReadonlySet<string> = new Set(['1', 't', 'T', 'TRUE', 'true', 'True']);
const falseValues: ReadonlySet<string> = new Set(['0', 'f', 'F', 'FALSE', 'false', 'False']);

/** Returns undefined if the text is not a boolean. */
export const goBoolean = (text: string): boolean | undefined =>
  trueValues.has(text) ? true : falseValues.has(text) ? false : undefined;

/** decimal, 0x1f, 0b11, 0o17 or 017, with `_` between digits */
const integer = /^([+-]?)(0x(?:_?[\da-f])+|0b(?:_?[01])+|0o?(?:_?[0-7])+|0|[1-9](?:_?\d)*)$/i;

/** Returns undefined if the text is not an integer. */
export function goInteger(text: string): number | undefined {
  const [, sign, spelled] = integer.exec(text) ?? [];
  if (spelled === undefined) return undefined;
  const digits = spelled.replaceAll('_', '');
  const value = Number(/^0\d/.test(digits) ? `0o${digits.slice(1)}` : digits);
  return sign === '-' ? -value : value;
}
