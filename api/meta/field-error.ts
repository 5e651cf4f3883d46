/** Field validation errors, with the messages of Kubernetes' field package. */
import { isObject } from '../../base/json-object.ts';
import { memoized } from '../../base/memoized.ts';
import { roundedIfLarge } from './large-integer.ts';
import { goJson, goQuote } from './go-text.ts';

export type FieldErrorType =
  | 'FieldValueNotFound'
  | 'FieldValueRequired'
  | 'FieldValueDuplicate'
  | 'FieldValueInvalid'
  | 'FieldValueNotSupported'
  | 'FieldValueForbidden'
  | 'FieldValueTooLong'
  | 'FieldValueTooMany'
  | 'FieldValueTooShort'
  | 'FieldValueTypeInvalid'
  | 'InternalError';

export interface FieldError {
  readonly type: FieldErrorType;
  /** e.g. `spec.containers[0].name` */
  readonly field: string;
  /** if this is absent or `omitValue`, the message shows no value */
  readonly badValue?: unknown;
  readonly detail: string;
}

const typeMessages: Record<FieldErrorType, string> = {
  FieldValueNotFound: 'Not found',
  FieldValueRequired: 'Required value',
  FieldValueDuplicate: 'Duplicate value',
  FieldValueInvalid: 'Invalid value',
  FieldValueNotSupported: 'Unsupported value',
  FieldValueForbidden: 'Forbidden',
  FieldValueTooLong: 'Too long',
  FieldValueTooMany: 'Too many',
  FieldValueTooShort: 'Too short',
  FieldValueTypeInvalid: 'Invalid value',
  InternalError: 'Internal error',
};
const withoutValue = new Set<FieldErrorType>([
  'FieldValueRequired',
  'FieldValueForbidden',
  'FieldValueTooLong',
  'FieldValueTooShort',
  'InternalError',
]);

export const omitValue = Symbol('omitValue');

/** the most errors that a response lists */
export const listedErrorsMax = 1000;
/**
 * Validation stops after this many errors. A body of 3 MiB can have three million, which take a gigabyte of memory.
 * The limit also keeps each `errors.push(...more)` far below the size of the stack. It is higher than
 * `listedErrorsMax`, because an update also builds the errors of the stored object, and then drops them.
 */
const builtErrorsMax = 20_000;

class TooManyErrors extends Error {}

/** the errors that the running validation has built; validation is synchronous, so only one runs at a time */
let running: { readonly built: FieldError[]; readonly max: number } | undefined;

/** Every constructor of a FieldError calls this. So a validator must not build an error before it finds the fault. */
function counted(error: FieldError): FieldError {
  if (running !== undefined && running.built.push(error) > running.max) throw new TooManyErrors();
  return error;
}

function runWith(limit: typeof running, validate: () => FieldError[]): FieldError[] {
  const outer = running;
  running = limit;
  try {
    return validate();
  } finally {
    running = outer;
  }
}

/** Returns the result of `validate`. If it builds more than `max` errors, stops it and returns those. */
export function withErrorLimit(validate: () => FieldError[], max = builtErrorsMax): FieldError[] {
  const built: FieldError[] = [];
  try {
    return runWith({ built, max }, validate);
  } catch (error) {
    if (error instanceof TooManyErrors) return built;
    throw error;
  }
}

/** Counts only the errors that `validate` returns. It is for checks that build and drop errors for a valid object. */
export const countingOnlyResult = (validate: () => FieldError[]): FieldError[] =>
  runWith(undefined, validate).map(counted);

export const required = (field: string, detail = ''): FieldError =>
  counted({ type: 'FieldValueRequired', field, detail });
export const invalid = (field: string, badValue: unknown, detail: string): FieldError =>
  counted({ type: 'FieldValueInvalid', field, badValue: badValue ?? null, detail });
export const duplicate = (field: string, badValue: unknown): FieldError =>
  counted({ type: 'FieldValueDuplicate', field, badValue, detail: '' });
export const notFound = (field: string, badValue: unknown): FieldError =>
  counted({ type: 'FieldValueNotFound', field, badValue, detail: '' });
export const forbidden = (field: string, detail: string): FieldError =>
  counted({ type: 'FieldValueForbidden', field, detail });
/** The message lists `supported` in the given order. */
export const notSupported = (field: string, badValue: unknown, supported: readonly string[]): FieldError =>
  counted({
    type: 'FieldValueNotSupported',
    field,
    badValue,
    detail: supported.length > 0 ? `supported values: ${supported.map(goQuote).join(', ')}` : '',
  });
export const internal = (field: string, detail: string): FieldError =>
  counted({ type: 'InternalError', field, detail });
export const tooLong = (field: string, maxBytes: number): FieldError =>
  counted({
    type: 'FieldValueTooLong',
    field,
    detail: `may not be more than ${maxBytes} ${maxBytes === 1 ? 'byte' : 'bytes'}`,
  });
export const tooMany = (field: string, actual: number, max: number): FieldError =>
  counted({
    type: 'FieldValueTooMany',
    field,
    badValue: actual,
    detail: `must have at most ${max} ${max === 1 ? 'item' : 'items'}`,
  });

/**
 * Sorts map keys, as Go does.
 * An object counts as a map (such as labels) if all its values are strings and no key is capitalized like a Go field.
 */
function withSortedMaps(value: unknown): unknown {
  if (!isObject(value)) return value;
  const entries = Object.entries(value);
  const isMap = entries.every(([key, item]) => typeof item === 'string' && !/^[A-Z]/.test(key));
  return Object.fromEntries(
    isMap ? entries.sort(([a], [b]) => (a < b ? -1 : 1)) : entries.map(([key, item]) => [key, withSortedMaps(item)]),
  );
}

function valueText(value: unknown): string {
  if (typeof roundedIfLarge(value) === 'string') return goQuote(value as string);
  return typeof value === 'bigint' ? String(value) : goJson(withSortedMaps(value));
}

const showsValue = ({ type, badValue }: FieldError): boolean =>
  !withoutValue.has(type) && badValue !== undefined && badValue !== omitValue;

/** The message without the field: `Invalid value: -1: must be greater than or equal to 0` */
export function errorBody(error: FieldError): string {
  const head = showsValue(error)
    ? `${typeMessages[error.type]}: ${valueText(error.badValue)}`
    : typeMessages[error.type];
  return error.detail === '' ? head : `${head}: ${error.detail}`;
}

export const errorText = (error: FieldError): string => `${error.field}: ${errorBody(error)}`;

/** Returns the errors that are not in `known`. Use it to find the errors that an update has introduced. */
export function newErrors(errors: FieldError[], known: readonly FieldError[]): FieldError[] {
  if (known.length === 0) return errors;
  // Thousands of errors can show the same long list, so a number stands in for each value's text.
  let count = 0;
  const numberOfText = memoized(Infinity, (_text: string) => count++);
  const numberOf = memoized(Infinity, (value: unknown) => numberOfText(valueText(value)));
  const idOf = (error: FieldError): string =>
    errorText(showsValue(error) ? { ...error, badValue: numberOf(error.badValue) } : error);
  const ids = new Set(known.map(idOf));
  return errors.filter((error) => !ids.has(idOf(error)));
}

/** Returns a single message as it is, or `[a, b]` for several, without duplicates (Kubernetes' NewAggregate). */
export function aggregateMessages(messages: readonly string[]): string {
  const texts = [...new Set(messages)];
  return texts.length === 1 ? (texts[0] as string) : `[${texts.join(', ')}]`;
}

export const aggregateText = (errors: readonly FieldError[]): string => aggregateMessages(errors.map(errorText));
