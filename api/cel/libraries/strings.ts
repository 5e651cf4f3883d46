import type { Library } from '../environment.ts';
import { displayValue } from '../display.ts';
import { EvaluationError } from '../errors.ts';
import { ArrayList, type CelList, type CelValue } from '../values.ts';
import { formatText } from './format-text.ts';
import { testPattern } from '../regex.ts';
import { patternMatch, productOf, traversal, traversalOf, whole } from './costs.ts';

const str = (value: CelValue): string => value as string;
const at = (value: CelValue): number => Number(value);

const outOfRange = (index: number): EvaluationError => new EvaluationError(`index out of range: ${index}`);

/** CEL counts code points, and JavaScript UTF-16 units. They differ only from this offset on. */
const firstPairOf = (text: string): number => /[\ud800-\udbff]/.exec(text)?.index ?? text.length;
const unitsAt = (text: string, offset: number): number => (text.codePointAt(offset)! > 0xffff ? 2 : 1);

/** Returns the number of code points. */
export const stringSize = (text: string): number => {
  let size = firstPairOf(text);
  for (let offset = size; offset < text.length; offset += unitsAt(text, offset)) size++;
  return size;
};

/** Returns the UTF-16 offset of a code point. It is above the text's length if `index` is above the text's size. */
const offsetOf = (text: string, index: number): number => {
  if (index < 0) throw outOfRange(index);
  let offset = firstPairOf(text.slice(0, index));
  for (let point = offset; point < index && offset <= text.length; point++) offset += unitsAt(text, offset);
  return offset;
};

const indexAt = (text: string, offset: number): bigint => BigInt(offset < 0 ? -1 : stringSize(text.slice(0, offset)));

const indexOf = (text: string, wanted: string, from = 0): bigint =>
  indexAt(text, text.indexOf(wanted, offsetOf(text, from)));

const lastIndexOf = (text: string, wanted: string, from?: number): bigint => {
  if (from === undefined) return indexAt(text, text.lastIndexOf(wanted));
  const offset = offsetOf(text, from);
  return wanted !== '' && offset >= text.length ? -1n : indexAt(text, text.lastIndexOf(wanted, offset));
};

const checkedOffsetOf = (text: string, index: number): number => {
  const offset = offsetOf(text, index);
  if (offset > text.length) throw outOfRange(index);
  return offset;
};

const charAt = (text: string, index: number): string => {
  const offset = checkedOffsetOf(text, index);
  return text.slice(offset, offset + unitsAt(text, offset));
};

const replace = (text: string, old: string, by: string, limit: number): string => {
  if (limit === 0 || old === by) return text;
  const bound = limit < 0 ? Number.POSITIVE_INFINITY : limit;
  // If `old` is empty, Go inserts the replacement before each code point and at the end.
  const parts = old === '' ? ['', ...Array.from(text), ''] : text.split(old);
  let result = parts[0]!;
  for (let index = 1; index < parts.length; index++) {
    const separator = index <= bound ? by : old;
    result += `${separator}${parts[index]!}`;
  }
  return result;
};

const split = (text: string, separator: string, limit: number): CelList => {
  if (limit === 0) return new ArrayList([]);
  const parts = separator === '' ? Array.from(text) : text.split(separator);
  if (limit < 0 || parts.length <= limit) return new ArrayList(parts);
  return new ArrayList([...parts.slice(0, limit - 1), parts.slice(limit - 1).join(separator)]);
};

const substring = (text: string, start: number, end?: number): string => {
  if (end !== undefined && start > end) {
    throw new EvaluationError(`invalid substring range. start: ${start}, end: ${end}`);
  }
  return text.slice(checkedOffsetOf(text, start), end === undefined ? undefined : checkedOffsetOf(text, end));
};

const join = (list: CelList, separator: string): string => {
  const parts: string[] = [];
  for (const element of list.values()) {
    if (typeof element !== 'string') throw new EvaluationError(`join: invalid input: ${displayValue(element)}`);
    parts.push(element);
  }
  return parts.join(separator);
};

