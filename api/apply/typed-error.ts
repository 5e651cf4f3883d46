import { goQuote } from '../meta/go-text.ts';
import { largeIntegerOf } from '../meta/large-integer.ts';
import { isObject } from '../../base/json-object.ts';
import { pathText, type PathElement } from './path-element.ts';

export interface TypedProblem {
  readonly path: string;
  readonly message: string;
}

/** Thrown if an object does not match its schema. The message is worded as in Go's structured-merge-diff. */
export class TypedError extends Error {
  override name = 'TypedError';
  constructor(problems: readonly TypedProblem[]) {
    const texts = problems.map(({ path, message }) => (path === '' ? message : `${path}: ${message}`));
    super(texts.length === 1 ? texts.join('') : ['errors:', ...texts.map((text) => `  ${text}`)].join('\n'));
  }
}

export const typedProblem = (path: readonly PathElement[], message: string): TypedProblem => ({
  path: pathText(path),
  message,
});

/** Returns the Go type of a decoded JSON value, as `%T` prints it. */
export function goTypeOf(value: unknown): string {
  if (value === null || value === undefined) return '<nil>';
  if (Array.isArray(value)) return '[]interface {}';
  if (largeIntegerOf(value) !== undefined) return 'int64';
  if (typeof value === 'number') return Number.isInteger(value) ? 'int64' : 'float64';
  return typeof value === 'boolean' ? 'bool' : typeof value === 'string' ? 'string' : 'map[string]interface {}';
}

const sortedKeys = (value: Record<string, unknown>): string[] => Object.keys(value).sort();

/** Formats a value like Go's `%#v`: `map[string]interface {}{"a":1}` */
export function goDetailed(value: unknown): string {
  if (value === null || value === undefined) return 'interface {}(nil)';
  if (typeof value === 'string') return goQuote(value);
  if (Array.isArray(value)) return `[]interface {}{${value.map(goDetailed).join(', ')}}`;
  if (isObject(value)) {
    return `map[string]interface {}{${sortedKeys(value)
      .map((key) => `${goQuote(key)}:${goDetailed(value[key])}`)
      .join(', ')}}`;
  }
  return JSON.stringify(value);
}
