import { goQuote } from '../../meta/go-text.ts';
import { displayValue, formatDouble, formatDuration, formatTimestamp } from '../display.ts';
import { EvaluationError } from '../errors.ts';
import type { CelType } from '../types.ts';
import { CelDuration, CelList, CelMap, CelTimestamp, CelUint, runtimeType, type CelValue } from '../values.ts';

const precisionDefault = 6;
/** The highest precision that a clause such as `%.3f` may request. A double has far fewer digits. */
const precisionMax = 1000;

const typeName = (value: CelValue): string => runtimeType(value).name;

const special = (value: CelValue): number | undefined => {
  if (typeof value === 'number') return value;
  if (value === 'NaN') return Number.NaN;
  if (value === 'Infinity') return Number.POSITIVE_INFINITY;
  return value === '-Infinity' ? Number.NEGATIVE_INFINITY : undefined;
};

const nonFinite = (value: number): string | undefined => {
  if (Number.isFinite(value)) return undefined;
  if (Number.isNaN(value)) return 'NaN';
  return value > 0 ? '∞' : '-∞';
};

/** For each format clause, such as `%d`: the kinds of values that it accepts, and the error message for other kinds. */
const allowed: Readonly<Record<string, readonly [kinds: readonly string[], rule: string]>> = {
  s: [
    'list map int uint double bool string timestamp bytes duration type null'.split(' '),
    'string clause can only be used on strings, bools, bytes, ints, doubles, maps, lists, types, durations, and timestamps',
  ],
  d: [['int', 'uint'], 'decimal clause can only be used on integers'],
  f: [['double', 'string'], 'fixed-point clause can only be used on doubles'],
  e: [['double', 'string'], 'scientific clause can only be used on doubles'],
  b: [['int', 'uint', 'bool'], 'only integers and bools can be formatted as binary'],
  o: [['int', 'uint'], 'octal clause can only be used on integers'],
  x: [['int', 'uint', 'string', 'bytes'], 'only integers, byte buffers, and strings can be formatted as hex'],
};

const clauseError = (verb: string, typeName: string): string =>
  `error during formatting: ${allowed[verb.toLowerCase()]![1]}, was given ${typeName}`;

/** Returns the reason why a clause cannot format a type; undefined if it can. */
export const clauseTypeError = (verb: string, type: CelType): string | undefined => {
  const [kinds] = allowed[verb.toLowerCase()]!;
  return type.kind === 'dyn' || kinds.includes(type.kind) ? undefined : clauseError(verb, type.name);
};

const wrong = (verb: string, value: CelValue): EvaluationError =>
  new EvaluationError(clauseError(verb, typeName(value)));

/** Formats like `toFixed`, but as in Go it rounds half to even and prints no exponent for values of 10^21 or more. */
const fixedDigits = (value: number, precision: number): string => {
  const size = Math.abs(value);
  if (size >= 1e21) return precision === 0 ? `${BigInt(size)}` : `${BigInt(size)}.${'0'.repeat(precision)}`;
  const places = Math.min(precision, 99);
  const rounded = size.toFixed(places);
  const exact = size.toFixed(100);
  const cut = exact.length - (100 - places);
  const isMiddle = /^\.?50*$/.test(exact.slice(cut));
  const down = exact.slice(0, cut).replace(/\.$/, '');
  const digits = isMiddle && /[02468]$/.test(down) ? down : rounded;
  return digits + '0'.repeat(precision - places);
};

const fixed = (value: CelValue, precision = precisionDefault): string => {
  const number = special(value);
  if (number === undefined) throw wrong('f', value);
  const plain = nonFinite(number);
  if (plain !== undefined) return plain;
  const [whole, fraction] = fixedDigits(number, precision).split('.') as [string, string?];
  const grouped = whole.replaceAll(/\B(?=(?:\d{3})+$)/g, ',');
  return `${number < 0 ? '-' : ''}${grouped}${fraction === undefined ? '' : `.${fraction}`}`;
};

const superscript = (text: string): string =>
  text.replaceAll(/\d/g, (digit) => '⁰¹²³⁴⁵⁶⁷⁸⁹'[Number(digit)]!).replace('-', '⁻');

