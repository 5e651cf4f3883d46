/** A raw value of cluster.yaml. Every scalar is read as a string, so `007` and `"007"` are the same. */
export type Written = string | readonly Written[] | WrittenMap;
export interface WrittenMap {
  readonly [key: string]: Written;
}

export type Outcome<T> = { value: T } | { problem: string };

/** Reads a key whose value is a string or a list of strings. */
export interface Rule<T> {
  readonly fallback: T;
  read(value: string | readonly string[]): Outcome<T>;
}

/** Reads a key whose value contains maps. */
export interface TreeRule<T> {
  readonly fallback: T;
  readTree(value: Written): Outcome<T>;
}

export const isWrittenMap = (value: Written): value is WrittenMap => typeof value === 'object' && !Array.isArray(value);

export const isStringOrStrings = (value: Written): value is string | readonly string[] =>
  typeof value === 'string' || (Array.isArray(value) && value.every((item) => typeof item === 'string'));
