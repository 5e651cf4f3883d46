import { daysIn } from '../meta/time.ts';
import { zoneOffsetMs } from '../cron/time-zone.ts';
import { checkedDuration, checkedTimestamp, floorDivide } from './libraries/arithmetic.ts';
import { EvaluationError } from './errors.ts';
import { nanosPerSecond, type CelDuration, type CelTimestamp } from './values.ts';

const units: Readonly<Record<string, bigint>> = {
  ns: 1n,
  us: 1_000n,
  '\u00b5s': 1_000n,
  '\u03bcs': 1_000n,
  ms: 1_000_000n,
  s: nanosPerSecond,
  m: 60n * nanosPerSecond,
  h: 3_600n * nanosPerSecond,
};

/** Parses Go durations: `1h30m`, `-1.5s`, `300ms`, `0`. */
export const parseDuration = (text: string): CelDuration | undefined => {
  const [, sign, rest] = /^([+-]?)(.*)$/s.exec(text)!;
  if (rest === '0') return checkedDuration(0n);
  // the pattern must be unambiguous, or the regex engine would backtrack over the same digits
  const part = /(\d+(?:\.\d*)?|\.\d+)(ns|us|\u00b5s|\u03bcs|ms|s|m|h)/y;
  let nanos = 0n;
  while (part.lastIndex < rest!.length) {
    const found = part.exec(rest!);
    if (found === null) return undefined;
    const [whole, fraction = ''] = found[1]!.split('.');
    const unit = units[found[2]!]!;
    const scaled = (BigInt(`0${fraction.slice(0, 18)}`) * unit) / 10n ** BigInt(Math.min(fraction.length, 18));
    nanos += BigInt(`0${whole}`) * unit + scaled;
  }
  return rest === '' ? undefined : checkedDuration(sign === '-' ? -nanos : nanos);
};

const hour = units['h']!;
const unitWords: readonly (readonly [RegExp, bigint])[] = [
  [/^(ns$|nano)/, 1n],
  [/^([u\u00b5]s$|micro)/, units['us']!],
  [/^(ms$|milli)/, units['ms']!],
  [/^(s$|sec)/, units['s']!],
  [/^(m$|min)/, units['m']!],
  [/^(hr?$|hour)/, hour],
  [/^(d$|day)/, 24n * hour],
  [/^(wk?$|week)/, 168n * hour],
];

/** Returns the nanoseconds of each number that has a known unit, as in `7d` or `1 hour 5 minutes`. */
export const durationParts = (text: string): bigint[] =>
  [...text.toLowerCase().matchAll(/(?<!\d)(\d{1,19})\s*([a-z\u00b5]+)/g)].flatMap(([, count, word]) =>
    unitWords.filter(([pattern]) => pattern.test(word!)).map(([, unit]) => BigInt(count!) * unit),
  );

/** Parses a field with OpenAPI's format `duration`: a Go duration, or else the sum of its `durationParts`. */
export const parseSchemaDuration = (text: string): CelDuration | undefined => {
  const plain = parseDuration(text);
  if (plain !== undefined) return plain;
  const parts = durationParts(text);
  return parts.length === 0 ? undefined : checkedDuration(parts.reduce((sum, nanos) => sum + nanos));
};

const timestampPattern = /^(\d{4})-(\d{2})-(\d{2})[Tt](\d{2}):(\d{2}):(\d{2})(?:[.,](\d+))?([Zz]|[+-]\d{2}:\d{2})$/;

/** Parses RFC 3339. */
export const parseTimestamp = (text: string): CelTimestamp | undefined => {
  const found = timestampPattern.exec(text);
  if (found === null) return undefined;
  const [year, month, day, hour, minute, second] = found.slice(1, 7).map(Number) as [
    ...[number, number, number, number, number, number],
  ];
  if (month < 1 || month > 12 || day < 1 || day > daysIn(year, month)) return undefined;
  if (hour > 23 || minute > 59 || second > 59) return undefined;
  const date = new Date(0);
  date.setUTCFullYear(year, month - 1, day);
  date.setUTCHours(hour, minute, second);
  const zone = found[8]!;
  let offset = 0;
  if (!/^z$/i.test(zone)) {
    const hours = Number(zone.slice(1, 3));
    const minutes = Number(zone.slice(4, 6));
    if (hours > 24 || minutes > 59) return undefined;
    offset = (hours * 60 + minutes) * (zone[0] === '-' ? -60 : 60);
  }
  const nanos = BigInt((found[7] ?? '').slice(0, 9).padEnd(9, '0'));
  return checkedTimestamp(BigInt(date.getTime() / 1000 - offset) * nanosPerSecond + nanos, offset);
};

/**
 * Returns how many seconds a time zone is ahead of UTC at `epochMs`. The zone is an offset (`-08:00`) or an IANA name.
 */
const zoneOffset = (zone: string, epochMs: number): number => {
  const fixed = /^([+-]?)(\d{2}):(\d{2})$/.exec(zone);
  if (fixed !== null) {
    const minutes = Number(fixed[2]) * 60 + Number(fixed[3]);
    return minutes * (fixed[1] === '-' ? -60 : 60);
  }
  if (zone === '') return 0;
  try {
    return zoneOffsetMs(epochMs, zone) / 1000;
  } catch {
    throw new EvaluationError(`unknown time zone ${zone}`);
  }
};

/** Returns a Date that is shifted so that its UTC getters, such as getUTCHours, give the local time in `zone`. */
export const localDate = ({ nanos }: CelTimestamp, zone = ''): Date => {
  const ms = Number(floorDivide(nanos, 1_000_000n));
  return new Date(ms + zoneOffset(zone, ms) * 1000);
};