/** Formats `%e`, such as `1.500000×10⁰³`. As in cel-go, the clause's precision sets the minimum width. */
const scientific = (value: CelValue, width = precisionDefault): string => {
  const number = special(value);
  if (number === undefined) throw wrong('e', value);
  const plain = nonFinite(number);
  if (plain !== undefined) return plain.padStart(width);
  const [mantissa, exponent] = number.toExponential(precisionDefault).split('e') as [string, string];
  const sign = exponent.startsWith('-') ? '-' : '';
  return `${mantissa}×10${superscript(`${sign}${exponent.slice(1).padStart(2, '0')}`)}`.padStart(width);
};

const integer = (verb: string, value: CelValue, radix: number): string => {
  if (typeof value === 'bigint') return value.toString(radix);
  if (value instanceof CelUint) return value.value.toString(radix);
  throw wrong(verb, value);
};

const hex = (value: CelValue): string => {
  if (typeof value === 'string' || value instanceof Uint8Array) return Buffer.from(value).toString('hex');
  return integer('x', value, 16);
};

/** Formats an element of a list or map as a CEL literal, so strings get quotes. */
const literal = (value: CelValue): string => {
  if (typeof value === 'string') return goQuote(value);
  if (value instanceof Uint8Array) return `b${goQuote(new TextDecoder().decode(value))}`;
  if (typeof value === 'number') {
    const plain = nonFinite(value);
    return plain === undefined
      ? `${value < 0 ? '-' : ''}${fixedDigits(value, precisionDefault)}`
      : JSON.stringify(formatDouble(value));
  }
  if (value instanceof CelTimestamp) return `timestamp("${formatTimestamp(value)}")`;
  if (value instanceof CelDuration) return `duration("${formatDuration(value)}")`;
  return text(value);
};

const text = (value: CelValue): string => {
  if (typeof value === 'number') return formatDouble(value);
  if (value instanceof Uint8Array) return new TextDecoder().decode(value);
  if (value instanceof CelList) return `[${Array.from(value.values(), literal).join(', ')}]`;
  if (value instanceof CelMap) {
    const entries = Array.from(value.keys(), (key) => `${literal(key)}:${literal(value.find(key)!)}`);
    return `{${entries.toSorted().join(', ')}}`;
  }
  if (clauseTypeError('s', runtimeType(value)) !== undefined) throw wrong('s', value);
  return displayValue(value);
};

const clauses: Readonly<Record<string, (value: CelValue, precision?: number) => string>> = {
  s: text,
  d: (value) => integer('d', value, 10),
  f: fixed,
  e: scientific,
  b: (value) => (typeof value === 'boolean' ? String(Number(value)) : integer('b', value, 2)),
  o: (value) => integer('o', value, 8),
  x: hex,
  X: (value) => hex(value).toUpperCase(),
};

const clausePattern = /%(?:%|(?:\.(\d*))?(.?))/gsu;

/**
 * Replaces each clause (such as `%s`) of a format string with the result of `show`. Throws if the string has more than
 * `size` clauses.
 */
export const replaceClauses = (
  pattern: string,
  size: number,
  show: (verb: string, index: number, precision: number | undefined) => string,
): string => {
  let used = 0;
  return pattern.replaceAll(clausePattern, (whole, digits: string | undefined, verb: string | undefined) => {
    if (whole === '%%') return '%';
    if (whole === '%') throw new EvaluationError('unexpected end of string');
    if (used >= size) throw new EvaluationError(`index ${used} out of range`);
    const unreadable = (why: string): EvaluationError =>
      new EvaluationError(`could not parse formatting clause: ${why}`);
    const precision = 'error while parsing precision:';
    if (digits !== undefined && verb === '') throw unreadable(`${precision} could not find end of precision specifier`);
    if (digits === '') {
      throw unreadable(
        `${precision} error while converting precision to integer: strconv.Atoi: parsing "": invalid syntax`,
      );
    }
    if (Number(digits ?? 0) > precisionMax)
      throw unreadable(`${precision} precision ${digits} exceeds ${precisionMax}`);
    if (!Object.hasOwn(clauses, verb!)) throw unreadable(`unrecognized formatting clause "${verb}"`);
    return show(verb!, used++, digits === undefined ? undefined : Number(digits));
  });
};

/** `"%s is %d".format([a, b])` */
export const formatText = (pattern: string, args: CelList): string =>
  replaceClauses(pattern, args.size, (verb, index, precision) => clauses[verb]!(args.get(index), precision));