const quoteEscapes: Readonly<Record<string, string>> = {
  '\u0007': String.raw`\a`,
  '\b': String.raw`\b`,
  '\f': String.raw`\f`,
  '\n': String.raw`\n`,
  '\r': String.raw`\r`,
  '\t': String.raw`\t`,
  '\v': String.raw`\v`,
  '\\': String.raw`\\`,
  '"': String.raw`\"`,
};

const quote = (text: string): string => `"${Array.from(text, (point) => quoteEscapes[point] ?? point).join('')}"`;

// Unlike a plain toLowerCase() or toUpperCase(), these leave non-ASCII letters unchanged.
const lowerAscii = (text: string): string => text.replaceAll(/[A-Z]+/g, (letters) => letters.toLowerCase());
const upperAscii = (text: string): string => text.replaceAll(/[a-z]+/g, (letters) => letters.toUpperCase());
/** White space as Go defines it. */
const isSpace = (character: string | undefined): boolean =>
  character !== undefined && character !== '\uFEFF' && /[\s\u0085]/.test(character);

/** Uses a loop, because a regular expression takes quadratic time for strings that contain long runs of white space. */
function trim(text: string): string {
  let start = 0;
  let end = text.length;
  while (isSpace(text[start])) start++;
  while (end > start && isSpace(text[end - 1])) end--;
  return text.slice(start, end);
}

const joinCost = (_args: readonly CelValue[], result: CelValue): number => traversalOf(result, 2);
const suffixCost = ([, affix]: readonly CelValue[]): number => traversalOf(affix!);

/** CEL's own functions on strings, and the strings extension at version 2. */
export const strings: Library = {
  functions: [
    ['string.contains(string): bool', (text, part) => str(text).includes(str(part)), productOf],
    ['string.startsWith(string): bool', (text, part) => str(text).startsWith(str(part)), suffixCost],
    ['string.endsWith(string): bool', (text, part) => str(text).endsWith(str(part)), suffixCost],
    ['string.matches(string): bool', (text, pattern) => testPattern(str(pattern), str(text)), patternMatch],
    ['matches(string, string): bool', (text, pattern) => testPattern(str(pattern), str(text)), patternMatch],
    ['string.charAt(int): string', (text, index) => charAt(str(text), at(index))],
    ['string.indexOf(string): int', (text, part) => indexOf(str(text), str(part)), whole],
    ['string.indexOf(string, int): int', (text, part, from) => indexOf(str(text), str(part), at(from)), whole],
    ['string.lastIndexOf(string): int', (text, part) => lastIndexOf(str(text), str(part)), whole],
    ['string.lastIndexOf(string, int): int', (text, part, from) => lastIndexOf(str(text), str(part), at(from)), whole],
    ['string.lowerAscii(): string', (text) => lowerAscii(str(text)), traversal()],
    ['string.upperAscii(): string', (text) => upperAscii(str(text)), traversal()],
    ['string.trim(): string', (text) => trim(str(text)), traversal()],
    [
      'string.replace(string, string): string',
      (text, old, by) => replace(str(text), str(old), str(by), -1),
      traversal(2),
    ],
    [
      'string.replace(string, string, int): string',
      (text, old, by, limit) => replace(str(text), str(old), str(by), at(limit)),
      traversal(2),
    ],
    ['string.split(string): list<string>', (text, by) => split(str(text), str(by), -1), traversal(2)],
    [
      'string.split(string, int): list<string>',
      (text, by, limit) => split(str(text), str(by), at(limit)),
      traversal(2),
    ],
    ['string.substring(int): string', (text, start) => substring(str(text), at(start)), traversal()],
    ['string.substring(int, int): string', (text, start, end) => substring(str(text), at(start), at(end)), traversal()],
    ['list<string>.join(): string', (list) => join(list as CelList, ''), joinCost],
    ['list<string>.join(string): string', (list, by) => join(list as CelList, str(by)), joinCost],
    ['string.format(list<dyn>): string', (text, args) => formatText(str(text), args as CelList), traversal()],
    ['`strings.quote`(string): string', (text) => quote(str(text)), traversal()],
  ],
};
