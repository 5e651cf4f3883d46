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

/** Returns the process's time zone. As in Go, an empty `TZ` or one such as `GMT+3` means UTC. */
export function ownTimeZone(): string {
  const { timeZone } = new Intl.DateTimeFormat().resolvedOptions();
  // if `TZ` names a file, Intl returns undefined despite its types, and accepts that as the process's zone
  return typeof timeZone === 'string' && !isTimeZone(timeZone) ? 'UTC' : timeZone;
}

const zonesMax = 100;
const formatOf = memoized(
  zonesMax,
  (timeZone: string) => new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' }),
);

/** Returns how far an IANA time zone is ahead of UTC at the time `ms`. Throws if the zone is unknown. */
export function zoneOffsetMs(ms: number, zone: string): number {
  if (zone === 'UTC') return 0;
  // the offset is written as `GMT`, `GMT+05:30` or `GMT-04:56:02`
  const found = /GMT([+-])(\d+):(\d+)(?::(\d+))?/.exec(formatOf(zone).format(ms));
  if (found === null) return 0;
  const [, sign, hours, minutes, seconds = 0] = found;
  return (Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds)) * (sign === '-' ? -1000 : 1000);
}

/** Returns the zone's local time, to the minute, in the UTC fields of a Date. */
export function localTime(ms: number, zone: string): Date {
  const local = ms + zoneOffsetMs(ms, zone);
  return new Date(local - (local % 60_000));
}

/** RFC 3339 with the zone's offset: `2026-01-01T09:00:00+05:30` */
export function zonedRfc3339(ms: number, zone: string): string {
  const minutes = Math.round(zoneOffsetMs(ms, zone) / 60_000);
  const text = new Date(ms + minutes * 60_000).toISOString().slice(0, 19);
  if (minutes === 0) return `${text}Z`;
  const pad = (value: number): string => String(Math.trunc(Math.abs(value))).padStart(2, '0');
  return `${text}${minutes < 0 ? '-' : '+'}${pad(minutes / 60)}:${pad(minutes % 60)}`;
}
