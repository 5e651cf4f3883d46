/**
 * Parses cron expressions: `minute hour day-of-month month day-of-week`, `@daily`, `@every 1h30m`.
 * Errors have robfig/cron's messages.
 */
import { lookupTable } from '../../base/lookup-table.ts';
import { goDurationMs } from '../../base/time/go-duration.ts';

/** A parsed schedule. Its fields refer to local time in the schedule's time zone. */
export interface CronSchedule {
  /** the time zone, if the expression starts with `CRON_TZ=…` */
  readonly zone?: string;
  /** the interval of `@every`, which counts from the previous run */
  readonly everyMs?: number;
  readonly minutes: ReadonlySet<number>;
  readonly hours: ReadonlySet<number>;
  readonly days: ReadonlySet<number>;
  readonly months: ReadonlySet<number>;
  readonly weekdays: ReadonlySet<number>;
  /** true if a date must match both `days` and `weekdays`, as when one of them is `*`; false if either is enough */
  readonly needsBothDays: boolean;
}

interface Bounds {
  readonly min: number;
  readonly max: number;
  readonly names?: readonly string[];
}

const months = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];
const days = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'];
const fieldBounds: readonly Bounds[] = [
  { min: 0, max: 59 },
  { min: 0, max: 23 },
  { min: 1, max: 31 },
  { min: 1, max: 12, names: months },
  { min: 0, max: 6, names: days },
];
const descriptors = lookupTable<string>({
  '@yearly': '0 0 1 1 *',
  '@annually': '0 0 1 1 *',
  '@monthly': '0 0 1 * *',
  '@weekly': '0 0 * * 0',
  '@daily': '0 0 * * *',
  '@midnight': '0 0 * * *',
  '@hourly': '0 * * * *',
});

class ScheduleError extends Error {}

function integer(text: string): number {
  if (!/^[+-]?\d+$/.test(text)) {
    throw new ScheduleError(
      `failed to parse int from ${text}: strconv.Atoi: parsing ${JSON.stringify(text)}: invalid syntax`,
    );
  }
  const value = Number(text);
  if (value < 0) throw new ScheduleError(`negative number (${value}) not allowed: ${text}`);
  return value;
}

function integerOrName(text: string, { names, min }: Bounds): number {
  const index = names?.indexOf(text.toLowerCase()) ?? -1;
  return index < 0 ? integer(text) : index + min;
}

interface Field {
  readonly values: ReadonlySet<number>;
  readonly isStar: boolean;
}

/** Parses `a`, `a-b` or `*`, each with an optional `/step`. */
function parseRange(text: string, bounds: Bounds): { values: number[]; isStar: boolean } {
  const [range = '', stepText, ...more] = text.split('/');
  const [low = '', high, ...others] = range.split('-');
  const isStar = low === '*' || low === '?';
  const start = isStar ? bounds.min : integerOrName(low, bounds);
  let end = isStar ? bounds.max : start;
  if (!isStar) {
    if (others.length > 0) throw new ScheduleError(`too many hyphens: ${text}`);
    if (high !== undefined) end = integerOrName(high, bounds);
  }
  if (more.length > 0) throw new ScheduleError(`too many slashes: ${text}`);
  const step = stepText === undefined ? 1 : integer(stepText);
  if (stepText !== undefined && high === undefined) end = bounds.max;
  if (start < bounds.min) {
    throw new ScheduleError(`beginning of range (${start}) below minimum (${bounds.min}): ${text}`);
  }
  if (end > bounds.max) throw new ScheduleError(`end of range (${end}) above maximum (${bounds.max}): ${text}`);
  if (start > end) throw new ScheduleError(`beginning of range (${start}) beyond end of range (${end}): ${text}`);
  if (step === 0) throw new ScheduleError(`step of range should be a positive number: ${text}`);
  const values = Array.from({ length: Math.floor((end - start) / step) + 1 }, (_, i) => start + i * step);
  return { values, isStar: isStar && step === 1 };
}

function parseField(text: string, bounds: Bounds): Field {
  const ranges = text
    .split(',')
    .filter((range) => range !== '')
    .map((range) => parseRange(range, bounds));
  return { values: new Set(ranges.flatMap(({ values }) => values)), isStar: ranges.some(({ isStar }) => isStar) };
}

function everyMsOf(text: string): number {
  const every = '@every ';
  if (!text.startsWith(every)) throw new ScheduleError(`unrecognized descriptor: ${text}`);
  const duration = text.slice(every.length);
  const ms = goDurationMs(duration.replace(/^-/, '+'));
  if (ms === undefined) {
    const why = `time: invalid duration ${JSON.stringify(duration)}`;
    throw new ScheduleError(`failed to parse duration ${text}: ${why}`);
  }
  // round down to whole seconds, with a minimum of one second
  return Math.max(1000, duration.startsWith('-') ? 0 : ms - (ms % 1000));
}

function parseExpression(text: string): CronSchedule {
  const parts = text.split(/\s+/).filter((field) => field !== '');
  if (parts.length !== fieldBounds.length) {
    throw new ScheduleError(
      `expected exactly ${fieldBounds.length} fields, found ${parts.length}: [${parts.join(' ')}]`,
    );
  }
  const [minutes, hours, days, months, weekdays] = parts.map((part, i) =>
    parseField(part, fieldBounds[i] as Bounds),
  ) as [Field, Field, Field, Field, Field];
  return {
    minutes: minutes.values,
    hours: hours.values,
    days: days.values,
    months: months.values,
    weekdays: weekdays.values,
    needsBothDays: days.isStar || weekdays.isStar,
  };
}

/** Returns the schedule, or an error message. */
export function parseCronSchedule(text: string, knowsZone: (name: string) => boolean): CronSchedule | string {
  let rest = text;
  let zone: string | undefined;
  if (/^(?:CRON_)?TZ=/.test(rest)) {
    const space = rest.indexOf(' ');
    // robfig/cron panics if no space follows the zone, and Kubernetes shows the panic's message
    if (space < 0) return `invalid schedule format: runtime error: slice bounds out of range [:-1]`;
    zone = rest.slice(rest.indexOf('=') + 1, space);
    if (zone !== '' && !knowsZone(zone)) return `provided bad location ${zone}: unknown time zone ${zone}`;
    rest = rest.slice(space).trim();
  }
  try {
    const expression = descriptors[rest] ?? rest;
    const schedule = parseExpression(expression.startsWith('@') ? '* * * * *' : expression);
    return {
      ...schedule,
      ...(zone === undefined ? {} : { zone: zone === '' ? 'UTC' : zone }),
      ...(expression.startsWith('@') ? { everyMs: everyMsOf(expression) } : {}),
    };
  } catch (error) {
    if (error instanceof ScheduleError) return error.message;
    throw error;
  }
}
