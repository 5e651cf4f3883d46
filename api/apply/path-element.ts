/**
 * One step of a path into an object, in the format of FieldsV1 (the key of a JSON object):
 *
 *     f:replicas                                 a field of an object or a key of a map
 *     k:{"containerPort":80,"protocol":"TCP"}    the item of a list that has these keys
 *     v:"example.com/finalizer"                  the item of a set that has this value
 *     i:0                                        the item at an index
 *
 * Equal steps are equal strings, because keys are sorted and values are always encoded as in Kubernetes.
 */
import { memoized } from '../../base/memoized.ts';
import { isObject } from '../../base/json-object.ts';
import { compareText, goJson, goQuote } from '../meta/go-text.ts';
import { withMarkedIntegers } from '../meta/large-integer.ts';

export type PathElement = string;

/** the maximum number of field names whose path elements are cached */
const knownNamesMax = 16_384;

export const fieldElement = memoized(knownNamesMax, (name: string): PathElement => `f:${name}`);

const longEscapes: Readonly<Record<string, string>> = { '\\b': '\\u0008', '\\f': '\\u000c' };

/** Kubernetes writes path elements with a JSON library that has no short escapes for backspace and form feed. */
function elementJson(value: unknown): string {
  const json = goJson(value);
  return json.includes('\\') ? json.replaceAll(/\\./g, (escape) => longEscapes[escape] ?? escape) : json;
}

export const valueElement = (value: unknown): PathElement => `v:${elementJson(value)}`;

/** `pairs` must be sorted by name. */
export const keyElement = (pairs: readonly (readonly [name: string, value: unknown])[]): PathElement =>
  `k:{${pairs.map(([name, value]) => `${elementJson(name)}:${elementJson(value)}`).join(',')}}`;

/** The string is not a valid path element. */
export class PathElementError extends Error {
  override name = 'PathElementError';
}

/** Returns the canonical form of `text`; undefined for unknown kinds of elements, which we ignore. */
export function canonicalElement(text: string): PathElement | undefined {
  if (text.length < 2) throw new PathElementError('key must be 2 characters long:');
  if (text[1] !== ':') throw new PathElementError(`missing colon: ${text}`);
  const rest = text.slice(2);
  switch (text[0]) {
    case 'f':
      return text;
    case 'v':
      return valueElement(parsed(rest));
    case 'k': {
      const keys = parsed(rest);
      if (!isObject(keys)) throw new PathElementError(`not a JSON object: ${rest}`);
      return keyElement(sortedPairs(keys));
    }
    case 'i':
      if (!/^[+-]?[0-9]+$/.test(rest)) {
        throw new PathElementError(`strconv.Atoi: parsing ${goQuote(rest)}: invalid syntax`);
      }
      return `i:${Number(rest)}`;
    default:
      return undefined;
  }
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(withMarkedIntegers(text));
  } catch (error) {
    throw new PathElementError((error as Error).message, { cause: error });
  }
}

const sortedPairs = (keys: Record<string, unknown>): [string, unknown][] =>
  Object.entries(keys).sort(([a], [b]) => compareText(a, b));

/** The order of values of different kinds: numbers, strings, booleans, lists, maps, null. */
function rankOf(value: unknown): number {
  if (value === null || value === undefined) return 5;
  const ranks: Readonly<Record<string, number>> = { number: 0, string: 1, boolean: 2 };
  return ranks[typeof value] ?? (Array.isArray(value) ? 3 : 4);
}

function compareValues(a: unknown, b: unknown): number {
  const ranks = rankOf(a) - rankOf(b);
  if (ranks !== 0) return ranks;
  if (typeof a === 'string') return compareText(a, b as string);
  if (typeof a === 'number' || typeof a === 'boolean') return Number(a) - Number(b);
  if (a === null || typeof a !== 'object') return 0;
  return compareText(JSON.stringify(a), JSON.stringify(b));
}

const kinds = 'fkvi';
const fieldCode = 'f'.charCodeAt(0);

/** The order in FieldsV1: first `f:` elements, then `k:`, `v:` and `i:`. */
export function compareElements(a: PathElement, b: PathElement): number {
  if (a === b) return 0;
  if (a.charCodeAt(0) === fieldCode && b.charCodeAt(0) === fieldCode) return compareText(a, b);
  const kind = kinds.indexOf(a.charAt(0)) - kinds.indexOf(b.charAt(0));
  if (kind !== 0) return kind;
  const restA = a.slice(2);
  const restB = b.slice(2);
  if (a.startsWith('i')) return Number(restA) - Number(restB);
  const valueA = JSON.parse(restA) as unknown;
  const valueB = JSON.parse(restB) as unknown;
  if (a.startsWith('v')) return compareValues(valueA, valueB);
  return comparePairs(sortedPairs(valueA as Record<string, unknown>), sortedPairs(valueB as Record<string, unknown>));
}

function comparePairs(a: readonly [string, unknown][], b: readonly [string, unknown][]): number {
  for (const [i, [nameA, valueA]] of a.entries()) {
    const other = b[i];
    if (other === undefined) return 1;
    const order = compareText(nameA, other[0]) || compareValues(valueA, other[1]);
    if (order !== 0) return order;
  }
  return a.length - b.length;
}

function valueText(value: unknown): string {
  if (typeof value === 'string') return goQuote(value);
  if (Array.isArray(value)) return `[${value.map(valueText).join(',')}]`;
  if (isObject(value))
    return `{${sortedPairs(value)
      .map(([k, v]) => `${k}=${valueText(v)}`)
      .join(';')}}`;
  return String(value);
}

/** Formats an element for messages: `.replicas`, `[containerPort=80,protocol="TCP"]`, `[="x"]`, `[0]`. */
export function elementText(element: PathElement): string {
  const rest = element.slice(2);
  switch (element.charAt(0)) {
    case 'f':
      return `.${rest}`;
    case 'k': {
      const pairs = sortedPairs(JSON.parse(rest) as Record<string, unknown>);
      return `[${pairs.map(([name, value]) => `${name}=${valueText(value)}`).join(',')}]`;
    }
    case 'v':
      return `[=${valueText(JSON.parse(rest))}]`;
    default:
      return `[${rest}]`;
  }
}

export const pathText = (path: readonly PathElement[]): string => path.map(elementText).join('');
