import { CelList, CelMap, sizeOf, type CelValue } from '../values.ts';
import type { CallCost } from '../environment.ts';

/** Reading ten characters costs one unit. */
export const traversalFactor = 0.1;
export const regexFactor = 0.25;

/** The costs of creating a list, a map and a struct, whatever their size. */
export const listCost = 10;
export const mapCost = 30;
export const structCost = 40;

/** The cost of reading the first argument `times` times. */
export const traversal =
  (times = 1): CallCost =>
  ([text]) =>
    traversalOf(text!, times);

export const traversalOf = (value: CelValue, times = 1): number => Math.ceil(sizeOf(value) * times * traversalFactor);

export const shorterOf: CallCost = ([a, b]) => Math.ceil(Math.min(sizeOf(a!), sizeOf(b!)) * traversalFactor);

export const bothOf: CallCost = ([a, b]) => Math.ceil((sizeOf(a!) + sizeOf(b!)) * traversalFactor);

export const productOf: CallCost = ([a, b]) => traversalOf(a!) * traversalOf(b!);

/** The cost of a regex match: the string's length times the number of regex states (one per 4 pattern characters). */
export const patternMatch: CallCost = ([text, pattern]) =>
  Math.ceil((1 + sizeOf(text!)) * traversalFactor) * Math.ceil(sizeOf(pattern!) * regexFactor);

/**
 * The cost of traversing a value recursively: a tenth of a unit per character or byte, and one unit per other scalar.
 */
const wholeTraversal = (value: CelValue): number => {
  if (typeof value === 'string' || value instanceof Uint8Array) return Math.floor(sizeOf(value) * traversalFactor);
  let cost = 0;
  if (value instanceof CelList) for (const element of value.values()) cost += wholeTraversal(element);
  else if (value instanceof CelMap) {
    for (const key of value.keys()) cost += wholeTraversal(key) + wholeTraversal(value.find(key)!);
  } else return 1;
  return cost;
};

export const whole: CallCost = ([value]) => wholeTraversal(value!);

/** The cost of creating a list from this many elements. */
export const newList = (elementCount: number): number => Math.floor(elementCount) + 11;

export const resultList: CallCost = (_args, result) => newList(sizeOf(result));

/** The work of sorting by the keys in the last argument, which is less than its cost. */
export const sorting: CallCost = (args) => {
  const keys = args.at(-1) as CelList;
  return keys.values().reduce<number>((sum, key) => sum + 1 + traversalOf(key), 0) * Math.log2(keys.size + 1);
};

/** The cost of comparing all elements with each other. */
export const comparisons = (value: CelValue): number => {
  const { size } = value as CelList;
  const first = size === 0 ? undefined : (value as CelList).get(0);
  const isText = typeof first === 'string' || first instanceof Uint8Array;
  return newList(size * size * (isText ? 2 + traversalFactor : 2));
};
