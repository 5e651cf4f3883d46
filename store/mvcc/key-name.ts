import { latin1Of } from '../../base/text/latin1.ts';

/**
 * Keys are bytes. The index stores them as strings with one character per byte (latin-1). These strings sort like the
 * bytes, and are fast to compare.
 */
export type KeyName = string;

export const keyName = (key: Uint8Array): KeyName => latin1Of(key);

export const compareNames = (a: KeyName, b: KeyName): number => (a < b ? -1 : Number(a > b));

export const keyBytes = (name: KeyName): Uint8Array => {
  const bytes = new Uint8Array(name.length);
  for (let i = 0; i < name.length; i++) bytes[i] = name.charCodeAt(i);
  return bytes;
};

export const sameBytes = (a: Uint8Array, b: Uint8Array): boolean => Buffer.compare(a, b) === 0;

/** The keys in [start, end), with no upper bound if `end` is undefined. If `single` is true, only the key `start`. */
export interface KeyRange {
  readonly start: KeyName;
  readonly end: KeyName | undefined;
  readonly single: boolean;
}

/** Converts etcd's `key` and `range_end` to a range. */
export function keyRange(key: Uint8Array, rangeEnd: Uint8Array | undefined): KeyRange {
  const start = keyName(key);
  if (rangeEnd === undefined || rangeEnd.length === 0) return { start, end: undefined, single: true };
  if (rangeEnd.length === 1 && rangeEnd[0] === 0) return { start, end: undefined, single: false };
  return { start, end: keyName(rangeEnd), single: false };
}

export const inRange = (range: KeyRange, name: KeyName): boolean =>
  range.single ? name === range.start : name >= range.start && (range.end === undefined || name < range.end);
