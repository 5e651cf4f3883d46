import { celEqual } from './equality.ts';
import type { Library } from '../environment.ts';
import { EvaluationError } from '../errors.ts';
import {
  ArrayList,
  CelDuration,
  CelList,
  CelMap,
  CelOptional,
  CelTimestamp,
  CelUint,
  type CelValue,
} from '../values.ts';

/** the zero timestamp: the start of the year 1 */
const zeroTimestamp = new CelTimestamp(-62_135_596_800_000_000_000n);
const zeros: readonly CelValue[] = [null, false, 0n, 0, '', new CelUint(0n), new CelDuration(0n), zeroTimestamp];

const isZero = (value: CelValue): boolean => {
  if (value instanceof CelList || value instanceof CelMap) return value.size === 0;
  if (value instanceof Uint8Array) return value.length === 0;
  return zeros.some((zero) => celEqual(zero, value));
};

/** Functions such as `optional.of` and `.value`. The interpreter evaluates `a.?b`, `a[?b]`, `or` and `orValue`. */
export const optionals: Library = {
  functions: [
    ['`optional.of`(V): optional<V>', (value) => CelOptional.of(value)],
    [
      '`optional.ofNonZeroValue`(V): optional<V>',
      (value) => (isZero(value) ? CelOptional.none : CelOptional.of(value)),
    ],
    ['`optional.none`(): optional<V>', () => CelOptional.none],
    ['`optional.unwrap`(list<optional<V>>): list<V>', (list) => unwrapAll(list as CelList)],
    ['list<optional<V>>.unwrapOpt(): list<V>', (list) => unwrapAll(list as CelList)],
    ['optional<V>.hasValue(): bool', (value) => (value as CelOptional).value !== undefined],
    [
      'optional<V>.value(): V',
      (value) => {
        const held = (value as CelOptional).value;
        if (held === undefined) throw new EvaluationError('optional.none() dereference');
        return held;
      },
    ],
  ],
};

function unwrapAll(list: CelList): CelList {
  const values: CelValue[] = [];
  for (const element of list.values()) {
    if (element instanceof CelOptional && element.value !== undefined) values.push(element.value);
  }
  return new ArrayList(values);
}
