import picocolors from 'picocolors';
import { objectIn } from './json-object.ts';

const colors = picocolors.createColors(true);
const same = (text: string): string => text;

/** pino's levels */
const levels: Readonly<Record<number, readonly [name: string, color: (text: string) => string]>> = {
  20: ['DEBUG', colors.dim],
  30: ['INFO ', colors.green],
  40: ['WARN ', colors.yellow],
  50: ['ERROR', colors.red],
};

const isControl = /[\p{Cc}\p{Cf}\u2028\u2029]/gu;
/** Escapes control characters, so that logged text from clients cannot inject terminal escape sequences. */
export const printable = (text: string): string =>
  text.replace(isControl, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);

export function valueText(value: unknown): string {
  if (typeof value !== 'string') return printable(JSON.stringify(value) ?? '');
  return /^[\w@%+:,./\-[\]()]+$/.test(value) ? value : printable(JSON.stringify(value));
}

/** A multi-line value, such as a stack trace, is printed below its log line. */
const isLong = (value: unknown): value is string => typeof value === 'string' && value.includes('\n');

/**
 * Formats a JSON log line for people: `15:04:05.123 INFO  store: ready port=2379`. Returns any other line unchanged.
 * The result ends with a line feed if `line` does.
 */
export function readableLine(line: string, isColored: boolean): string {
  const entry = objectIn(line);
  if (entry === undefined || typeof entry['msg'] !== 'string') return line;
  const { level, time, component, part, msg, ...fields } = entry;
  const [name, color] = levels[Number(level)] ?? [valueText(level), same];
  const dim = isColored ? colors.dim : same;
  const clock = typeof time === 'string' ? (/T([\d:.]+)/.exec(time)?.[1] ?? time) : '';
  const source = valueText(part ?? component ?? '');
  const rest = Object.entries(fields);
  const short = rest.filter(([, value]) => !isLong(value)).map(([key, value]) => ` ${key}=${valueText(value)}`);
  const long = rest.flatMap(([, value]) =>
    isLong(value) ? value.split('\n').map((text) => `\n    ${printable(text)}`) : [],
  );
  const head = `${dim(printable(clock))} ${isColored ? color(name) : name} ${source}: ${printable(msg)}`;
  return `${head}${short.length === 0 ? '' : dim(short.join(''))}${long.join('')}${line.endsWith('\n') ? '\n' : ''}`;
}
