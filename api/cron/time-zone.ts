import { memoized } from '../../base/memoized.ts';

/** True if `name` is an IANA time zone. Unlike Intl, this check is case-sensitive. */
export function isTimeZone(name: string): boolean {
  if (/^[+\-\d]/.test(name)) return false;
  try {
    const canonical = new Intl.DateTimeFormat('en', { timeZone: name }).resolvedOptions().timeZone;
    return canonical.toLowerCase() !== name.toLowerCase() || canonical === name;
  } catch {
    return false;
  }
}

const zonesMax = 100;
const fields = { year: 'numeric', month: 'numeric', day: 'numeric', hour: 'numeric', minute: 'numeric' } as const;
const formatOf = memoized(
  zonesMax,
  (timeZone: string) => new Intl.DateTimeFormat('en-u-ca-gregory', { timeZone, hourCycle: 'h23', ...fields }),
);

/** Returns the zone's local time, to the minute, in the UTC fields of a Date. */
export function localTime(ms: number, zone: string): Date {
  if (zone === 'UTC') return new Date(ms - (ms % 60_000));
  const parts = Object.fromEntries(
    formatOf(zone)
      .formatToParts(ms)
      .map(({ type, value }) => [type, Number(value)]),
  );
  const { year = 0, month = 1, day = 1, hour = 0, minute = 0 } = parts;
  return new Date(Date.UTC(year, month - 1, day, hour, minute));
}

/** RFC 3339 with the zone's offset: `2026-01-01T09:00:00+05:30` */
export function zonedRfc3339(ms: number, zone: string): string {
  const local = localTime(ms, zone).getTime() + (ms % 60_000);
  const minutes = Math.round((local - ms) / 60_000);
  const text = new Date(local).toISOString().slice(0, 19);
  if (minutes === 0) return `${text}Z`;
  const pad = (value: number): string => String(Math.trunc(Math.abs(value))).padStart(2, '0');
  return `${text}${minutes < 0 ? '-' : '+'}${pad(minutes / 60)}:${pad(minutes % 60)}`;
}
