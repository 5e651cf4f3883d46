/** Parses unquoted YAML values like Kubernetes' go-yaml library, which follows neither YAML 1.1 nor 1.2 exactly. */
import { integerValue } from '../meta/large-integer.ts';

type Scalar = string | number | boolean | null;

const words = new Map<string, Scalar>(
  (
    [
      [true, 'y Y yes Yes YES true True TRUE on On ON'],
      [false, 'n N no No NO false False FALSE off Off OFF'],
      [null, ' ~ null Null NULL'],
      [NaN, '.nan .NaN .NAN'],
      [Infinity, '.inf .Inf .INF +.inf +.Inf +.INF'],
      [-Infinity, '-.inf -.Inf -.INF'],
    ] as const
  ).flatMap(([value, texts]) => texts.split(' ').map((text) => [text, value] as const)),
);

const integer = /^([-+]?)(0x[\da-f]+|0b[01]+|0o?[0-7]+|[1-9]\d*)$/i;
const decimal = /^[-+]?(\.\d+|\d+(\.\d*)?)(e[-+]?\d+)?$/i;

/**
 * `no` is false, `0644` is octal, `1_000` and `08` are numbers.
 * Timestamps, `1:30` and numbers that are too large for Go remain strings.
 */
export function plainScalar(text: string): Scalar {
  const word = words.get(text);
  if (word !== undefined) return word;
  if (!/^([-+\d]|\.\d)/.test(text)) return text;
  const digits = text.replaceAll('_', '');
  const [, sign, unsigned] = integer.exec(digits) ?? [];
  const size = unsigned === undefined || unsigned.length > 70 ? undefined : BigInt(unsigned.replace(/^0(?=\d)/, '0o'));
  if (size !== undefined && size <= 2n ** 64n) return integerValue(sign === '-' ? -size : size);
  return decimal.test(digits) && Number.isFinite(Number(digits)) ? Number(digits) + 0 : text;
}
