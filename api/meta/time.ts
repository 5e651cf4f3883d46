/**
 * The API's timestamps: `2026-01-02T03:04:05Z` (Time, whole seconds) and `2026-01-02T03:04:05.000006Z` (MicroTime),
 * always UTC. This module uses calendar arithmetic instead of Date.
 */
export interface Instant {
  /** seconds since 1970-01-01T00:00:00Z */
  readonly seconds: number;
  readonly nanos: number;
}

/** Go's zero time, which Kubernetes writes as null */
export const zeroTimeSeconds = -62_135_596_800;

const secondsPerDay = 86_400;

/** Converts a Gregorian date to days since 1970-01-01, by Howard Hinnant's "chrono-compatible date algorithms". */
function daysOf(year: number, month: number, day: number): number {
  const y = month <= 2 ? year - 1 : year;
  const era = Math.floor(y / 400);
  const yearOfEra = y - era * 400;
  const dayOfYear = Math.floor((153 * (month + (month > 2 ? -3 : 9)) + 2) / 5) + day - 1;
  const dayOfEra = yearOfEra * 365 + Math.floor(yearOfEra / 4) - Math.floor(yearOfEra / 100) + dayOfYear;
  return era * 146_097 + dayOfEra - 719_468;
}

function dateOf(days: number): [year: number, month: number, day: number] {
  const z = days + 719_468;
  const era = Math.floor(z / 146_097);
  const dayOfEra = z - era * 146_097;
  const yearOfEra = Math.floor(
    (dayOfEra - Math.floor(dayOfEra / 1460) + Math.floor(dayOfEra / 36_524) - Math.floor(dayOfEra / 146_096)) / 365,
  );
  const dayOfYear = dayOfEra - (365 * yearOfEra + Math.floor(yearOfEra / 4) - Math.floor(yearOfEra / 100));
  const shifted = Math.floor((5 * dayOfYear + 2) / 153);
  const month = shifted + (shifted < 10 ? 3 : -9);
  return [yearOfEra + era * 400 + (month <= 2 ? 1 : 0), month, dayOfYear - Math.floor((153 * shifted + 2) / 5) + 1];
}

const leap = (year: number): boolean => (year % 4 === 0 && year % 100 !== 0) || year % 400 === 0;
export const daysIn = (year: number, month: number): number =>
  month === 2 ? (leap(year) ? 29 : 28) : [4, 6, 9, 11].includes(month) ? 30 : 31;

/** The string is not a valid time. The message is Go's. */
export class TimeError extends Error {
  override name = 'TimeError';
}

/** the elements of Go's time layout (2006-01-02T15:04:05), each with the pattern that the input must match */
const pieces: [layout: string, pattern: RegExp][] = [
  ['2006', /^\d{4}/],
  ['-', /^-/],
  ['01', /^\d{2}/],
  ['-', /^-/],
  ['02', /^\d{2}/],
  ['T', /^T/],
  ['15', /^\d{2}/],
  [':', /^:/],
  ['04', /^\d{2}/],
  [':', /^:/],
  ['05', /^\d{2}/],
];

const timeLength = '2026-01-02T03:04:05Z'.length;
const microTimeLength = '2026-01-02T03:04:05.000006Z'.length;
const zero = 0x30;

/** Parses the digits between `from` and `to`; NaN if any character is not a digit. */
function numberAt(text: string, from: number, to: number): number {
  let number = 0;
  for (let at = from; at < to; at++) {
    const digit = text.charCodeAt(at) - zero;
    if (digit < 0 || digit > 9) return NaN;
    number = number * 10 + digit;
  }
  return number;
}

/**
 * True if the string is already in the exact form that `formatTime` (or `formatMicroTime`) writes.
 * Nearly all times have this form, and this check is much faster than parsing.
 */
export function isNormalTime(text: string, isMicro = false): boolean {
  if (text.length !== (isMicro ? microTimeLength : timeLength) || !text.endsWith('Z')) return false;
  if (text[4] !== '-' || text[7] !== '-' || text[10] !== 'T' || text[13] !== ':' || text[16] !== ':') return false;
  if (isMicro && (text[19] !== '.' || Number.isNaN(numberAt(text, 20, 26)))) return false;
  const year = numberAt(text, 0, 4);
  const month = numberAt(text, 5, 7);
  const day = numberAt(text, 8, 10);
  if (!(year > 1 && month >= 1 && month <= 12 && day >= 1 && day <= daysIn(year, month))) return false;
  return numberAt(text, 11, 13) <= 23 && numberAt(text, 14, 16) <= 59 && numberAt(text, 17, 19) <= 59;
}

