import t from 'tap';
import { nextTimeMs } from './next-time.ts';
import { type CronSchedule, parseCronSchedule } from './schedule.ts';
import { isTimeZone } from './time-zone.ts';

void t.test('nextTimeMs finds the same times as robfig/cron', (test) => {
  const cases: [schedule: string, zone: string, after: string, next: string | undefined][] = [
    ['* * * * *', 'UTC', '2026-01-01T00:00:00Z', '2026-01-01T00:01:00Z'],
    ['* * * * *', 'UTC', '2026-01-01T00:00:59.9Z', '2026-01-01T00:01:00Z'],
    ['*/15 6-16/4 * * 1-5', 'UTC', '2026-01-02T14:46:00Z', '2026-01-05T06:00:00Z'],
    ['59 23 31 2 *', 'UTC', '2026-01-01T00:00:00Z', undefined],
    ['0 0 29 2 *', 'UTC', '2026-01-01T00:00:00Z', '2028-02-29T00:00:00Z'],
    ['0 12 13 * 5', 'UTC', '2026-01-01T00:00:00Z', '2026-01-02T12:00:00Z'], // the 13th, or a Friday
    ['0 12 13 * *', 'UTC', '2026-01-01T00:00:00Z', '2026-01-13T12:00:00Z'],
    ['0 12 */2 * 5', 'UTC', '2026-01-05T13:00:00Z', '2026-01-07T12:00:00Z'], // odd days, or a Friday (`*/2` is not `*`)
    ['@monthly', 'UTC', '2026-12-31T23:59:59Z', '2027-01-01T00:00:00Z'],
    ['@every 90s', 'UTC', '2026-01-01T00:00:10Z', '2026-01-01T00:01:40Z'],
    ['@every 1ms', 'UTC', '2026-01-01T00:00:10.5Z', '2026-01-01T00:00:11Z'],
    ['0 9 * * *', 'Asia/Kolkata', '2026-01-01T00:00:00Z', '2026-01-01T03:30:00Z'],
    ['CRON_TZ=America/New_York 0 9 * jul *', 'UTC', '2026-01-01T00:00:00Z', '2026-07-01T13:00:00Z'],
    // clocks go forward at 2:00: that day has no 2:30
    ['30 2 * * *', 'Europe/Berlin', '2026-03-28T12:00:00Z', '2026-03-30T00:30:00Z'],
    // clocks go back at 3:00: 2:30 occurs twice
    ['30 2 * * *', 'Europe/Berlin', '2026-10-25T00:30:00Z', '2026-10-25T01:30:00Z'],
    // clocks go forward at 0:00: that day has no midnight
    ['0 0 * * *', 'Africa/Cairo', '2026-04-23T12:00:00Z', '2026-04-24T21:00:00Z'],
  ];
  for (const [text, zone, after, next] of cases) {
    const schedule = parseCronSchedule(text, isTimeZone);
    if (typeof schedule === 'string') return test.fail(schedule);
    const found = nextTimeMs(schedule, Date.parse(after), zone);
    test.equal(
      found && new Date(found).toISOString(),
      next && new Date(next).toISOString(),
      `${text} ${zone} ${after}`,
    );
  }
  return test.end();
});

void t.test('parseCronSchedule refuses property names of Object.prototype', async (t) => {
  for (const text of Object.getOwnPropertyNames(Object.prototype))
    t.equal(
      parseCronSchedule(text, () => true),
      `expected exactly 5 fields, found 1: [${text}]`,
    );
});

void t.test('nextTimeMs finds the 1st of the next month from any hour of a month with a DST change', (t) => {
  const cases = [
    ['0 0 1 4 *', 'Europe/Berlin', '2026-03-31T22:00:00Z'],
    ['0 0 1 4 *', 'Europe/Berlin', '2024-03-31T22:00:00Z'], // clocks change on the month's last day
    ['0 0 1 11 *', 'Europe/Berlin', '2026-10-31T23:00:00Z'],
    ['0 0 1 11 *', 'Australia/Lord_Howe', '2026-10-31T13:00:00Z'], // clocks change by half an hour
  ] as const;
  const hourMs = 3_600_000;
  for (const [text, zone, due] of cases) {
    const schedule = parseCronSchedule(text, isTimeZone) as CronSchedule;
    const starts = Array.from({ length: 31 * 24 }, (_, hours) => Date.parse(due) - (hours + 0.5) * hourMs);
    t.strictSame(new Set(starts.map((ms) => nextTimeMs(schedule, ms, zone))), new Set([Date.parse(due)]), zone);
  }
  t.end();
});
