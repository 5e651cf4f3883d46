import { objectIn } from '../../base/json-object.ts';

export interface StructuredLine {
  /** the time of day, such as `15:04:05.123`: in UTC for a numeric timestamp, otherwise as the line writes it */
  readonly clock?: string;
  /** `INFO`, `ERROR`, … */
  readonly level?: string;
  readonly message: string;
  readonly fields: Readonly<Record<string, unknown>>;
}

/** the JSON keys that logging libraries use for each part of a line, the most common first */
const names = {
  message: ['msg', 'message', '@message', 'event', 'short_message'],
  level: ['level', 'severity', 'lvl', 'levelname', 'log.level', '@level'],
  time: ['time', 'ts', 'timestamp', '@timestamp', 't', 'asctime'],
} as const;

/** the numeric levels of pino and bunyan */
const numbered: Readonly<Record<number, string>> = {
  10: 'TRACE',
  20: 'DEBUG',
  30: 'INFO',
  40: 'WARN',
  50: 'ERROR',
  60: 'FATAL',
};

/** Returns a timestamp's time of day. A number is a Unix time in seconds, milliseconds, microseconds or nanoseconds. */
function clockOf(value: unknown): string | undefined {
  if (typeof value === 'string') return /[T ](\d\d:\d\d:\d\d(?:\.\d{1,3})?)/.exec(value)?.[1] ?? value;
  if (typeof value !== 'number' || !(value > 0 && value < 1e30)) return undefined;
  let ms = value * 1000;
  while (ms > 1e14) ms /= 1000;
  return new Date(ms).toISOString().slice(11, 23);
}

function levelOf(value: unknown): string | undefined {
  if (typeof value === 'number') return numbered[value] ?? String(value);
  return typeof value === 'string' ? value.toUpperCase().replace(/^WARNING$/, 'WARN') : undefined;
}

/** Returns the parts of a JSON line that has a message; undefined for any other line. */
export function structuredLine(text: string): StructuredLine | undefined {
  const entry = objectIn(text);
  if (entry === undefined) return undefined;
  const keyOf = (part: keyof typeof names): string | undefined =>
    names[part].find((name) => entry[name] !== undefined && entry[name] !== null);
  const messageKey = keyOf('message');
  const levelKey = keyOf('level');
  const timeKey = keyOf('time');
  if (messageKey === undefined || typeof entry[messageKey] !== 'string') return undefined;
  const level = levelKey && levelOf(entry[levelKey]);
  const clock = timeKey && clockOf(entry[timeKey]);
  const used = new Set([messageKey, level && levelKey, clock && timeKey]);
  return {
    ...(clock && { clock }),
    ...(level && { level }),
    message: entry[messageKey],
    fields: Object.fromEntries(Object.entries(entry).filter(([key]) => !used.has(key))),
  };
}
