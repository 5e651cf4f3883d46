import { floorDivide } from './libraries/arithmetic.ts';
import { CelType } from './types.ts';
import { CelDuration, CelTimestamp, CelUint, nanosPerSecond, runtimeType, type CelValue } from './values.ts';

/** Formats nanoseconds as a fraction of a second without trailing zeros: `.5`, or '' for 0. */
const fractionText = (nanos: bigint): string =>
  nanos === 0n ? '' : `.${nanos.toString().padStart(9, '0').replace(/0+$/, '')}`;

const offsetText = (seconds: number): string => {
  if (seconds === 0) return 'Z';
  const minutes = Math.abs(seconds) / 60;
  const two = (value: number): string => String(Math.floor(value)).padStart(2, '0');
  return `${seconds < 0 ? '-' : '+'}${two(minutes / 60)}:${two(minutes % 60)}`;
};

/** RFC 3339 without trailing zeros in the fractional seconds: `2023-01-01T00:00:00.5Z`. */
export const formatTimestamp = ({ nanos, offsetSeconds }: CelTimestamp): string => {
  const seconds = floorDivide(nanos, nanosPerSecond);
  const whole = new Date((Number(seconds) + offsetSeconds) * 1000)
    .toISOString()
    .replace(/^[+]0*/, '')
    .slice(0, -5);
  return `${whole}${fractionText(nanos - seconds * nanosPerSecond)}${offsetText(offsetSeconds)}`;
};

/** Formats a duration in seconds: `5400s`, `0.5s`. */
export const formatDuration = ({ nanos }: CelDuration): string => {
  const sign = nanos < 0n ? '-' : '';
  const size = nanos < 0n ? -nanos : nanos;
  return `${sign}${size / nanosPerSecond}${fractionText(size % nanosPerSecond)}s`;
};

/** Uses exponent notation for magnitudes of at least 10^`exponentMin` or below 1e-4. */
const doubleText = (value: number, exponentMin: number): string => {
  if (Number.isNaN(value)) return 'NaN';
  if (!Number.isFinite(value)) return value > 0 ? '+Inf' : '-Inf';
  if (Object.is(value, -0)) return '-0';
  const size = Math.abs(value);
  if (size === 0 || (size >= 1e-4 && size < 10 ** exponentMin)) return String(value);
  const [mantissa, exponent] = value.toExponential().split('e') as [string, string];
  return `${mantissa}e${exponent[0]}${exponent.slice(1).padStart(2, '0')}`;
};

/** Formats a double for `string()`. Exponent notation starts at 1e6: `string(1234567.5)` is `1.2345675e+06`. */
export const formatDouble = (value: number): string => doubleText(value, 6);

/** Formats a value for an error message. */
export const displayValue = (value: CelValue): string => {
  if (value === null) return 'null';
  if (typeof value === 'number') return doubleText(value, 21);
  if (value instanceof CelUint) return String(value.value);
  if (value instanceof CelTimestamp) return formatTimestamp(value);
  if (value instanceof CelDuration) return formatDuration(value);
  if (value instanceof CelType) return value.name;
  if (typeof value === 'object') return runtimeType(value).toString();
  return String(value);
};
