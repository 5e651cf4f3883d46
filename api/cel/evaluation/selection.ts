import { EvaluationError, noSuchKey, noSuchOverload } from '../errors.ts';
import { displayValue } from '../display.ts';
import { CelList, CelMap, CelObject, CelOptional, CelUint, type CelValue } from '../values.ts';

/** Converts a list index: an int, a uint, or a double without a fraction. */
const listIndex = (key: CelValue): number => {
  if (typeof key === 'bigint') return Number(key);
  if (key instanceof CelUint) return Number(key.value);
  if (typeof key === 'number' && Number.isInteger(key)) return key;
  throw noSuchOverload();
};

/** Returns the value of `key` in `target`, or undefined. */
const find = (target: CelValue, key: CelValue): CelValue | undefined => {
  if (target instanceof CelMap) return target.find(key);
  if (target instanceof CelObject) return typeof key === 'string' ? target.get(key) : undefined;
  if (target instanceof CelList) {
    const index = listIndex(key);
    return index >= 0 && index < target.size ? target.get(index) : undefined;
  }
  return undefined;
};

const missing = (target: CelValue, key: CelValue): EvaluationError =>
  target instanceof CelList
    ? new EvaluationError(`index out of bounds: ${displayValue(key)}`)
    : noSuchKey(displayValue(key));

/** `target[key]` and `target.key`. For an optional target, the result is also optional. */
export const selectIndex = (target: CelValue, key: CelValue): CelValue => {
  if (target instanceof CelOptional) {
    if (target.value === undefined) return CelOptional.none;
    const inner = target.value;
    const present = inner instanceof CelObject ? typeof key === 'string' && inner.has(key) : true;
    return CelOptional.of(present ? find(inner, key) : undefined);
  }
  const value = find(target, key);
  if (value === undefined) throw missing(target, key);
  return value;
};

export const selectField = (target: CelValue, field: string): CelValue => {
  if (target instanceof CelList) throw noSuchOverload();
  return selectIndex(target, field);
};

/** `has(target.field)`. It is false for scalars and for null, such as `oldObject` in a create request. */
export const testField = (target: CelValue, field: string): boolean => {
  if (target instanceof CelOptional) return target.value !== undefined && testField(target.value, field);
  // `get` evaluates a policy's variable, so that its error is not lost
  if (target instanceof CelObject) return target.get(field) !== undefined && target.has(field);
  return find(target, field) !== undefined;
};
