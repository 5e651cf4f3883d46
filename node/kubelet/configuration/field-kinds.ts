import { isObject } from '../../../base/json-object.ts';
import { QuantityError, parseQuantity, unitsOf } from '../../../api/meta/quantity.ts';
import { goDurationText, goDurationMs } from '../../../base/time/go-duration.ts';

/** An unusable value in the kubelet's configuration file. The message names the field. */
export class ConfigurationError extends Error {
  override name = 'ConfigurationError';
}

/** A configuration field: its default, how to parse it, and how to display it. */
export interface Field<T> {
  readonly fallback: T;
  /** throws ConfigurationError; adds the names of nested fields that have no effect to `ignored` */
  readonly read: (name: string, value: unknown, ignored?: string[]) => T;
  readonly show: (value: T) => unknown;
}

const wrong = (name: string, value: unknown, wanted: string): ConfigurationError =>
  new ConfigurationError(`${name}: ${JSON.stringify(value)} is not ${wanted}`);

function plainField<T>(fallback: T, wanted: string, isRight: (value: unknown) => value is T): Field<T> {
  return {
    fallback,
    show: (value) => value,
    read: (name, value) => {
      if (!isRight(value)) throw wrong(name, value, wanted);
      return value;
    },
  };
}

const isText = (value: unknown): value is string => typeof value === 'string';

export const text = (fallback = ''): Field<string> => plainField(fallback, 'a string', isText);
export const yesOrNo = (fallback: boolean): Field<boolean> =>
  plainField(fallback, 'true or false', (value): value is boolean => typeof value === 'boolean');
export const texts = (...fallback: string[]): Field<readonly string[]> =>
  plainField<readonly string[]>(
    fallback,
    'a list of strings',
    (value): value is string[] => Array.isArray(value) && value.every(isText),
  );
export const oneOf = <T extends string>(...choices: readonly [T, ...T[]]): Field<T> =>
  plainField(choices[0], `one of ${choices.join(', ')}`, (value): value is T =>
    choices.some((choice) => choice === value),
  );
export const whole = (fallback: number, min: number, max = 2 ** 31 - 1): Field<number> =>
  plainField(
    fallback,
    `a whole number from ${min} to ${max}`,
    (value): value is number => Number.isInteger(value) && (value as number) >= min && (value as number) <= max,
  );

/** Resource quantities by name, such as `memory: 100Mi`. A value may also be a plain number. */
export const amounts = (fallback: Readonly<Record<string, string>> = {}): Field<Readonly<Record<string, string>>> => ({
  fallback,
  show: (value) => value,
  read: (name, value) => {
    if (!isObject(value)) throw wrong(name, value, 'a map of names and amounts');
    return Object.fromEntries(
      Object.entries(value).map(([key, amount]) => {
        if (!isText(amount) && typeof amount !== 'number') throw wrong(`${name}.${key}`, amount, 'an amount');
        return [key, String(amount)];
      }),
    );
  },
});

/** A list of objects. The code that uses them validates their fields. */
export const objects = <T extends object>(): Field<readonly T[]> =>
  plainField<readonly T[]>(
    [],
    'a list of objects',
    (value): value is T[] => Array.isArray(value) && value.every(isObject),
  );

export const goDurationOf = (name: string, value: unknown): number => {
  const ms = isText(value) ? goDurationMs(value) : undefined;
  if (ms === undefined) throw wrong(name, value, 'a duration such as 10s or 1m30s');
  return ms;
};

/** A duration in milliseconds. As in Kubernetes, 0 means the default. */
export const duration = (fallbackMs: number): Field<number> => ({
  fallback: fallbackMs,
  show: goDurationText,
  read: (name, value) => goDurationOf(name, value) || fallbackMs,
});

/** A size in bytes. */
export const size = (fallback: string): Field<number> => {
  const bytesOf = (value: string): number => Number(unitsOf(parseQuantity(value)));
  return {
    fallback: bytesOf(fallback),
    show: String,
    read: (name, value) => {
      try {
        const bytes = bytesOf(String(value));
        if (bytes > 0) return bytes;
      } catch (error) {
        if (!(error instanceof QuantityError)) throw error;
      }
      throw wrong(name, value, 'a size such as 10Mi');
    },
  };
};