/** Parses RFC 3339. Throws TimeError with Go's message. */
export function parseTime(text: string, layout = '2006-01-02T15:04:05Z07:00'): Instant {
  const micro = layout.includes('.');
  if (isNormalTime(text, micro)) {
    const days = daysOf(numberAt(text, 0, 4), numberAt(text, 5, 7), numberAt(text, 8, 10));
    const ofDay = numberAt(text, 11, 13) * 3600 + numberAt(text, 14, 16) * 60 + numberAt(text, 17, 19);
    return { seconds: days * secondsPerDay + ofDay, nanos: micro ? numberAt(text, 20, 26) * 1000 : 0 };
  }
  const quote = (t: string): string => JSON.stringify(t);
  const fail = (why: string): TimeError => new TimeError(`parsing time ${quote(text)}${why}`);
  const numbers: number[] = [];
  let rest = text;
  const cannotParse = (piece: string): TimeError =>
    fail(` as ${quote(layout)}: cannot parse ${quote(rest)} as ${quote(piece)}`);
  for (const [piece, pattern] of pieces) {
    const found = pattern.exec(rest)?.[0];
    if (found === undefined) throw cannotParse(piece);
    if (piece.length > 1) numbers.push(Number(found));
    rest = rest.slice(found.length);
  }
  const fraction = /^[.,](\d+)/.exec(rest);
  if (micro && (fraction === null || (fraction[1] as string).length !== 6)) throw cannotParse('.000000');
  if (fraction !== null) rest = rest.slice(fraction[0].length);
  const zone = /^(?:Z|([+-])(\d{2}):(\d{2}))/.exec(rest);
  if (zone === null) throw cannotParse('Z07:00');
  rest = rest.slice(zone[0].length);
  if (rest !== '') throw fail(`: extra text: ${quote(rest)}`);
  const [year = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0] = numbers;
  if (month < 1 || month > 12) throw fail(': month out of range');
  if (hour > 23) throw fail(': hour out of range');
  if (minute > 59) throw fail(': minute out of range');
  if (second > 59) throw fail(': second out of range');
  if (day < 1 || day > daysIn(year, month)) throw fail(': day out of range');
  const zoneHours = Number(zone[2] ?? 0);
  const zoneMinutes = Number(zone[3] ?? 0);
  // Go accepts offsets of up to 24 hours and 60 minutes
  if (zoneHours > 24) throw fail(': time zone offset hour out of range');
  if (zoneMinutes > 60) throw fail(': time zone offset minute out of range');
  const offset = (zone[1] === '-' ? -1 : 1) * (zoneHours * 3600 + zoneMinutes * 60);
  const seconds = daysOf(year, month, day) * secondsPerDay + hour * 3600 + minute * 60 + second - offset;
  return { seconds, nanos: Number((fraction?.[1] ?? '').slice(0, 9).padEnd(9, '0')) };
}

/** Milliseconds since 1970; NaN unless `text` is RFC 3339. Stricter than `Date.parse`, which accepts February 30. */
export function timeMsOf(text: string): number {
  try {
    const { seconds, nanos } = parseTime(text);
    return seconds * 1000 + Math.floor(nanos / 1e6);
  } catch {
    return NaN;
  }
}

/** True for a day that exists, written as `2026-01-02`. */
export const isDate = (text: string): boolean => !Number.isNaN(timeMsOf(`${text}T00:00:00Z`));

export const parseMicroTime = (text: string): Instant => parseTime(text, '2006-01-02T15:04:05.000000Z07:00');

const two = (n: number): string => String(n).padStart(2, '0');

/** `2026-01-02T03:04:05Z` */
export function formatTime({ seconds }: Instant): string {
  return `${formatSeconds(seconds)}Z`;
}
/** `2026-01-02T03:04:05.000006Z` */
export function formatMicroTime({ seconds, nanos }: Instant): string {
  const carry = Math.floor(nanos / 1e9); // protobuf allows any number of nanoseconds
  const micros = Math.floor((nanos - carry * 1e9) / 1000);
  return `${formatSeconds(seconds + carry)}.${String(micros).padStart(6, '0')}Z`;
}

const secondsMin = daysOf(0, 1, 1) * secondsPerDay;
const secondsMax = daysOf(10_000, 1, 1) * secondsPerDay - 1;

/** Clamps the time to the years 0 to 9999. No client could parse another year, so lists with the object would fail. */
function formatSeconds(unclamped: number): string {
  const seconds = Math.min(Math.max(unclamped, secondsMin), secondsMax);
  const days = Math.floor(seconds / secondsPerDay);
  const rest = seconds - days * secondsPerDay;
  const [year, month, day] = dateOf(days);
  const clock = `${two(Math.floor(rest / 3600))}:${two(Math.floor(rest / 60) % 60)}:${two(rest % 60)}`;
  return `${String(year).padStart(4, '0')}-${two(month)}-${two(day)}T${clock}`;
}
