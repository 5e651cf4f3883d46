import type { CronSchedule } from './schedule.ts';
import { localTime } from './time-zone.ts';

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
const dayMs = 24 * hourMs;
/** a schedule that is not due within this many years is never due, for example one for 31 February */
const yearsMax = 5;

/**
 * Returns the first time after `afterMs` at which the schedule is due; undefined if it never is. As in robfig/cron, a
 * local time that a daylight saving change skips does not match, and a repeated one matches twice.
 */
export function nextTimeMs(schedule: CronSchedule, afterMs: number, processZone: string): number | undefined {
  if (schedule.everyMs !== undefined) return afterMs - (afterMs % 1000) + schedule.everyMs;
  const zone = schedule.zone ?? processZone;
  const endMs = afterMs + yearsMax * 366 * dayMs;
  let ms = afterMs - (afterMs % minuteMs) + minuteMs;
  while (ms < endMs) {
    const skip = untilCandidateMs(schedule, localTime(ms, zone));
    if (skip === 0) return ms;
    ms += skip;
  }
  return undefined;
}

/** Returns how much time the search can skip without missing a match; 0 if this minute matches. */
function untilCandidateMs(schedule: CronSchedule, local: Date): number {
  const toNextHour = hourMs - local.getUTCMinutes() * minuteMs;
  // To reach the next day, jump to 21:00 and then hour by hour, because a daylight saving change can shorten the day.
  const toNextDay = Math.max(toNextHour, toNextHour + (20 - local.getUTCHours()) * hourMs);
  if (!schedule.months.has(local.getUTCMonth() + 1)) {
    const days = new Date(Date.UTC(local.getUTCFullYear(), local.getUTCMonth() + 1, 0)).getUTCDate();
    // for the same reason, stop a day before the month ends
    return toNextDay + Math.max(0, days - local.getUTCDate() - 1) * dayMs;
  }
  if (!dayMatches(schedule, local)) return toNextDay;
  if (!schedule.hours.has(local.getUTCHours())) return toNextHour;
  return schedule.minutes.has(local.getUTCMinutes()) ? 0 : minuteMs;
}

function dayMatches({ days, weekdays, needsBothDays }: CronSchedule, local: Date): boolean {
  const day = days.has(local.getUTCDate());
  const weekday = weekdays.has(local.getUTCDay());
  return needsBothDays ? day && weekday : day || weekday;
}
