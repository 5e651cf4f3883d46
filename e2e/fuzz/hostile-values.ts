import type { Random } from '../../base/random.ts';

export const pick = <T>(random: Random, values: readonly T[]): T => values[random.below(values.length)] as T;

/** A placeholder that becomes `__proto__` in the request body. In our own objects, that key would set the prototype. */
export const protoKey = '@proto@';

export const hostileNames: readonly string[] = [
  '',
  '.',
  '..',
  '../../../etc/passwd',
  '..%2f..%2fkube-system',
  'a/b',
  'a%2Fb',
  protoKey,
  'constructor',
  'prototype',
  'hasOwnProperty',
  'toString',
  'UPPER',
  'x'.repeat(300),
  'ü',
  '\u0000',
  'a\r\nx-injected: 1',
  '\ud800',
  '💥',
  '*',
  '-',
  'a b',
  'null',
  '0',
];

export const hostileTexts: readonly string[] = [
  ...hostileNames,
  '(a+)+$',
  '([a-zA-Z]+)*!',
  'self.matches("(a+)+$")',
  '[1,2,3].map(x, [1,2,3].map(y, [1,2,3].map(z, x*y*z)))',
  '{{ .x }}',
  '$(reboot)',
  '10.0.0.0/33',
  '::ffff:127.0.0.1',
  '999999999999999999999999Ei',
  '1e99999',
  '-0',
  '2024-02-30T25:61:61Z',
  '9999999h',
  'http://127.0.0.1:1/',
  'x'.repeat(70_000),
  '='.repeat(50),
  '\\',
];

const numbers: readonly number[] = [
  0,
  -1,
  1,
  1.5,
  -0,
  2 ** 31,
  -(2 ** 31) - 1,
  2 ** 53,
  2 ** 63,
  -(2 ** 63),
  1e21,
  1e308,
  65_536,
  4_294_967_296,
];

export const nested = (depth: number, list: boolean): unknown => {
  let value: unknown = 1;
  for (let i = 0; i < depth; i++) value = list ? [value] : { a: value };
  return value;
};

/** Returns an unusual JSON value. */
export function hostileValue(random: Random): unknown {
  switch (random.below(12)) {
    case 0:
      return null;
    case 1:
      return random.below(2) === 0;
    case 2:
    case 3:
      return pick(random, numbers);
    case 4:
      return [];
    case 5:
      return {};
    case 6:
      return [null];
    case 7:
      return { [pick(random, hostileNames)]: pick(random, hostileTexts) };
    case 8:
      return Array.from({ length: pick(random, [2, 50, 2000]) }, () => 'x');
    case 9:
      return nested(pick(random, [3, 60, 900, 1100]), random.below(2) === 0);
    default:
      return pick(random, hostileTexts);
  }
}
